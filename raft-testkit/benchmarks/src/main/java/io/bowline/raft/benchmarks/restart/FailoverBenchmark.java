package io.bowline.raft.benchmarks.restart;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.load.ClosedLoop;
import io.bowline.raft.benchmarks.measure.Cell;
import io.bowline.raft.benchmarks.measure.JsonObjectBuilder;
import io.bowline.raft.fixtures.AckTimes;
import io.bowline.raft.fixtures.Pacer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Kills the leader under load and measures how long acknowledgements stop. */
public final class FailoverBenchmark {
  private static final int OUTSTANDING = 64;
  private static final int PAYLOAD_BYTES = 32;
  private static final int PROBE_MILLIS = 10;
  private static final long LOAD_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long RECOVERY_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final double DRAIN_SECONDS = 30;

  private final BenchCluster cluster;

  /**
   * For each leader kill, how long clients received no acknowledgement; and the total numbers of
   * calls whose outcome was committed, not committed and unknown.
   */
  public record Result(List<Long> gapMillis, List<Long> outcomes) {
    public String summary() {
      if (gapMillis.isEmpty()) {
        return "no leader was killed";
      }
      List<Long> sorted = gapMillis.stream().sorted().toList();
      return "fail-over gap after kill -9, 64 outstanding: median "
          + sorted.get(sorted.size() / 2)
          + " ms, all "
          + gapMillis
          + " ms; "
          + outcomes.get(0)
          + " committed, "
          + outcomes.get(1)
          + " not committed, "
          + outcomes.get(2)
          + " unknown";
    }

    public JsonObjectBuilder json() {
      return new JsonObjectBuilder()
          .put("kind", "failover")
          .put("gaps_ms", gapMillis.toString())
          .put("committed", outcomes.get(0))
          .put("not_committed", outcomes.get(1))
          .put("unknown", outcomes.get(2));
    }
  }

  public FailoverBenchmark(BenchCluster cluster) {
    this.cluster = cluster;
  }

  public Result run(int rounds) throws IOException {
    AckTimes acks = new AckTimes();
    ClosedLoop loop = new ClosedLoop(cluster.client, Cell.Op.WRITE, PAYLOAD_BYTES).recording(acks);
    loop.start(OUTSTANDING);
    List<Long> gaps = new ArrayList<>();
    Pacer prober =
        Pacer.repeating(Duration.ofMillis(PROBE_MILLIS), 1_000 / PROBE_MILLIS, loop::probe);
    try (prober) {
      for (int round = 0; round < rounds; round++) {
        LockSupport.parkNanos(LOAD_NANOS);
        gaps.add(gap(acks).toMillis());
      }
    }
    loop.drain(DRAIN_SECONDS);
    return new Result(
        gaps, List.of(loop.committed.sum(), loop.notCommitted.sum(), loop.unknown.sum()));
  }

  private Duration gap(AckTimes acks) throws IOException {
    int leader = cluster.nodes.awaitLeader(TIMEOUT);
    long killed = System.nanoTime();
    cluster.nodes.process(leader).kill();
    long deadline = killed + TIMEOUT.toNanos();
    // Replies from the old leader can still arrive after it is killed, so one acknowledgement does
    // not prove recovery. Wait for a steady flow of them before measuring the outage.
    while (System.nanoTime() < deadline && !hasRecovered(acks, killed)) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
    }
    Duration gap = acks.gapAfter(killed);
    cluster.nodes.start(leader);
    cluster.nodes.awaitListening(leader, TIMEOUT);
    return gap;
  }

  private boolean hasRecovered(AckTimes acks, long killed) {
    int before = acks.count();
    LockSupport.parkNanos(RECOVERY_WINDOW_NANOS);
    return acks.firstAfter(killed) != 0
        && cluster.nodes.leader().isPresent()
        && acks.count() - before
            > RECOVERY_WINDOW_NANOS / TimeUnit.MILLISECONDS.toNanos(PROBE_MILLIS) / 2;
  }
}
