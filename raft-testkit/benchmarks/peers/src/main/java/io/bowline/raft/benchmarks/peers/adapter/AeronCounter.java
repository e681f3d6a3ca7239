package io.bowline.raft.benchmarks.peers.adapter;

import com.google.common.util.concurrent.Uninterruptibles;
import io.aeron.CommonContext;
import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.logbuffer.Header;
import io.bowline.raft.model.Outcome;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;

/// A counter on Aeron Cluster, over UDP, with `fileSyncLevel` 1 instead of its default of no fsync.
/// It takes no snapshots.
///
/// Each server has four polling threads, and Aeron is built to give each a core. They yield when
/// idle, which was the fastest of Aeron's idle strategies on two cores. While other systems are
/// measured they sleep instead, because suspending the processes would cause an election.
public final class AeronCounter implements Adapter {
  public static final List<String> JVM_FLAGS =
      List.of(
          "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
          "--add-opens=java.base/java.util.zip=ALL-UNNAMED",
          "-Dagrona.disable.bounds.checks=true");

  private static final int ARCHIVE_SLOT = 4;
  private static final int FSYNC = 1;
  private static final int FRAGMENTS_PER_POLL = 256;
  private static final long RESTING_POLL_NANOS = 20_000_000;

  // Without the interface, Aeron would bind its sending sockets to all interfaces.
  private static final String UDP = "aeron:udp?interface=" + Endpoints.HOST;
  private static final String LARGE_UDP = UDP + "|term-length=16m";
  private static final String ANY_PORT = "|endpoint=" + Endpoints.HOST + ":0";
  private static final String LOCAL = "aeron:ipc?term-length=256k";

  private final IdleStrategy idle = new YieldUnlessResting();
  private volatile boolean resting;

  @Override
  public void setResting(boolean resting) {
    this.resting = resting;
  }

  private final class YieldUnlessResting implements IdleStrategy {
    @Override
    public void idle(int workCount) {
      if (workCount <= 0) {
        idle();
      }
    }

    @Override
    @SuppressWarnings("ThreadPriorityCheck") // Aeron's YieldingIdleStrategy does the same.
    public void idle() {
      if (resting) {
        LockSupport.parkNanos(RESTING_POLL_NANOS);
      } else {
        Thread.yield();
      }
    }

    @Override
    public void reset() {}
  }

  private MediaDriver.Context driver() {
    return new MediaDriver.Context()
        .aeronDirectoryName(CommonContext.generateRandomDirName())
        .dirDeleteOnShutdown(true)
        .threadingMode(ThreadingMode.SHARED)
        .sharedIdleStrategy(idle)
        .termBufferSparseFile(true)
        .mtuLength(8 << 10)
        .ipcMtuLength(8 << 10)
        .ipcTermBufferLength(16 << 20)
        .publicationTermBufferLength(16 << 20)
        .socketRcvbufLength(2 << 20)
        .socketSndbufLength(2 << 20)
        .initialWindowLength(2 << 20);
  }

  @Override
  public AutoCloseable startServer(int number, Path directory, Endpoints endpoints) {
    List<String> members = new ArrayList<>();
    for (int i = 0; i < Endpoints.SERVERS; i++) {
      StringBuilder member = new StringBuilder().append(i);
      for (int slot = 0; slot <= ARCHIVE_SLOT; slot++) {
        member.append(',').append(endpoints.address(i, slot));
      }
      members.add(member.toString());
    }
    MediaDriver.Context driver = driver();
    String sharedMemory = driver.aeronDirectoryName();
    File clusterDirectory = directory.resolve("cluster").toFile();
    AeronArchive.Context toArchive =
        new AeronArchive.Context()
            .aeronDirectoryName(sharedMemory)
            .controlRequestChannel(LOCAL)
            .controlResponseChannel(LOCAL);
    ClusteredMediaDriver node =
        ClusteredMediaDriver.launch(
            driver,
            new Archive.Context()
                .aeronDirectoryName(sharedMemory)
                .archiveDir(directory.resolve("archive").toFile())
                .controlChannel(UDP + "|endpoint=" + endpoints.address(number, ARCHIVE_SLOT))
                .localControlChannel(LOCAL)
                .replicationChannel(UDP + ANY_PORT)
                .archiveClientContext(
                    new AeronArchive.Context().controlResponseChannel(UDP + ANY_PORT))
                .recordingEventsEnabled(false)
                .threadingMode(ArchiveThreadingMode.SHARED)
                .idleStrategySupplier(() -> idle)
                .fileSyncLevel(FSYNC)
                .catalogFileSyncLevel(FSYNC),
            new ConsensusModule.Context()
                .aeronDirectoryName(sharedMemory)
                .clusterMemberId(number)
                .clusterMembers(String.join("|", members))
                .clusterDir(clusterDirectory)
                .ingressChannel(LARGE_UDP)
                .logChannel(LARGE_UDP)
                .consensusChannel(UDP + "|term-length=64k")
                .replicationChannel(UDP + ANY_PORT)
                .archiveContext(toArchive.clone())
                .fileSyncLevel(FSYNC)
                .idleStrategySupplier(() -> idle)
                .ingressFragmentLimit(FRAGMENTS_PER_POLL));
    ClusteredServiceContainer service =
        ClusteredServiceContainer.launch(
            new ClusteredServiceContainer.Context()
                .aeronDirectoryName(sharedMemory)
                .archiveContext(toArchive.clone())
                .clusterDir(clusterDirectory)
                .clusteredService(new Counter())
                .idleStrategySupplier(() -> idle)
                .logFragmentLimit(FRAGMENTS_PER_POLL));
    return () -> CloseHelper.closeAll(service, node);
  }

