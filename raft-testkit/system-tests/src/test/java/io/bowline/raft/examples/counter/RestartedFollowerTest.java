package io.bowline.raft.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that repeatedly killing and restarting a follower does not change the leader. */
@Tag("long")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class RestartedFollowerTest {
  private static final long[] PAUSES_MILLIS = {100, 1_000, 5_000};

  /** A leader steps down after two election timeouts without contact with a quorum. */
  private static final Duration GIVES_UP = ChaosCluster.ELECTION_TIMEOUT.multipliedBy(2);

  @Test
  void restartsOfAFollowerDoNotMoveTheLeaderOfAQuietGroup() throws Exception {
    try (ChaosCluster cluster = new ChaosCluster("restarted-follower", "real")) {
      int leader = cluster.awaitLeader();
      int follower = cluster.followerBut(-1);
      long term = cluster.term(leader);
      List<Long> followed = new ArrayList<>();
      for (int round = 0; round < BadTimes.rounds(12); round++) {
        followed.add(
            restart(cluster, follower, PAUSES_MILLIS[round % PAUSES_MILLIS.length]).toMillis());
        assertThat(cluster.term(leader)).as("term after restart %s", round).isEqualTo(term);
      }
      System.out.println("catch-up times after restart (ms): " + followed + ", term unchanged");
    }
  }

  @Test
  void restartsWhileTheThirdIsDownMoveItOnlyWhereItHadNoQuorumForTooLong() throws Exception {
    try (ChaosCluster cluster = new ChaosCluster("restarted-alone", "real")) {
      int third = cluster.followerBut(-1);
      int follower = cluster.followerBut(third);
      cluster.nodes.process(third).kill();
      List<String> rounds = new ArrayList<>();
      for (int round = 0; round < BadTimes.rounds(10); round++) {
        long term = cluster.term(cluster.awaitLeader());
        int leader = cluster.awaitLeader();
        int restarted = leader == follower ? cluster.followerBut(third) : follower;
        long begin = System.nanoTime();
        cluster.nodes.process(restarted).kill();
        cluster.nodes.start(restarted);
        // a leader that has lost its quorum steps down, and then either of the two may win
        await()
            .atMost(ChaosCluster.PATIENCE)
            .pollInterval(Duration.ofMillis(20))
            .until(() -> cluster.follows(restarted) || cluster.follows(leader));
        Duration without = Duration.ofNanos(System.nanoTime() - begin);
        long moved = cluster.term(cluster.awaitLeader()) - term;
        rounds.add(without.toMillis() + " ms " + moved);
        if (without.compareTo(GIVES_UP) < 0) {
          assertThat(moved).as("term increase after %s without a quorum", without).isZero();
        }
        assertThat(moved)
            .as("term increase after %s without a quorum", without)
            .isLessThanOrEqualTo(2);
      }
      System.out.println(
          "restarts with the third node down (catch-up time, term increase): " + rounds);
    }
  }

  @Test
  void aFollowerThatTheLeaderReachesLateDoesNotMoveIt() throws Exception {
    ProxyNetwork network = new ProxyNetwork(ChaosCluster.SIZE);
    try (ChaosCluster cluster = new ChaosCluster("late-dial", "real", network)) {
      int leader = cluster.awaitLeader();
      int follower = cluster.followerBut(-1);
      long term = cluster.term(leader);
      List<Long> followed = new ArrayList<>();
      for (int round = 0; round < BadTimes.rounds(6); round++) {
        cluster.nodes.process(follower).kill();
        network.refuse(leader, follower);
        cluster.nodes.start(follower);
        cluster.nodes.awaitListening(follower, ChaosCluster.PATIENCE);
        BadTimes.pass(Duration.ofMillis(1_900));
        network.heal();
        followed.add(cluster.awaitFollowing(follower, ChaosCluster.PATIENCE).toMillis());
        assertThat(cluster.term(leader)).as("term after start %s", round).isEqualTo(term);
      }
      System.out.println("catch-up times after refusing connections for 1.9 s (ms): " + followed);
    }
  }

  /** Kills the node, restarts it after a pause, and returns how long it then took to catch up. */
  private static Duration restart(ChaosCluster cluster, int node, long pauseMillis)
      throws Exception {
    cluster.nodes.process(node).kill();
    BadTimes.pass(Duration.ofMillis(pauseMillis));
    cluster.nodes.start(node);
    return cluster.awaitFollowing(node, ChaosCluster.PATIENCE);
  }
}
