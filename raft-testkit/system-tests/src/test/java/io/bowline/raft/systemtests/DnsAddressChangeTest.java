package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests members addressed by host names that resolve late or change address. Nodes must reconnect
/// without a restart, within the JVM's DNS cache TTL plus one reconnect backoff.
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Execution(ExecutionMode.CONCURRENT)
class DnsAddressChangeTest {
  /// The JVM's default cache time for successful DNS lookups.
  private static final Duration DEFAULT_DNS_TTL = Duration.ofSeconds(30);

  private static final Duration DEFAULT_NEGATIVE_DNS_TTL = Duration.ofSeconds(10);

  /// Time allowed for reconnecting once a name resolves. It covers 2 s of backoff, a connection
  /// attempt, the leader's search for the follower's log position, and scheduling delays.
  private static final Duration RECONNECT_ALLOWANCE = Duration.ofSeconds(5);

  @BeforeEach
  void needsNamespaces() {
    assumeTrue(NamespaceNetwork.isSupported(), "needs root and iproute2");
  }

  /// The parameter is the DNS cache TTL in seconds; -1 selects the JVM default.
  @ParameterizedTest
  @ValueSource(ints = {-1, 1})
  void nodeIsReachedOnceItsHostNameResolves(int ttlSeconds) throws Exception {
    try (NamespaceNetwork network = new NamespaceNetwork(ChaosCluster.SIZE);
        ChaosCluster cluster = HostNameClusters.of("late-name", network, ttlSeconds)) {
      HostNameClusters.publish(network, 0, 1, 2);
      cluster.nodes.startAll();
      cluster.awaitConverged();
      cluster.nodes.killAll();

      HostNameClusters.publish(network, 0, 1);
      cluster.nodes.start(0);
      cluster.nodes.start(1);
      await().atMost(ChaosCluster.TIMEOUT).until(() -> cluster.nodes.leader().isPresent());
      cluster.nodes.start(2); // Start this node last, so that it cannot win the first election.
      await().atMost(ChaosCluster.TIMEOUT).until(() -> cluster.nodes.report(2).isPresent());
      // Meanwhile, failed lookups enter the DNS cache.
      FaultDuration.assertThroughout(
          Duration.ofSeconds(8),
          () -> assertThat(cluster.report(2).text("leader")).isEqualTo("null"));

      HostNameClusters.publish(network, 0, 1, 2);
      assertFollows(cluster, 2, "late name", ttlSeconds, DEFAULT_NEGATIVE_DNS_TTL);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 1})
  void nodeIsReachedAfterItsIpAddressChanges(int ttlSeconds) throws Exception {
    try (NamespaceNetwork network = new NamespaceNetwork(ChaosCluster.SIZE);
        ChaosCluster cluster = HostNameClusters.of("moved-name", network, ttlSeconds)) {
      HostNameClusters.publish(network, 0, 1, 2);
      cluster.nodes.startAll();
      cluster.awaitConverged();
      int moved = cluster.followerOtherThan(-1);

      cluster.nodes.process(moved).kill();
      network.move(moved);
      HostNameClusters.publish(network, 0, 1, 2);
      cluster.nodes.start(moved);
      await().atMost(ChaosCluster.TIMEOUT).until(() -> cluster.nodes.report(moved).isPresent());
      assertFollows(cluster, moved, "moved name", ttlSeconds, DEFAULT_DNS_TTL);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 1})
  void clusterRecoversAfterAllIpAddressesChange(int ttlSeconds) throws Exception {
    try (NamespaceNetwork network = new NamespaceNetwork(ChaosCluster.SIZE);
        ChaosCluster cluster = HostNameClusters.of("moved-all", network, ttlSeconds)) {
      HostNameClusters.publish(network, 0, 1, 2);
      cluster.nodes.startAll();
      cluster.awaitConverged();

      cluster.nodes.killAll();
      for (int node = 0; node < ChaosCluster.SIZE; node++) {
        network.move(node);
      }
      // The nodes start while their host names still resolve to their old IP addresses.
      cluster.nodes.startAll();
      FaultDuration.assertThroughout(
          Duration.ofSeconds(8), () -> assertThat(cluster.nodes.leader()).isEmpty());
      HostNameClusters.publish(network, 0, 1, 2);
      long begin = System.nanoTime();
      cluster.awaitConverged();
      Duration took = Duration.ofNanos(System.nanoTime() - begin);
      System.out.println("all nodes moved, DNS TTL " + ttlSeconds + " s: converged after " + took);
      assertThat(took)
          .isLessThan(bound(ttlSeconds, DEFAULT_DNS_TTL).plus(ChaosCluster.ELECTION_TIMEOUT));
    }
  }

  @Test
  void nodeStartsWithoutResolvingItsOwnHostName() throws Exception {
    try (NamespaceNetwork network = new NamespaceNetwork(ChaosCluster.SIZE);
        ChaosCluster cluster =
            HostNameClusters.of("own-name", network, HostNameClusters.DEFAULT_TTL)) {
      for (int node = 0; node < ChaosCluster.SIZE; node++) {
        List<Integer> others = new ArrayList<>(List.of(0, 1, 2));
        others.remove(Integer.valueOf(node));
        HostNameClusters.publishTo(network, node, others);
      }
      cluster.nodes.startAll();

      cluster.awaitConverged();
    }
  }

  private static void assertFollows(
      ChaosCluster cluster, int node, String description, int ttlSeconds, Duration defaultTtl) {
    Duration took = cluster.awaitCaughtUp(node, ChaosCluster.TIMEOUT);
    System.out.println(description + ", DNS TTL " + ttlSeconds + " s: caught up after " + took);
    assertThat(took).as(description).isLessThan(bound(ttlSeconds, defaultTtl));
  }

  private static Duration bound(int ttlSeconds, Duration defaultTtl) {
    return (ttlSeconds < 0 ? defaultTtl : Duration.ofSeconds(ttlSeconds)).plus(RECONNECT_ALLOWANCE);
  }
}
