package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests that repeatedly killing and restarting a follower does not change the leader.
@Tag("long")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Isolated
class RestartedFollowerTest {
  private static final long[] PAUSES_MILLIS = {100, 1_000, 5_000};

  /// A leader steps down after two election timeouts without contact with a quorum.
  private static final Duration STEP_DOWN_TIMEOUT = ChaosCluster.ELECTION_TIMEOUT.multipliedBy(2);

  @Test
  void followerRestartsCauseNoElectionInIdleGroup() throws Exception {
    try (ChaosCluster cluster = new ChaosCluster("restarted-follower", "real")) {
      int leader = cluster.awaitLeader();
      int follower = cluster.followerOtherThan(-1);
      long term = cluster.term(leader);
      List<Long> catchUpMillis = new ArrayList<>();
      for (int round = 0; round < FaultDuration.rounds(12); round++) {
        catchUpMillis.add(
            restart(cluster, leader, follower, PAUSES_MILLIS[round % PAUSES_MILLIS.length])
                .toMillis());
        assertThat(cluster.term(leader)).as("term after restart %s", round).isEqualTo(term);
      }
      System.out.println(
          "catch-up times after restart (ms): " + catchUpMillis + ", term unchanged");
    }
  }

  @Test
  void restartOfOnlyLiveFollowerCausesElectionOnlyAfterQuorumTimeout() throws Exception {
    try (ChaosCluster cluster = new ChaosCluster("restarted-alone", "real")) {
      int third = cluster.followerOtherThan(-1);
      int follower = cluster.followerOtherThan(third);
      cluster.nodes.process(third).kill();
      List<String> rounds = new ArrayList<>();
      for (int round = 0; round < FaultDuration.rounds(10); round++) {
        long term = cluster.term(cluster.awaitLeader());
        int leader = cluster.awaitLeader();
        int restarted = leader == follower ? cluster.followerOtherThan(third) : follower;
        long begin = System.nanoTime();
        cluster.nodes.process(restarted).kill();
        cluster.nodes.start(restarted);
        // The third node is down, so the leader has no quorum during this restart and may step
        // down. Either running node may then win the election, so accept either as the follower.
        await()
            .atMost(ChaosCluster.TIMEOUT)
            .pollInterval(Duration.ofMillis(20))
            .until(
                () -> cluster.isCaughtUpFollower(restarted) || cluster.isCaughtUpFollower(leader));
        Duration timeWithoutQuorum = Duration.ofNanos(System.nanoTime() - begin);
        long termIncrease = cluster.term(cluster.awaitLeader()) - term;
        rounds.add(timeWithoutQuorum.toMillis() + " ms " + termIncrease);
        if (timeWithoutQuorum.compareTo(STEP_DOWN_TIMEOUT) < 0) {
          assertThat(termIncrease)
              .as("term increase after %s without a quorum", timeWithoutQuorum)
              .isZero();
        }
        assertThat(termIncrease)
            .as("term increase after %s without a quorum", timeWithoutQuorum)
            .isLessThanOrEqualTo(2);
      }
      System.out.println(
          "restarts with the third node down (catch-up time, term increase): " + rounds);
    }
  }

  @Test
  void delayedReconnectToFollowerCausesNoElection() throws Exception {
    ProxyNetwork network = new ProxyNetwork(ChaosCluster.SIZE);
    try (ChaosCluster cluster = new ChaosCluster("late-dial", "real", network)) {
      int leader = cluster.awaitLeader();
      int follower = cluster.followerOtherThan(-1);
      long term = cluster.term(leader);
      List<Long> catchUpMillis = new ArrayList<>();
      for (int round = 0; round < FaultDuration.rounds(6); round++) {
        cluster.nodes.process(follower).kill();
        network.refuse(leader, follower);
        cluster.nodes.start(follower);
        cluster.nodes.awaitListening(follower, ChaosCluster.TIMEOUT);
        cluster.assertLeads(leader, Duration.ofMillis(1_900));
        network.heal();
        catchUpMillis.add(cluster.awaitCaughtUp(follower, ChaosCluster.TIMEOUT).toMillis());
        assertThat(cluster.term(leader)).as("term after start %s", round).isEqualTo(term);
      }
      System.out.println(
          "catch-up times after refusing connections for 1.9 s (ms): " + catchUpMillis);
    }
  }

  /// Kills the node, restarts it after a pause, and returns how long it then took to catch up.
  private static Duration restart(ChaosCluster cluster, int leader, int node, long pauseMillis)
      throws Exception {
    cluster.nodes.process(node).kill();
    cluster.assertLeads(leader, Duration.ofMillis(pauseMillis));
    cluster.nodes.start(node);
    return cluster.awaitCaughtUp(node, ChaosCluster.TIMEOUT);
  }
}
