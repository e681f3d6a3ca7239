package io.bowline.raft.examples.bench.load;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.bench.cluster.BenchCluster;
import io.bowline.raft.examples.bench.measure.PerformanceTargetChecker;
import io.bowline.raft.examples.bench.measure.Sleeper;
import io.bowline.raft.examples.fixtures.AckGapTracker;
import io.bowline.raft.examples.fixtures.OpenLoopDriver;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * An open-loop load generator: 16 clients write 32-byte commands at a fixed rate, without waiting
 * for replies. Each reply is the running command count, which exposes lost or duplicated writes.
 */
public final class OpenLoopLoadGenerator implements AutoCloseable {
  private static final int CLIENTS = 16;
  private static final Duration DEADLINE = Duration.ofSeconds(10);
  private static final int WARM_STEPS = 10;

  /**
   * Maximum calls in flight per client. It equals the number of replies that the servers cache per
   * client session to deduplicate retries.
   */
  private static final int IN_FLIGHT = 4_096;

  public final AckGapTracker gaps = new AckGapTracker();
  private final BenchCluster cluster;
  private final byte[] payload = new byte[32];
  private final GrpcClientTransport transport;
  private final OpenLoopDriver pace;
  private final List<RaftClient<byte[], Long>> clients = new ArrayList<>();
  private final Recorder latency = new Recorder(3);
  private final LongAdder sent = new LongAdder();
  private final LongAdder acknowledged = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final BitSet seenReplies =
      // Each write returns the total number of commands applied, so no two replies should be
      // equal. This set has one bit for each reply seen. Guarded by its own monitor.
      new BitSet();
  private final long countBefore;
  private volatile String lastFailure = "";

  /**
   * Opens the clients. No other client may write from now on, because {@code stopAndVerify}
   * compares the cluster's command count with this generator's writes.
   */
  public OpenLoopLoadGenerator(BenchCluster cluster, boolean standby)
      throws IOException, InterruptedException {
    this.cluster = cluster;
    this.transport = cluster.transport();
    this.pace = new OpenLoopDriver(transport);
    this.countBefore = count(cluster.client);
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(
          cluster
              .clientBuilder()
              .transport(pace.transport())
              .callbackExecutor(Runnable::run)
              .standby(standby)
              .timeout(DEADLINE)
              .maxInFlight(IN_FLIGHT)
              .open());
      count(clients.get(i)); // Discover the leader before the load starts.
    }
  }

  /** Ramps up to the rate over the given time, to warm up the JIT, and leaves the load running. */
  public void start(int perSecond, double seconds) {
    pace.start(clients.stream().<Runnable>map(client -> () -> write(client)).toList());
    for (int step = 1; step <= WARM_STEPS; step++) {
      pace.rate(perSecond * step / WARM_STEPS);
      Sleeper.seconds(seconds / WARM_STEPS);
    }
  }

  private void write(RaftClient<byte[], Long> client) {
    long begin = System.nanoTime();
    sent.increment();
    var unused = client.submit(payload).thenAccept(outcome -> onCompletion(begin, outcome));
  }

  private void onCompletion(long beginNanos, Outcome<Long> outcome) {
    if (outcome instanceof Outcome.Committed<Long> done) {
      long now = System.nanoTime();
      gaps.acknowledged(now);
      latency.recordValue(now - beginNanos);
      synchronized (seenReplies) {
        seenReplies.set(Math.toIntExact(done.reply() - countBefore - 1));
      }
      acknowledged.increment();
    } else {
      lastFailure = "; last failure: " + outcome;
      failed.increment();
    }
  }

  /** Returns the write latencies recorded since the previous call, in nanoseconds. */
  public Histogram takeLatencies() {
    return latency.getIntervalHistogram();
  }

  /** Waits until the number of completed calls reaches the number sent so far. */
  public void awaitBacklog() throws IOException {
    long made = sent.sum();
    long deadline = System.nanoTime() + 2 * DEADLINE.toNanos();
    while (acknowledged.sum() + failed.sum() < made) {
      if (System.nanoTime() - deadline > 0) {
        throw new IOException(
            "some client calls did not complete by their deadline: check the servers' logs");
      }
      Sleeper.seconds(0.01);
    }
  }

  /** Stops the load and checks that no call failed, was lost or was applied twice. */
  public void stopAndVerify(PerformanceTargetChecker bounds)
      throws IOException, InterruptedException {
    pace.close();
    awaitBacklog();
    long applied = count(cluster.client) - countBefore;
    int distinct;
    synchronized (seenReplies) {
      distinct = seenReplies.cardinality();
    }
    bounds.check(
        failed.sum() == 0, failed.sum() + " of " + sent.sum() + " calls failed" + lastFailure);
    // The applied count may exceed the acknowledged count, because a failed call may still have
    // been applied.
    bounds.check(
        distinct == acknowledged.sum() && applied >= distinct && applied <= sent.sum(),
        "nothing is lost or doubled: "
            + acknowledged.sum()
            + " acknowledged, "
            + distinct
            + " different replies, "
            + applied
            + " applied");
  }

  private long count(RaftClient<byte[], Long> client) throws IOException, InterruptedException {
    Outcome<Long> outcome = client.queryAndWait(payload);
    if (outcome instanceof Outcome.Committed<Long> done) {
      return done.reply();
    }
    throw new IOException(
        "cannot read the number of applied commands from the cluster: " + outcome);
  }

  @Override
  public void close() {
    pace.close();
    clients.forEach(RaftClient::close);
    transport.close();
  }
}
