package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Disrupts the link between the leader and one follower while the third node can reach both. The
/// leader must not change, and the follower must catch up soon after the link recovers.
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Execution(ExecutionMode.CONCURRENT)
class PartialPartitionTest {
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(20);

  @BeforeEach
  void needsNamespaces() {
    assumeTrue(NamespaceNetwork.isSupported(), "needs root and iproute2");
  }

  /// A fault injected into the link between leader and follower while the writes run.
  @FunctionalInterface
  private interface LinkFault {
    void inject(NamespaceNetwork network, int leader, int follower, OpenLoopWorkload writes)
        throws IOException;
  }

  @Test
  void leaderIsStableWhenLinkIsCutBothWays() throws Exception {
    assertLeaderStays(
        "cut both ways",
        (network, leader, follower, writes) -> {
          network.drop(leader, follower);
          network.drop(follower, leader);
          writes.runFor(FaultDuration.CONFIGURED);
        });
  }

  @Test
  void leaderIsStableWhenPacketsToFollowerAreDropped() throws Exception {
    assertLeaderStays(
        "leader to follower cut",
        (network, leader, follower, writes) -> {
          network.drop(leader, follower);
          writes.runFor(FaultDuration.CONFIGURED);
        });
  }

  @Test
  void leaderIsStableWhenPacketsFromFollowerAreDropped() throws Exception {
    assertLeaderStays(
        "follower to leader cut",
        (network, leader, follower, writes) -> {
          network.drop(follower, leader);
          writes.runFor(FaultDuration.CONFIGURED);
        });
  }

  @Test
  void leaderIsStableWhenLinkFlaps() throws Exception {
    assertLeaderStays(
        "flapping",
        (network, leader, follower, writes) -> {
          Random random = new Random();
          for (int flap = 0; flap < FaultDuration.rounds(10); flap++) {
            network.drop(leader, follower);
            network.drop(follower, leader);
            writes.runFor(Duration.ofMillis(300 + random.nextInt(2_700)));
            network.restoreAllLinks();
            writes.runFor(Duration.ofMillis(300 + random.nextInt(2_700)));
          }
        });
  }

  private static void assertLeaderStays(String description, LinkFault fault) throws Exception {
    try (NamespaceNetwork network = new NamespaceNetwork(ChaosCluster.SIZE);
        ChaosCluster cluster =
            new ChaosCluster("link-" + description.replace(' ', '-'), "real", network);
        OpenLoopWorkload writes = OpenLoopWorkload.recording(network.addresses(), 100)) {
      int leader = cluster.awaitLeader();
      int follower = cluster.followerOtherThan(-1);
      long term = cluster.term(leader);
      writes.runFor(Duration.ofSeconds(2));
      long begin = System.nanoTime();

      fault.inject(network, leader, follower, writes);
      long during = cluster.term(leader);
      network.restoreAllLinks();
      Duration catchUpTime = cluster.awaitCaughtUp(follower, CATCH_UP_TIMEOUT);

      System.out.println(
          description
              + ": term rose by "
              + (during - term)
              + ", caught up after "
              + catchUpTime.toMillis()
              + " ms");
      assertThat(during).as("term while %s", description).isEqualTo(term);
      assertThat(cluster.term(leader)).as("term after %s", description).isEqualTo(term);
      assertThat(writes.failedSince(begin)).as("writes that failed").isZero();
    }
  }
}
