package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.fixtures.Report;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests backpressure and memory use with slow or blocked state machines on small heaps.
@Tag("long")
@Timeout(300)
@Isolated
class SlowApplyTest {
  private static final long MIB = 1 << 20;
  private static final String FULL_LOAD = "callers=256 bytes=1024";

  /// How much the live heap may vary between samples. It needs no room for the node's caches to
  /// grow, because they are already full at the first sample.
  private static final long MAX_HEAP_VARIATION = 12 * MIB;

  /// In commands of 1 KiB.
  private static final long MIN_BACKLOG = 32_000;

  @Test
  void blockedFollowerDoesNotReduceThroughputAndCatchesUp() throws Exception {
    try (ChaosCluster cluster = ChaosCluster.throttled("stuck-follower", "-Xmx128m")) {
      int leader = cluster.startAll();
      int stuck = (leader + 1) % ChaosCluster.SIZE;
      cluster.send(leader, FULL_LOAD);
      cluster.assertLeads(leader, Duration.ofSeconds(8)); // warm up
      List<Double> ratios = new ArrayList<>();
      List<Long> heapSamples = new ArrayList<>();
      long behind = 0;
      for (int round = 0; round < 5; round++) {
        double before = measureCommitRate(cluster, leader, Duration.ofSeconds(3));
        cluster.send(stuck, "apply=block");
        double during = measureCommitRate(cluster, leader, Duration.ofSeconds(6));
        // Until the backlog has outgrown the log cache, the cache still grows.
        await().atMost(ChaosCluster.TIMEOUT).until(() -> backlog(cluster, stuck) > MIN_BACKLOG);
        heapSamples.add(cluster.liveHeapBytes(stuck));
        during = (during + measureCommitRate(cluster, leader, Duration.ofSeconds(3))) / 2;
        heapSamples.add(cluster.liveHeapBytes(stuck));
        behind = Math.max(behind, backlog(cluster, stuck));
        cluster.send(stuck, "apply=go");
        cluster.awaitCommands(stuck, cluster.report(leader).number("commands"));
        double after = measureCommitRate(cluster, leader, Duration.ofSeconds(3));
        ratios.add(2 * during / (before + after));
      }
      cluster.send(leader, "rest");
      double ratio = DoubleStream.of(sorted(ratios)).skip(2).findFirst().orElseThrow();
      System.out.printf(
          "stuck follower: %.0f %% of baseline throughput (%s), %d commands behind,"
              + " live heap %s MiB%n",
          100 * ratio, ratios, behind, mib(heapSamples));

      assertThat(ratio).isGreaterThanOrEqualTo(0.95);
      assertHeapStable(heapSamples);
      awaitConverged(cluster);
    }
  }

  @Test
  void slowLeaderShedsLoadAndRecoversQuickly() throws Exception {
    try (ChaosCluster cluster = ChaosCluster.throttled("slow-leader", "-Xmx128m")) {
      int leader = cluster.startAll();
      // Slow every node down, because a slow leader would give way to a faster follower.
      sendToAll(cluster, "apply=20000000");
      // The node cannot time a batch before it ends. One slow command first keeps the next batch
      // small; otherwise its size would depend on how many commands happen to commit together.
      assertThat(isCommitted(cluster.send(leader, "propose"))).isTrue();
      cluster.send(leader, "rate=10000 bytes=1024");
      awaitOffered(cluster, leader, 60_000);
      List<Long> heapSamples = sampleHeap(cluster, leader, leader, 3);
      Report settled = cluster.report(leader);
      heapSamples.addAll(sampleHeap(cluster, leader, leader, 3));
      Report slow = cluster.report(leader);
      sendToAll(cluster, "apply=go");
      long unblockedNanos = System.nanoTime();
      await()
          .atMost(Duration.ofSeconds(5))
          .pollInterval(Duration.ofMillis(10))
          .until(() -> isCommitted(cluster.send(leader, "propose")));
      long millis = (System.nanoTime() - unblockedNanos) / 1_000_000;
      cluster.send(leader, "rest");
      System.out.println(
          "slow leader: live heap "
              + mib(heapSamples)
              + " MiB, recovered after "
              + millis
              + " ms; "
              + slow);

      assertHeapStable(heapSamples);
      assertThat(slow.isLeader()).as("the loaded node still leads").isTrue();
      assertThat(slow.text("limit")).isEqualTo("applyBacklogMillis");
      assertThat(slow.number("overloaded")).isEqualTo(slow.number("refused")).isGreaterThan(50_000);
      assertThat(slow.number("committed")).isGreaterThan(100);
      // The node accepts about one second's worth of calls before it has measured how slow the
      // state machine is. Only those calls time out; later excess calls are refused at once.
      assertThat(slow.number("mostPending")).isLessThan(12_000);
      assertThat(slow.number("unknown")).isLessThan(12_000).isEqualTo(settled.number("unknown"));
      assertThat(slow.number("pending")).isLessThan(600);
      assertThat(slow.number("late")).isZero();
      awaitConverged(cluster);
    }
  }

