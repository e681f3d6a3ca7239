package io.bowline.raft.storage.shared;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static io.bowline.raft.storage.directory.StorageFixture.SMALL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.DiskReserve;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the shared log's commit with real threads, by holding the writer inside an fsync.
class GroupCommitConcurrencyTest extends SharedLogTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final CountDownLatch release = new CountDownLatch(1);
  private final CompletableFuture<Thread> heldThread = new CompletableFuture<>();
  private final AtomicInteger fsyncs = new AtomicInteger();
  private final CrashDisk files = new CrashDisk();
  private volatile boolean holds;
  private volatile boolean fails;
  private final SharedLog log =
      SharedLog.open(
          DIRECTORY,
          CLUSTER,
          NODE,
          SMALL.withSegmentBytes(1 << 20),
          new SharedLog.Dependencies(holdingDisk(), threads, threads, random, threads));

  GroupCommitConcurrencyTest() throws StorageException {}

  @AfterEach
  void stopThreads() {
    release.countDown();
    log.close();
    threads.shutdown();
  }

  @Test
  void interruptingACallerDoesNotReachTheSharedFile() throws Exception {
    holds = true;
    FutureTask<Boolean> opening =
        new FutureTask<>(() -> {
          bootstrap(A);
          return Thread.interrupted();
        });
    Thread caller = new Thread(opening);
    caller.start();
    assertThat(heldThread).succeedsWithin(TIMEOUT).isNotSameAs(caller);

    caller.interrupt();
    release.countDown();

    assertThat(opening).as("the interrupt flag").succeedsWithin(TIMEOUT).isEqualTo(true);
    bootstrap(B);
    assertThat(log.groups()).containsExactly(A, B);
  }

  @Test
  void concurrentBootstrapsShareTheirFsyncs() throws Exception {
    List<RaftStorage> replicas = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      replicas.add(bootstrap(GroupId.of("g" + i)));
    }
    holds = true;
    List<CompletableFuture<@Nullable IOException>> writes = new ArrayList<>();
    for (RaftStorage replica : replicas) {
      writes.add(completeBootstrap(replica));
      CompletableFuture<@Nullable IOException> stored = new CompletableFuture<>();
      replica.rememberAsync(
          StorageFixture.OTHER.incarnation(),
          new BootId(1, 0),
          _ -> true,
          (_, failure) -> stored.complete(failure));
      writes.add(stored);
    }
    assertThat(heldThread).succeedsWithin(TIMEOUT);
    assertThat(writes).noneMatch(CompletableFuture::isDone);

    release.countDown();

    writes.forEach(write -> assertThat(write).succeedsWithin(TIMEOUT).isNull());
    assertThat(fsyncs).hasValueBetween(2, 3);
    RaftStorage recovered = resume(open(files.afterPowerCut(false), DIRECTORY), GroupId.of("g19"));
    assertThat(recovered.identity().founding().isComplete()).isTrue();
    assertThat(recovered.remembered()).hasSize(1);
  }

  @Test
  void failedFsyncFailsTheWritesQueuedBehindIt() throws Exception {
    RaftStorage second = bootstrap(B);
    var inFlight = holdWriteOf(bootstrap(A));
    var queued = completeBootstrap(second);

    fails = true;
    release.countDown();

    assertThat(inFlight).succeedsWithin(TIMEOUT).isNotNull();
    assertThat(queued).succeedsWithin(TIMEOUT).isNotNull();
    assertThatThrownBy(() -> bootstrap(GROUP)).hasMessageContaining("Input/output error");
    assertThat(fsyncs).hasValue(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void closeWaitsForTheFsyncInFlight(boolean wholeLog) throws Exception {
    RaftStorage replica = bootstrap(A);
    var inFlight = holdWriteOf(replica);
    FutureTask<Boolean> closing = new FutureTask<>(wholeLog ? log::close : replica::close, true);
    Thread closer = new Thread(closing);
    closer.start();
    await().until(() -> closer.getState() == Thread.State.WAITING);

    release.countDown();

    assertThat(closing).succeedsWithin(TIMEOUT);
    assertThat(inFlight).succeedsWithin(TIMEOUT);
    assertThat(
            resume(open(files.afterPowerCut(false), DIRECTORY), A)
                .identity()
                .founding()
                .isComplete())
        .isTrue();
  }

  private CompletableFuture<@Nullable IOException> holdWriteOf(RaftStorage replica) {
    holds = true;
    var write = completeBootstrap(replica);
    assertThat(heldThread).succeedsWithin(TIMEOUT);
    return write;
  }

  private RaftStorage bootstrap(GroupId group) throws StorageException {
    return log.storageProvider(group)
        .bootstrap(CLUSTER, group, NODE, StorageFixture.INITIAL, random);
  }

  private static CompletableFuture<@Nullable IOException> completeBootstrap(RaftStorage replica) {
    CompletableFuture<@Nullable IOException> result = new CompletableFuture<>();
    replica.saveFoundingAsync(
        Founding.complete(StorageFixture.bootstrapRecord(replica)), result::complete);
    return result;
  }

  private void hold() throws IOException {
    fsyncs.incrementAndGet();
    heldThread.complete(Thread.currentThread());
    try {
      release.await();
    } catch (InterruptedException e) {
      throw new IOException("an interrupt closed the channel", e);
    }
    if (fails) {
      throw new IOException("Input/output error");
    }
  }

  /// Leaves out the reserve, whose growth depends on how the writes happen to be batched.
  private Disk holdingDisk() {
    return new InterceptingDisk(files)
        .before(
            Operation.FORCE,
            call -> {
              if (holds && !call.path().endsWith(DiskReserve.NAME)) {
                hold();
              }
            });
  }
}
