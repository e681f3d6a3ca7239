package io.bowline.raft.testkit.junit.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.testkit.junit.conformance.FaultyTransports.FaultyTransport;
import io.bowline.raft.transport.Transport;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Checks that each transport conformance test detects a defect, and that each defect fails only
/// the expected tests.
@Tag("slow")
class FaultyTransportsTest {
  // Several conformance suites can run at once, because they mostly wait and need little CPU.
  private static final int PARALLEL_RUNS = 4;

  static final String CLUSTER_TEST = "clusterRecoversFromRandomFaults";
  static final String REDIAL_TEST = "peerIsDialledAgainAfterLongAbsence";

  /// Shortens the waits that do not follow `patience()`.
  private static final Duration MAX_WAIT = Duration.ofSeconds(10);

  private static final ThreadLocal<FaultyTransport> UNDER_TEST = new ThreadLocal<>();
  private static final Map<FaultyTransport, ConformanceRun> RUNS = new ConcurrentHashMap<>();

  /// The transport conformance tests, applied to a deliberately faulty transport. They are meant to
  /// fail, so only [ConformanceRun] runs them; the class name does not match the build's test
  /// pattern.
  static class Kit extends TransportConformance {
    private final LoopbackNet net = new LoopbackNet();
    private boolean hasCable;
    private boolean isMeantToFail;

    @BeforeEach
    void skipLongTests(TestInfo test) {
      String name = test.getTestMethod().orElseThrow().getName();
      isMeantToFail = UNDER_TEST.get().detectedBy().contains(name);
      assumeTrue(!isLong(test) || isMeantToFail, "too long to run for every defect");
      // The test of a long absence must also run for a transport that has no proxy.
      hasCable = !name.equals(REDIAL_TEST);
    }

    @Override
    protected Transport create(@Nullable String address) {
      return UNDER_TEST.get().factory().create(net, address);
    }

    @Override
    protected List<String> refusals() {
      return net.refusals;
    }

    @Override
    protected @Nullable Cable cable(String address) {
      return hasCable ? net.createProxy(address) : null;
    }

    @Override
    protected boolean await(BooleanSupplier condition, Duration atMost) {
      return super.await(condition, Collections.min(List.of(atMost, MAX_WAIT)));
    }

    @Override
    protected Duration patience() {
      // Only a test that fails waits this long, so a busy machine cannot fail one of the others.
      return isMeantToFail ? Duration.ofSeconds(1) : MAX_WAIT;
    }

    @Override
    protected Duration aWhile() {
      return Duration.ofMillis(40);
    }
  }

  static boolean isLong(TestInfo test) {
    return Set.of(CLUSTER_TEST, REDIAL_TEST).contains(test.getTestMethod().orElseThrow().getName());
  }

  @BeforeAll
  static void runConformanceOnAllTransports() throws InterruptedException {
    ExecutorService pool = Executors.newFixedThreadPool(PARALLEL_RUNS);
    for (FaultyTransport wrong : wrongTransports()) {
      pool.execute(() -> {
        UNDER_TEST.set(wrong);
        RUNS.put(wrong, ConformanceRun.of(Kit.class));
      });
    }
    pool.shutdown();
    assertThat(pool.awaitTermination(5, TimeUnit.MINUTES)).isTrue();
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
  void clusterFailureNamesTheGoalTheSeedAndEachReplica() {
    assertThat(RUNS.get(FaultyTransports.LEAKS_RECEIVE_BUDGET).failures().get(CLUSTER_TEST))
        .contains("in group trio", "-Dbowline.seed=", "n1 of trio: leader=", "n3 of pair: leader=");
  }

  @Test
  void everyConformanceTestDetectsSomeFaultyTransport() {
    Set<String> seen = new TreeSet<>();
    wrongTransports().forEach(wrong -> seen.addAll(wrong.detectedBy()));

    assertThat(seen).isEqualTo(ConformanceRun.testsOf(TransportConformance.class));
  }
}
