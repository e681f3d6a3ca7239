package io.bowline.raft.examples.bench;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.lab.Gaps;
import io.bowline.raft.examples.lab.Pace;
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
 * Sixteen clients write 32 bytes at a rate that does not care for answers, each call with a
 * deadline of 10 s. A reply is the count of all commands, so each number must be told exactly once.
 */
final class OpenLoop implements AutoCloseable {
  private static final int CLIENTS = 16;
  private static final Duration DEADLINE = Duration.ofSeconds(10);
  private static final int WARM_STEPS = 10;

  /** As many as a session keeps replies. */
  private static final int IN_FLIGHT = 4_096;

  final Gaps gaps = new Gaps();
  private final BenchCluster cluster;
  private final byte[] payload = new byte[32];
  private final GrpcClientTransport transport;
  private final Pace pace;
  private final List<RaftClient<byte[], Long>> clients = new ArrayList<>();
  private final Recorder latency = new Recorder(3);
  private final LongAdder sent = new LongAdder();
  private final LongAdder acknowledged = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final BitSet told = new BitSet(); // guarded by itself; bit 0 is the first of this load
  private final long countBefore;
  private volatile String lastFailure = "";

  /** Nobody else may write from now on. */
  OpenLoop(BenchCluster cluster, boolean standby) throws IOException, InterruptedException {
    this.cluster = cluster;
    this.transport = cluster.transport();
    this.pace = new Pace(transport);
    this.countBefore = count(cluster.client);
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(
          cluster
              .clients()
              .transport(pace.transport())
              .callbackExecutor(Runnable::run)
              .standby(standby)
              .timeout(DEADLINE)
              .maxInFlight(IN_FLIGHT)
              .open());
      count(clients.get(i)); // it has found the leader
    }
  }

  /** Rises to that rate within so long, while code is compiled, and stays there. */
  void start(int perSecond, double seconds) {
    pace.start(clients.stream().<Runnable>map(client -> () -> write(client)).toList());
    for (int step = 1; step <= WARM_STEPS; step++) {
      pace.rate(perSecond * step / WARM_STEPS);
      Wait.seconds(seconds / WARM_STEPS);
    }
  }

  private void write(RaftClient<byte[], Long> client) {
    long begin = System.nanoTime();
    sent.increment();
    var unused = client.submit(payload).thenAccept(outcome -> ended(begin, outcome));
  }

  private void ended(long beginNanos, Outcome<Long> outcome) {
    if (outcome instanceof Outcome.Committed<Long> done) {
      long now = System.nanoTime();
      gaps.acknowledged(now);
      latency.recordValue(now - beginNanos);
      synchronized (told) {
        told.set(Math.toIntExact(done.reply() - countBefore - 1));
      }
      acknowledged.increment();
    } else {
      lastFailure = "; the last: " + outcome;
      failed.increment();
    }
  }

  /** Of the writes that were acknowledged since this was asked last, in ns. */
  Histogram takeLatencies() {
    return latency.getIntervalHistogram();
  }

  /** Waits until as many calls have ended as were made by now; their deadline bounds it. */
  void awaitBacklog() throws IOException {
    long made = sent.sum();
    long deadline = System.nanoTime() + 2 * DEADLINE.toNanos();
    while (acknowledged.sum() + failed.sum() < made) {
      if (System.nanoTime() - deadline > 0) {
        throw new IOException("calls hang beyond their deadline: look at the servers' logs");
      }
      Wait.seconds(0.01);
    }
  }

  /** Sends no more: no call may have failed, and none may be lost or applied twice. */
  void end(Bounds bounds) throws IOException, InterruptedException {
    pace.close();
    awaitBacklog();
    long applied = count(cluster.client) - countBefore;
    int distinct;
    synchronized (told) {
      distinct = told.cardinality();
    }
    bounds.hold(
        failed.sum() == 0, failed.sum() + " of " + sent.sum() + " calls failed" + lastFailure);
    // one that failed may have been applied
    bounds.hold(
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
    throw new IOException("the count cannot be read: " + outcome);
  }

  @Override
  public void close() {
    pace.close();
    clients.forEach(RaftClient::close);
    transport.close();
  }
}