  @Test
  void callsCompleteAndHeapStaysBoundedWhenAllNodesBlock() throws Exception {
    try (ChaosCluster cluster = ChaosCluster.throttled("all-stuck", "-Xmx128m", "timeout=3000")) {
      int leader = cluster.startAll();
      cluster.send(leader, "rate=10000 bytes=1024");
      awaitOffered(cluster, leader, 30_000);
      sendToAll(cluster, "apply=block");
      awaitOffered(cluster, leader, 40_000);
      List<List<Long>> heapSamples = new ArrayList<>();
      for (int node = 0; node < ChaosCluster.SIZE; node++) {
        heapSamples.add(sampleHeap(cluster, leader, node, 2));
      }
      Report stuck = cluster.report(leader);
      for (int node = 0; node < ChaosCluster.SIZE; node++) {
        heapSamples.get(node).addAll(sampleHeap(cluster, leader, node, 1));
      }
      // Unblock only after the last sample: once the leader accepts writes again, a blocked
      // follower falls behind its log cache and frees it.
      sendToAll(cluster, "apply=go");
      await()
          .atMost(Duration.ofSeconds(5))
          .until(() -> isCommitted(cluster.send(leader, "propose")));
      cluster.send(leader, "rest");
      System.out.println(
          "all nodes stuck: live heap MiB "
              + heapSamples.stream().map(SlowApplyTest::mib).toList());
      System.out.println(stuck);

      heapSamples.forEach(SlowApplyTest::assertHeapStable);
      assertThat(stuck.number("overloaded")).isEqualTo(stuck.number("refused")).isPositive();
      assertThat(stuck.number("pending")).isLessThan(100);
      assertThat(stuck.number("late")).isZero();
      awaitConverged(cluster);
    }
  }

  private static long backlog(ChaosCluster cluster, int node) {
    Report report = cluster.report(node);
    return report.number("commit") - report.number("applied");
  }

  /// Measures the commits per second of the node's load generator over the given time.
  private static double measureCommitRate(ChaosCluster cluster, int node, Duration time) {
    long before = cluster.report(node).number("committed");
    long started = System.nanoTime();
    cluster.assertLeads(node, time);
    long after = cluster.report(node).number("committed");
    return (after - before) * 1e9 / (System.nanoTime() - started);
  }

  private static void sendToAll(ChaosCluster cluster, String request) {
    for (int node = 0; node < ChaosCluster.SIZE; node++) {
      cluster.send(node, request);
    }
  }

  /// Waits until the leader's load generator has made this many further calls.
  private static void awaitOffered(ChaosCluster cluster, int leader, long calls) {
    long target = cluster.report(leader).number("sent") + calls;
    await()
        .atMost(ChaosCluster.TIMEOUT)
        .until(() -> cluster.report(leader).number("sent") >= target);
  }

  private static List<Long> sampleHeap(ChaosCluster cluster, int leader, int node, int samples) {
    List<Long> heapSamples = new ArrayList<>();
    for (int sample = 0; sample < samples; sample++) {
      awaitOffered(cluster, leader, 40_000);
      heapSamples.add(cluster.liveHeapBytes(node));
    }
    return heapSamples;
  }

  private static boolean isCommitted(Report call) {
    return call.text("outcome").startsWith("Committed");
  }

  private static void assertHeapStable(List<Long> heapSamples) {
    long min = heapSamples.stream().mapToLong(Long::longValue).min().orElseThrow();
    long max = heapSamples.stream().mapToLong(Long::longValue).max().orElseThrow();
    assertThat(max - min)
        .as("variation in live heap bytes: %s", heapSamples)
        .isLessThan(MAX_HEAP_VARIATION);
  }

  /// Waits until all nodes have applied the same commands, asserting that none has halted.
  private static void awaitConverged(ChaosCluster cluster) {
    await()
        .atMost(ChaosCluster.TIMEOUT)
        .until(() -> {
          Report first = cluster.report(0);
          for (int node = 0; node < ChaosCluster.SIZE; node++) {
            Report report = cluster.report(node);
            assertThat(report.text("halted")).isEmpty();
            if (report.number("commands") != first.number("commands")
                || report.number("applied") != report.number("commit")) {
              return false;
            }
          }
          return true;
        });
  }

  private static double[] sorted(List<Double> values) {
    return values.stream().mapToDouble(Double::doubleValue).sorted().toArray();
  }

  private static List<Long> mib(List<Long> bytes) {
    return bytes.stream().map(b -> b / MIB).toList();
  }
}
