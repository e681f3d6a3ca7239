package io.bowline.raft.benchmarks.load;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.OpenLoopDriver;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/// An open-loop workload in which 16 clients write 32-byte commands. Each reply is the running
/// command count, which exposes lost or duplicated writes.
public final class OpenLoopLoadGenerator implements AutoCloseable {
  private static final int CLIENTS = 16;

  public final OpenLoopDriver driver;
  private final BenchCluster cluster;
  private final byte[] payload = new byte[32];
  private final GrpcClientTransport transport;
  private final Recorder latency = new Recorder(3);
  private final BitSet seenReplies =
      // Each write returns the total number of commands applied, so no two replies should be
      // equal. This set has one bit for each reply seen. Guarded by its own monitor.
      new BitSet();
  private final long countBefore;

  /// Opens the clients. No other client may write from now on, because `stopAndVerify` compares the
  /// cluster's command count with this generator's writes.
  public OpenLoopLoadGenerator(BenchCluster cluster, boolean standby)
      throws IOException, InterruptedException {
    this.cluster = cluster;
    this.transport = cluster.transport();
    this.driver = new OpenLoopDriver(transport, Duration.ofSeconds(10));
    this.countBefore = count(cluster.client);
    for (int i = 0; i < CLIENTS; i++) {
      var builder = cluster.clientBuilder().standby(standby);
      // The query discovers the leader before the load starts.
      count(driver.addClient(builder, payload, this::onCompletion));
    }
  }

  /// Ramps up to the rate over the given time, to warm up the JIT, and leaves the load running.
  public void start(int perSecond, double seconds) {
    driver.rampUp(perSecond, Duration.ofMillis((long) (seconds * 1_000)));
  }

  private void onCompletion(Outcome<Long> outcome, long beginNanos) {
    if (outcome instanceof Outcome.Committed<Long> done) {
      latency.recordValue(System.nanoTime() - beginNanos);
      synchronized (seenReplies) {
        seenReplies.set(Math.toIntExact(done.reply() - countBefore - 1));
      }
    }
  }

  /// Returns the write latencies recorded since the previous call, in nanoseconds.
  public Histogram takeLatencies() {
    return latency.getIntervalHistogram();
  }

  /// Waits until the number of completed calls reaches the number sent so far.
  public void awaitBacklog() {
    driver.awaitCalls(Duration.ZERO);
  }

  /// Stops the load and checks that no call failed, was lost or was applied twice.
  public void stopAndVerify(PerformanceTargetChecker bounds)
      throws IOException, InterruptedException {
    driver.drain();
    long sent = driver.sent.sum();
    long acknowledged = driver.acknowledged.sum();
    long failed = driver.failed.sum();
    long applied = count(cluster.client) - countBefore;
    int distinct;
    synchronized (seenReplies) {
      distinct = seenReplies.cardinality();
    }
    String lastFailure = failed == 0 ? "" : "; last failure: " + driver.lastFailure();
    bounds.check(failed == 0, failed + " of " + sent + " calls failed" + lastFailure);
    // The applied count may exceed the acknowledged count, because a failed call may still have
    // been applied.
    bounds.check(
        distinct == acknowledged && applied >= distinct && applied <= sent,
        "nothing is lost or doubled: %s acknowledged, %s different replies, %s applied"
            .formatted(acknowledged, distinct, applied));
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
    driver.close();
    transport.close();
  }
}
