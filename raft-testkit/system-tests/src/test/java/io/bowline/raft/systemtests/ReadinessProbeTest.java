package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.examples.counter.CounterMain;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Imitates a Kubernetes headless service, which publishes a node's DNS name only once the node is
/// ready. If readiness requires a serving group, startup deadlocks because the nodes cannot resolve
/// each other. If it requires only a responsive process, the cluster forms.
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Execution(ExecutionMode.CONCURRENT)
class ReadinessProbeTest {
  private static final String PROCESS = "";
  private static final String GROUP = CounterMain.GROUP.value();

  /// A cluster that has not formed within this time is considered deadlocked.
  private static final Duration STARTUP_TIMEOUT = Duration.ofSeconds(20);

  @BeforeEach
  void needsNamespaces() {
    assumeTrue(NamespaceNetwork.isSupported(), "needs root and iproute2");
  }

  /// A readiness probe that calls each node's gRPC health service.
  private static final class Probe implements AutoCloseable {
    private final List<ManagedChannel> channels = new ArrayList<>();

    Probe(NamespaceNetwork network) {
      for (String address : network.addresses()) {
        channels.add(
            Grpc.newChannelBuilder("dns:///" + address, InsecureChannelCredentials.create())
                .proxyDetector(_ -> null)
                .build());
      }
    }

    boolean serves(int node, String service) {
      ManagedChannel channel = channels.get(node);
      channel.resetConnectBackoff();
      try {
        return HealthGrpc.newBlockingStub(channel)
                .withDeadlineAfter(1, TimeUnit.SECONDS)
                .check(HealthCheckRequest.newBuilder().setService(service).build())
                .getStatus()
            == ServingStatus.SERVING;
      } catch (StatusRuntimeException _) {
        return false; // the node is down or has not opened the group
      }
    }

    @Override
    public void close() {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  /// Publishes each node's name when it becomes ready, until all are ready or the timeout expires.
  /// Returns the ready nodes. A node can always resolve its own name.
  private static Set<Integer> publishReady(
      NamespaceNetwork network, Probe probe, String readiness, Duration timeout) {
    Set<Integer> ready = new TreeSet<>();
    long end = System.nanoTime() + timeout.toNanos();
    await()
        .pollInterval(Duration.ofMillis(200))
        .forever()
        .until(() -> {
          for (int node = 0; node < ChaosCluster.SIZE; node++) {
            if (!ready.contains(node) && probe.serves(node, readiness)) {
              ready.add(node);
            }
          }
          publishNames(network, ready);
          return ready.size() == ChaosCluster.SIZE || System.nanoTime() >= end;
        });
    return ready;
  }

  private static void publishNames(NamespaceNetwork network, Set<Integer> ready) {
    try {
      for (int node = 0; node < ChaosCluster.SIZE; node++) {
        Set<Integer> known = new TreeSet<>(ready);
        known.add(node);
        HostNameClusters.publishTo(network, node, List.copyOf(known));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void dnsDiscoveryDeadlocksOnlyWhenReadinessRequiresAServingGroup() throws Exception {
    try (NamespaceNetwork network = new NamespaceNetwork(ChaosCluster.SIZE);
        Probe probe = new Probe(network);
        ChaosCluster cluster = HostNameClusters.of("ready-names", network, 1)) {
      publishNames(network, Set.of());
      cluster.nodes.startAll();

      assertThat(publishReady(network, probe, GROUP, STARTUP_TIMEOUT))
          .as("nodes passing the group health check")
          .isEmpty();
      assertThat(cluster.nodes.leader()).isEmpty();

      long begin = System.nanoTime();
      assertThat(publishReady(network, probe, PROCESS, STARTUP_TIMEOUT))
          .as("nodes passing the process health check")
          .hasSize(3);
      cluster.awaitConverged();
      System.out.println(
          "group readiness: no node ready in "
              + STARTUP_TIMEOUT
              + "; process readiness: converged after "
              + Duration.ofNanos(System.nanoTime() - begin));
    }
  }

  @Test
  void startingNodesOneByOneBlocksWhenReadinessRequiresAServingGroup() throws Exception {
    try (NamespaceNetwork network = new NamespaceNetwork(ChaosCluster.SIZE);
        Probe probe = new Probe(network);
        ChaosCluster cluster = HostNameClusters.of("rolling", network, 1)) {
      HostNameClusters.publish(network, 0, 1, 2);
      cluster.nodes.startAll();
      cluster.awaitConverged();
      cluster.nodes.killAll();

      assertThat(startInOrder(cluster, probe, GROUP))
          .as("nodes started with group readiness")
          .isOne();

      cluster.nodes.killAll();
      long begin = System.nanoTime();
      assertThat(startInOrder(cluster, probe, PROCESS))
          .as("nodes started with process readiness")
          .isEqualTo(3);
      cluster.awaitConverged();
      System.out.println(
          "ordered start blocks with group readiness; with process readiness it "
              + "converged after "
              + Duration.ofNanos(System.nanoTime() - begin));
    }
  }

  /// Starts each node once the previous one is ready. Returns the number of nodes started.
  private static int startInOrder(ChaosCluster cluster, Probe probe, String readiness)
      throws IOException {
    for (int node = 0; node < ChaosCluster.SIZE; node++) {
      cluster.nodes.start(node);
      int started = node;
      long end = System.nanoTime() + STARTUP_TIMEOUT.toNanos();
      await().forever().until(() -> probe.serves(started, readiness) || System.nanoTime() >= end);
      if (!probe.serves(node, readiness)) {
        return node + 1;
      }
    }
    return ChaosCluster.SIZE;
  }
}