  /// Replies to each request with the count. An empty request is not counted.
  private final class Counter implements ClusteredService {
    private final UnsafeBuffer reply = new UnsafeBuffer(new byte[Long.BYTES]);
    private long count;

    @Override
    public void onSessionMessage(
        ClientSession session, long time, DirectBuffer in, int offset, int length, Header header) {
      count += length > 0 ? 1 : 0;
      reply.putLong(0, count);
      while (session.offer(reply, 0, Long.BYTES) < 0 && !session.isClosing()) {
        idle.idle();
      }
    }

    @Override
    public void onStart(Cluster cluster, Image snapshot) {}

    @Override
    public void onRoleChange(Cluster.Role role) {}

    @Override
    public void onSessionOpen(ClientSession session, long time) {}

    @Override
    public void onSessionClose(ClientSession session, long time, CloseReason reason) {}

    @Override
    public void onTimerEvent(long id, long time) {}

    @Override
    public void onTakeSnapshot(ExclusivePublication out) {}

    @Override
    public void onTerminate(Cluster cluster) {}
  }

  @Override
  public Client connect(Endpoints endpoints) {
    Caller caller = new Caller(endpoints);
    caller.thread.start();
    return caller;
  }

  private record Call(DirectBuffer request, CompletableFuture<Outcome<Long>> result) {}

  /// One thread sends the calls and polls for their replies, which arrive in order.
  private final class Caller implements Client {
    private static final long KEEP_ALIVE_NANOS = 1_000_000_000;

    private final Queue<Call> unsent = new ConcurrentLinkedQueue<>();
    private final Queue<Call> sent = new ArrayDeque<>();
    private final Thread thread = new Thread(this::poll, "aeron client");
    private final MediaDriver driver = MediaDriver.launch(driver());
    private final AeronCluster cluster;
    private volatile boolean closed;

    /// The latest reply. Completing a call publishes it.
    private long count;

    Caller(Endpoints endpoints) {
      cluster =
          AeronCluster.connect(
              new AeronCluster.Context()
                  .aeronDirectoryName(driver.aeronDirectoryName())
                  .ingressChannel(LARGE_UDP)
                  .ingressEndpoints(
                      IntStream.range(0, Endpoints.SERVERS)
                          .mapToObj(i -> i + "=" + endpoints.address(i, 0))
                          .collect(Collectors.joining(",")))
                  .egressChannel(LARGE_UDP + ANY_PORT)
                  .messageTimeoutNs(TimeUnit.MINUTES.toNanos(1))
                  .egressListener((_, _, in, offset, _, _) -> {
                    count = in.getLong(offset);
                    sent.remove().result().complete(SUCCESS);
                  }));
    }

    private void poll() {
      long keptAliveAt = System.nanoTime();
      while (!closed) {
        int work = cluster.pollEgress();
        for (Call call = unsent.peek();
            call != null && cluster.offer(call.request(), 0, call.request().capacity()) >= 0;
            call = unsent.peek()) {
          sent.add(unsent.remove());
          work++;
        }
        if (work == 0 && System.nanoTime() - keptAliveAt > KEEP_ALIVE_NANOS) {
          cluster.sendKeepAlive();
          keptAliveAt = System.nanoTime();
        }
        idle.idle(work);
      }
    }

    @Override
    public Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes) {
      DirectBuffer request = new UnsafeBuffer(Client.payload(bytes));
      return () -> {
        Call call = new Call(request, new CompletableFuture<>());
        unsent.add(call);
        return call.result();
      };
    }

    @Override
    public long applied() throws Exception {
      writes(0).get().get(1, TimeUnit.MINUTES);
      return count;
    }

    /// Deletes the driver's shared memory, which the polling thread must no longer touch.
    @Override
    public void close() {
      closed = true;
      Uninterruptibles.joinUninterruptibly(thread);
      CloseHelper.closeAll(cluster, driver);
    }
  }
}
