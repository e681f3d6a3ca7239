package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.model.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Kills two of three nodes. Calls must fail by their deadline, and service must resume soon after
/// one node restarts.
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("slow")
@Isolated
class LostQuorumTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final Duration SLACK = Duration.ofSeconds(1);

  @Test
  void callsFailWithoutQuorumAndResumeWhenItIsRestored() throws Exception {
    loseQuorum(3);
  }

  @Test
  @Tag("long")
  void serviceResumesSoonAfterEachOfTenLostQuorums() throws Exception {
    loseQuorum(10);
  }

  private static void loseQuorum(int rounds) throws Exception {
    RecoveryTimes recoveryTimes = new RecoveryTimes("recovery time after the quorum is restored");
    CounterHistory history = new CounterHistory();
    try (ChaosCluster cluster = new ChaosCluster("lost-quorum", "real")) {
      for (int round = 0; round < rounds; round++) {
        // Rotate the surviving node, which may be the leader or a follower.
        int survivor = round % cluster.nodes.size();
        int first = (survivor + 1) % cluster.nodes.size();
        int second = (survivor + 2) % cluster.nodes.size();
        cluster.awaitConverged();
        CompletableFuture.allOf(
                CompletableFuture.runAsync(cluster.nodes.process(first)::kill),
                CompletableFuture.runAsync(cluster.nodes.process(second)::kill))
            .get(10, TimeUnit.SECONDS);

        assertCallsFailInTime(cluster, history);
        recoveryTimes.add(restartAndMeasureRecovery(cluster, first, history));

        cluster.nodes.start(second);
        cluster.nodes.awaitListening(second, ChaosCluster.TIMEOUT);
      }
    }
    history.assertLinearizable("lost-quorum");
    recoveryTimes.assertWithinBounds();
  }

  private static void assertCallsFailInTime(ChaosCluster cluster, CounterHistory history)
      throws Exception {
    try (RaftClient<Command, List<Count>> client =
        IncrementWorkload.client(cluster.nodes.addresses(), TIMEOUT)) {
      int number = history.newClientId();
      List<CompletableFuture<Duration>> calls = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        CounterHistory.PendingCall add = history.beginAdd(number, AvailabilityProbe.COUNTER, 1);
        calls.add(timeUntilFailure(add, client.submit(new Command(AvailabilityProbe.COUNTER, 1))));
        CounterHistory.PendingCall get = history.beginGet(number, AvailabilityProbe.COUNTER);
        calls.add(timeUntilFailure(get, client.query(new Command(AvailabilityProbe.COUNTER, 0))));
      }
      for (CompletableFuture<Duration> call : calls) {
        assertThat(call.get(60, TimeUnit.SECONDS)).isLessThan(TIMEOUT.plus(SLACK));
      }
    }
  }

  /// Asserts that the call is not reported as committed, and yields how long it took.
  private static CompletableFuture<Duration> timeUntilFailure(
      CounterHistory.PendingCall pendingCall, CompletableFuture<Outcome<List<Count>>> call) {
    long begin = System.nanoTime();
    return call.thenApply(outcome -> {
      pendingCall.complete(outcome);
      assertThat(outcome).isNotInstanceOf(Outcome.Committed.class);
      return Duration.ofNanos(System.nanoTime() - begin);
    });
  }

  private static Duration restartAndMeasureRecovery(
      ChaosCluster cluster, int node, CounterHistory history) throws Exception {
    try (AvailabilityProbe probes = new AvailabilityProbe(cluster.nodes.addresses(), history)) {
      cluster.nodes.start(node);
      long quorum = cluster.nodes.awaitListening(node, ChaosCluster.TIMEOUT);
      await()
          .atMost(ChaosCluster.TIMEOUT)
          .pollInterval(Duration.ofMillis(10))
          .until(() -> probes.acks.firstAfter(quorum) != 0);
      return Duration.ofNanos(probes.acks.firstAfter(quorum) - quorum);
    }
  }
}
