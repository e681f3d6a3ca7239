package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Unplugs the leader under open-loop load and prints the failover times. No connection is reset,
/// so followers detect the failure only by election timeout. `-Dbowline.rate` sets the writes per
/// second and `-Dbowline.rounds` the number of failovers.
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@Isolated
class UnpluggedLeaderFailoverTest {
  private static final int RATE = Integer.getInteger("bowline.rate", 13_000);
  private static final int ROUNDS = Integer.getInteger("bowline.rounds", 5);
  private static final Duration TIMEOUT = ChaosCluster.ELECTION_TIMEOUT;
  private static final List<String> FLAGS =
      List.of(
          "-Xms512m",
          "-Xmn16m",
          "-XX:+AlwaysPreTouch",
          "-XX:MetaspaceSize=256m",
          "-Dbowline.log=INFO");

  @Test
  void writesResumeAfterOneToTwoElectionTimeouts() throws Exception {
    assumeTrue(NamespaceNetwork.isSupported(), "needs root and iproute2");
    NamespaceNetwork network = new NamespaceNetwork(ChaosCluster.SIZE);
    List<Duration> gaps = new ArrayList<>();
    try (ChaosCluster cluster = new ChaosCluster("vanished-leader", "real", network, _ -> FLAGS);
        OpenLoopWorkload load = new OpenLoopWorkload(network.addresses())) {
      cluster.nodes.startAll();
      cluster.awaitConverged();
      load.connect();
      load.driver.rampUp(RATE, Duration.ofSeconds(10));
      System.out.println("| round | leader | terms | gap ms |\n|---|---|---|---|");
      while (gaps.size() < ROUNDS) {
        gaps.add(unplugLeaderAndMeasureGap(cluster, network, load, gaps.size() + 1));
      }
      load.stopAndVerify();
    }
    // The outage that clients see can be slightly shorter than one election timeout. The
    // followers' timers start at the leader's last message to them, which comes shortly before its
    // last reply to a client.
    Duration minGap = TIMEOUT.multipliedBy(9).dividedBy(10);
    assertThat(gaps).allSatisfy(gap -> assertThat(gap).isBetween(minGap, TIMEOUT.multipliedBy(2)));
  }

  private static Duration unplugLeaderAndMeasureGap(
      ChaosCluster cluster, NamespaceNetwork network, OpenLoopWorkload load, int round)
      throws IOException {
    int leader = cluster.awaitLeader();
    long term = cluster.term(leader);
    load.takeGap();
    network.unplug(leader);
    load.runFor(TIMEOUT.multipliedBy(3)); // these calls can complete only under a new leader
    Duration gap = load.takeGap();

    network.plug(leader);
    long committed = cluster.send(cluster.awaitLeader(), "status").number("commit");
    await()
        .atMost(ChaosCluster.TIMEOUT)
        .until(() -> cluster.send(leader, "status").number("applied") >= committed);
    load.runFor(Duration.ofSeconds(2));
    System.out.printf(
        Locale.ROOT,
        "| %d | %s | %d to %d | %,d |%n",
        round,
        cluster.nodes.name(leader),
        term,
        cluster.term(leader),
        gap.toMillis());
    return gap;
  }
}
