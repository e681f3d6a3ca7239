package io.bowline.raft.systemtests;

import static org.awaitility.Awaitility.await;

import io.bowline.raft.fixtures.Report;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests that a leader that restarts within the election timeout does not delay the next election.
@Tag("long")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Isolated
class RestartedLeaderTest {
  private static final long[] PAUSES_MILLIS = {10, 100, 500, 900, 1_100};
  private static final int ROUNDS = 3;

  @Test
  void idleGroupElectsLeaderInTimeForAnyRestartDelay() throws Exception {
    RecoveryTimes recoveryTimes = new RecoveryTimes("failover time of an idle group");
    try (ChaosCluster cluster = new ChaosCluster("restarted-leader", "real")) {
      restartLeaders(cluster, recoveryTimes);
    }
    recoveryTimes.assertWithinBounds();
  }

  @Test
  void loadedGroupElectsLeaderInTimeForAnyRestartDelay() throws Exception {
    RecoveryTimes recoveryTimes = new RecoveryTimes("failover time under load");
    CounterHistory history = new CounterHistory();
    try (ChaosCluster cluster = new ChaosCluster("restarted-loaded", "real");
        IncrementWorkload load =
            new IncrementWorkload(cluster.nodes.addresses(), Duration.ofSeconds(20), history)) {
      load.start(8);
      restartLeaders(cluster, recoveryTimes);
      load.stop();
      load.assertExactlyOnce();
    }
    recoveryTimes.assertWithinBounds();
  }

  private static void restartLeaders(ChaosCluster cluster, RecoveryTimes recoveryTimes)
      throws Exception {
    for (int round = 0; round < FaultDuration.rounds(ROUNDS); round++) {
      for (long pause : PAUSES_MILLIS) {
        cluster.awaitConverged();
        recoveryTimes.add(restartLeader(cluster, pause));
      }
    }
  }

  private static Duration restartLeader(ChaosCluster cluster, long pauseMillis) throws Exception {
    int leader = cluster.awaitLeader();
    long term = cluster.term(leader);
    cluster.nodes.process(leader).kill();
    long killed = System.nanoTime();
    CompletableFuture<Void> starter =
        CompletableFuture.runAsync(
            () -> {
              try {
                cluster.nodes.start(leader);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            CompletableFuture.delayedExecutor(pauseMillis, TimeUnit.MILLISECONDS));
    await()
        .atMost(ChaosCluster.TIMEOUT)
        .pollInterval(Duration.ofMillis(10))
        .until(() ->
            IntStream.range(0, ChaosCluster.SIZE)
                // Skip the restarting node, because polling it would block until its JVM is
                // up.
                .filter(node -> node != leader)
                .anyMatch(node -> hasLeader(cluster, node, term)));
    Duration gap = Duration.ofNanos(System.nanoTime() - killed);
    starter.join();
    return gap;
  }

  private static boolean hasLeader(ChaosCluster cluster, int node, long after) {
    Optional<Report> report = cluster.nodes.report(node);
    return report.isPresent()
        && !report.get().text("leader").equals("null")
        && report.get().number("term") > after;
  }
}
