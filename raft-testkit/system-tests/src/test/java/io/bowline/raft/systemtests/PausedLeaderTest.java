package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Freezes the leader with SIGSTOP, so that it resumes unaware that it has been replaced.
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("slow")
@Isolated
class PausedLeaderTest {
  private static final Duration PAUSE = Duration.ofSeconds(5);

  @Test
  void pausedLeaderIsReplacedStepsDownAndServesNothingStale() throws Exception {
    pause(2);
  }

  @Test
  @Tag("long")
  void pausedLeaderIsReplacedPromptlyInEachOfTenRounds() throws Exception {
    pause(10);
  }

  private static void pause(int rounds) throws Exception {
    RecoveryTimes recoveryTimes = new RecoveryTimes("failover time after SIGSTOP of the leader");
    CounterHistory history = new CounterHistory();
    try (ChaosCluster cluster = new ChaosCluster("paused-leader", "real");
        IncrementWorkload load =
            new IncrementWorkload(cluster.nodes.addresses(), Duration.ofSeconds(20), history)) {
      load.start(16);
      for (int round = 0; round < rounds; round++) {
        recoveryTimes.add(pauseOnce(cluster, history));
      }
      load.stop();
      load.assertExactlyOnce();
      history.assertLinearizable("paused-leader");
    }
    recoveryTimes.assertWithinBounds();
  }

  private static Duration pauseOnce(ChaosCluster cluster, CounterHistory history) throws Exception {
    int leader = cluster.awaitLeader();
    long term = cluster.term(leader);
    try (AvailabilityProbe probes = new AvailabilityProbe(cluster.nodes.addresses(), history);
        SequentialWriter writes = new SequentialWriter(cluster.nodes.addresses(), history);
        StaleReadDetector reads =
            new StaleReadDetector(
                cluster.nodes.addresses().get(leader), writes.acknowledged, history)) {
      await().atMost(ChaosCluster.TIMEOUT).until(() -> writes.acknowledged.get() > 10);
      long paused = System.nanoTime();
      cluster.nodes.process(leader).pause();
      long beforePause = writes.acknowledged.get();
      await("a probe is acknowledged after the minimum pause")
          .atMost(ChaosCluster.TIMEOUT)
          .until(() -> probes.acks.firstAfter(paused + PAUSE.toNanos()) != 0);
      // Wait for two more acknowledged writes to prove that a new leader works. The first may have
      // been committed before the old leader was paused.
      await("writes during the pause")
          .atMost(ChaosCluster.TIMEOUT)
          .until(() -> writes.acknowledged.get() > beforePause + 1);
      cluster.nodes.process(leader).resume();

      await()
          .atMost(ChaosCluster.TIMEOUT)
          .until(() -> cluster.nodes.report(leader).map(r -> r.number("term")).orElse(0L) > term);
      // Keep reading from the resumed leader for a second, so that any stale read would be
      // noticed.
      FaultDuration.assertThroughout(
          Duration.ofSeconds(1), () -> StaleReadDetector.assertFresh(reads.served()));
      List<StaleReadDetector.ServedRead> served = reads.stop();

      StaleReadDetector.assertFresh(served);
      assertThat(served).as("reads before the pause").isNotEmpty();
      return probes.acks.gapAfter(paused);
    }
  }
}
