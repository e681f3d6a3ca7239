package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.fixtures.Report;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Blackholes one peer, so that packets to it are lost and connection attempts and DNS lookups
/// hang. Heartbeats, leadership and write latency on the other nodes must be unaffected.
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Isolated
class SilentPeerTest {
  private static final Duration BASELINE_TIME = Duration.ofSeconds(10);

  /// The longest acceptable time between heartbeats: twice the default heartbeat interval.
  private static final long MAX_GAP_MILLIS = 200;

  /// Tolerance for scheduling noise when comparing p99 latencies.
  private static final Duration SLACK = Duration.ofMillis(20);

  @BeforeEach
  void needsNamespaces() {
    assumeTrue(NamespaceNetwork.isSupported(), "needs root and iproute2");
  }

  @Test
  void blackholedPeerDoesNotAffectOthers() throws Exception {
    try (NamespaceNetwork network = new NamespaceNetwork(ChaosCluster.SIZE);
        ChaosCluster cluster = new ChaosCluster("silent-peer", "real", network);
        OpenLoopWorkload writes = OpenLoopWorkload.recording(network.addresses(), 100)) {
      int silent = cluster.followerOtherThan(-1);
      Duration before = p99(writes, BASELINE_TIME);
      network.dropPeerTraffic(silent);
      assertOthersUnaffected(cluster, writes, silent, before);

      network.restoreAllLinks();
      cluster.awaitCaughtUp(silent, Duration.ofSeconds(30));
    }
  }

  @Test
  void peerUnreachableAtStartupDoesNotAffectOthers() throws Exception {
    restartWithUnreachablePeer(_ -> {});
  }

  @Test
  void hangingDnsLookupForPeerDoesNotAffectOthers() throws Exception {
    restartWithUnreachablePeer(network -> {
      for (int node = 0; node < ChaosCluster.SIZE; node++) {
        network.writeHostsFile(node, Map.of());
        network.useUnresponsiveDns(node);
      }
    });
  }

  /// A fault injected into the network before the nodes restart.
  @FunctionalInterface
  private interface NetworkSetup {
    void apply(NamespaceNetwork network) throws IOException;
  }

  private static void restartWithUnreachablePeer(NetworkSetup setup) throws Exception {
    int silent = 2;
    String name = "n3.lab";
    try (NamespaceNetwork network = new NamespaceNetwork(ChaosCluster.SIZE);
        ChaosCluster cluster =
            new ChaosCluster(
                "silent-start", "real", network, node -> hostNameOptions(network, node, name))) {
      for (int node = 0; node < ChaosCluster.SIZE; node++) {
        network.writeHostsFile(node, Map.of(name, network.host(silent)));
      }
      cluster.nodes.startAll();
      cluster.awaitConverged();
      cluster.nodes.killAll();

      setup.apply(network);
      network.dropPeerTraffic(silent);
      cluster.nodes.startAll();
      List<String> others = network.addresses().subList(0, silent);
      await().atMost(ChaosCluster.TIMEOUT).until(() -> cluster.nodes.leader().isPresent());
      try (OpenLoopWorkload writes = OpenLoopWorkload.recording(others, 100)) {
        p99(writes, BASELINE_TIME); // warm up the restarted JVMs
        assertOthersUnaffected(cluster, writes, silent, p99(writes, BASELINE_TIME));
      }
    }
  }

  private static List<String> hostNameOptions(NamespaceNetwork network, int node, String third) {
    List<String> all = new ArrayList<>(network.addresses().subList(0, 2));
    return List.of(
        "nodes=n1=" + all.get(0) + ",n2=" + all.get(1) + ",n3=" + third + ":7100",
        "listen=" + network.addresses().get(node));
  }

  private static Duration p99(OpenLoopWorkload writes, Duration span) {
    long begin = System.nanoTime();
    writes.runFor(span);
    return writes.p99Since(begin);
  }

  private static void assertOthersUnaffected(
      ChaosCluster cluster, OpenLoopWorkload writes, int silent, Duration before) {
    int leader = cluster.awaitLeader();
    long term = cluster.term(leader);
    int follower = cluster.followerOtherThan(silent);
    cluster.send(follower, "clear");
    cluster.send(leader, "clear");
    long begin = System.nanoTime();
    writes.runFor(FaultDuration.CONFIGURED);
    Report followerReport = cluster.send(follower, "status");
    long stalls = followerReport.number("stall") + cluster.send(leader, "status").number("stall");
    Duration during = writes.p99Since(begin);
    Map<String, Object> metrics = new HashMap<>();
    metrics.put("p99 before", before);
    metrics.put("p99 during", during);
    metrics.put("heartbeats", followerReport.number("beats"));
    metrics.put("longest gap ms", followerReport.number("gap"));
    metrics.put("sum of the longest leader and follower stalls ms", stalls);
    System.out.println("a silent peer: " + metrics);

    assertThat(cluster.term(leader)).as("term").isEqualTo(term);
    assertThat(followerReport.number("beats")).as("heartbeats").isGreaterThan(100);
    assertThat(followerReport.number("gap"))
        .as("longest heartbeat gap in ms, allowing for process stalls")
        .isLessThanOrEqualTo(MAX_GAP_MILLIS + stalls);
    assertThat(writes.countSince(begin)).as("writes").isGreaterThan(100);
    assertThat(writes.failedSince(begin)).as("writes that failed").isZero();
    assertThat(during).as("p99").isLessThanOrEqualTo(before.multipliedBy(2).plus(SLACK));
  }
}
