package io.bowline.raft.testkit.junit.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.bowline.raft.testkit.junit.conformance.FaultyTransports.FaultyTransport;
import io.bowline.raft.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that each transport conformance test detects a defect, and that each defect fails only the
 * expected tests.
 */
@Tag("slow")
class FaultyTransportsTest {
  // Several conformance suites can run at once, because they mostly wait and need little CPU.
  private static final int PARALLEL_RUNS = 4;

  static final String CLUSTER_TEST = "clusterRecoversFromRandomFaults";

  private static final ThreadLocal<FaultyTransports.Factory> UNDER_TEST =
      ThreadLocal.withInitial(() -> LoopbackTransport::new);
  private static final Map<FaultyTransport, ConformanceRun> RUNS = new ConcurrentHashMap<>();

  /**
   * The transport conformance tests, applied to a deliberately faulty transport. They are meant to
   * fail, so only {@link ConformanceRun} runs them; the class name does not match the build's test
   * pattern.
   */
  static class Kit extends TransportConformance {
    private final LoopbackNet net = new LoopbackNet();

    @BeforeEach
    void skipCluster(TestInfo test) {
      assumeFalse(test.getDisplayName().startsWith(CLUSTER_TEST), "its result depends on its seed");
    }

    @Override
    protected Transport create(@Nullable String address) {
      return UNDER_TEST.get().create(net, address);
    }

    @Override
    protected List<String> refusals() {
      return net.refusals;
    }

    @Override
    protected Cable cable(String address) {
      return net.createProxy(address);
    }

    @Override
    protected Duration patience() {
      return Duration.ofSeconds(1);
    }

    @Override
    protected Duration aWhile() {
      return Duration.ofMillis(40);
    }
  }

  @BeforeAll
  static void runConformanceOnAllTransports() throws InterruptedException {
    ExecutorService pool = Executors.newFixedThreadPool(PARALLEL_RUNS);
    for (FaultyTransport wrong : wrongTransports()) {
      pool.execute(
          () -> {
            UNDER_TEST.set(wrong.factory());
            RUNS.put(wrong, ConformanceRun.of(Kit.class));
          });
    }
    pool.shutdown();
    assertThat(pool.awaitTermination(2, TimeUnit.MINUTES)).isTrue();
  }

  static List<FaultyTransport> wrongTransports() {
    return FaultyTransports.ALL;
  }

  @ParameterizedTest
  @MethodSource("wrongTransports")
  void faultyTransportFailsExactlyTheExpectedTests(FaultyTransport wrong) {
    ConformanceRun run = RUNS.get(wrong);

    assertThat(run).as("result of the conformance run").isNotNull();
    assertThat(run.failed())
        .as("tests that fail for a transport that %s: %s", wrong, run.failures())
        .containsExactlyInAnyOrderElementsOf(wrong.detectedBy());
  }

  @Test
  void everyConformanceTestDetectsSomeFaultyTransport() {
    Set<String> seen = new TreeSet<>(Set.of(CLUSTER_TEST));
    wrongTransports().forEach(wrong -> seen.addAll(wrong.detectedBy()));

    assertThat(seen).isEqualTo(ConformanceRun.testsOf(TransportConformance.class));
  }
}
