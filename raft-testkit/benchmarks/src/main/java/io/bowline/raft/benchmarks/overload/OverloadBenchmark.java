package io.bowline.raft.benchmarks.overload;

import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.benchmarks.cluster.BenchNode;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.cluster.CommandCounter;
import io.bowline.raft.benchmarks.measure.MemoryStats;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.fixtures.Pacer;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ScratchDirectory;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Measures a node's memory use when one component can handle only a tenth of the offered load.
@Command(
    name = "overload",
    description = "Overloads one component of a node tenfold and charts heap use and queued bytes.")
public final class OverloadBenchmark extends Benchmark {
  /// The component to slow down. `READER` is the application's callback that receives the outcome
  /// of each proposal.
  enum Bottleneck {
    APPLY,
    DISK,
    READER
  }

  private static final long TICK_NANOS = 5_000_000L;
  private static final int SECONDS_BETWEEN_COLLECTIONS = 5;

  @Option(names = "--slow", defaultValue = "APPLY", description = "${COMPLETION-CANDIDATES}")
  Bottleneck slow = Bottleneck.APPLY;

  @Option(names = "--minutes", defaultValue = "10", description = "Duration of the load.")
  double minutes;

  @Option(names = "--payload", defaultValue = "1024", description = "Command size in bytes.")
  int payloadBytes;

  @Option(
      names = "--capacity",
      defaultValue = "500",
      description = "Calls per second that the slow component handles.")
  int capacity;

  @Option(
      names = "--blocking",
      description = "Makes each call through a client, and blocks a virtual thread for it.")
  boolean blocking;

  private volatile @Nullable Refusal lastRefusal;
  private long heapBytes;
  private final LongAdder committed = new LongAdder();
  private final LongAdder refused = new LongAdder();
  private final LongAdder unknown = new LongAdder();

  @Override
  protected int run() throws Exception {
    ScratchDirectory.clear(directory);
    String address = "127.0.0.1:" + Ports.free(1).getFirst();
    BacklogGauges waiting = new BacklogGauges();
    try (RaftHost host = host(address, waiting);
        RaftNode<byte[], Long> node = node(host, address);
        RaftClient<byte[], Long> client = node.openClient()) {
      while (!node.isLeader()) {
        LockSupport.parkNanos(TICK_NANOS);
      }
      System.out.printf(
          "%s does %,d calls/s of %,d B, %,d/s are offered; %s%n%s%n",
          slow, capacity, payloadBytes, 10L * capacity, config(), OverloadSample.HEADER);
      byte[] payload = new byte[payloadBytes];
      Runnable call =
          blocking
              ? () -> Thread.startVirtualThread(() -> submitAndWait(client, payload))
              : () -> {
                var _ = node.propose(payload).thenAccept(this::onCompletion);
              };
      List<OverloadSample> samples = load(call, waiting);
      OverloadChart.save(directory, slow.name(), samples);
    }
    System.out.println("charts: " + directory.toAbsolutePath());
    return 0;
  }

  private RaftHost host(String address, BacklogGauges waiting) throws Exception {
    Disk disk = new FileDisk();
    return RaftHost.builder()
        .cluster(ClusterId.of("bench"))
        .node(NodeId.of("n1"))
        .metrics((_, _) -> waiting)
        .disk(slow == Bottleneck.DISK ? new SlowDisk(disk, (long) capacity * payloadBytes) : disk)
        .transport(GrpcTransport.builder().plaintext().listen(address).build())
        .open();
  }

  private RaftNode<byte[], Long> node(RaftHost host, String address) throws Exception {
    return host.group(
            BenchNode.GROUP, new SlowCommandCounter(slow == Bottleneck.APPLY ? delayNanos() : 0))
        .commands(CommandCounter.OPAQUE)
        .replies(Codec.int64())
        .directory(directory.resolve("n1"))
        .config(config())
        .bootstrap(Membership.of(Member.voter(NodeId.of("n1"), address)));
  }

  /// Returns the node's configuration. When the disk is slowed down, the election timeout is
  /// raised, because a leader steps down if a disk write takes longer than that timeout.
  private RaftConfig config() {
    RaftConfig.Builder defaults = RaftConfig.builder();
    return slow == Bottleneck.DISK
        ? defaults.electionTimeout(Duration.ofSeconds(20)).build()
        : defaults.build();
  }

  private long delayNanos() {
    return 1_000_000_000L / capacity;
  }

  /// Proposes at a fixed rate, without waiting for outcomes or retrying refused calls.
  private List<OverloadSample> load(Runnable call, BacklogGauges waiting) {
    List<OverloadSample> samples = new ArrayList<>();
    long begun = System.nanoTime();
    Pacer pacer = Pacer.repeating(Duration.ofNanos(TICK_NANOS), 10 * capacity, call);
    try (pacer) {
      for (int second = 1; second < minutes * 60; second++) {
        Sleeper.seconds(second - (System.nanoTime() - begun) / 1e9);
        double elapsed = (System.nanoTime() - begun) / 1e9;
        if (samples.size() % SECONDS_BETWEEN_COLLECTIONS == 0) {
          heapBytes = MemoryStats.liveHeapBytes();
        }
        samples.add(sample(elapsed, waiting));
        if (samples.size() % 10 == 0) {
          System.out.println(samples.getLast().row());
        }
      }
    }
    return samples;
  }

  private void submitAndWait(RaftClient<byte[], Long> client, byte[] payload) {
    try {
      onCompletion(client.submitAndWait(payload));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void onCompletion(Outcome<Long> outcome) {
    if (outcome instanceof Outcome.NotCommitted<Long> not) {
      refused.increment();
      lastRefusal = not.refusal();
      return;
    }
    (outcome instanceof Outcome.Committed ? committed : unknown).increment();
    if (slow == Bottleneck.READER) {
      LockSupport.parkNanos(delayNanos());
    }
  }

  private OverloadSample sample(double seconds, BacklogGauges waiting) {
    return new OverloadSample(
        seconds,
        heapBytes,
        waiting.bytes(),
        waiting.proposals(),
        committed.sumThenReset(),
        refused.sumThenReset(),
        unknown.sumThenReset(),
        String.valueOf(lastRefusal));
  }
}
