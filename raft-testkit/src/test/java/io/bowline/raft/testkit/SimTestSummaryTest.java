package io.bowline.raft.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.SampleStore.Bug;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that a {@link SimTest} reports which faults its runs had. */
class SimTestSummaryTest {
  private static final String WARNING = "RAN WITHOUT RANDOM FAULTS";

  private static void runStore(SimCluster cluster) {
    cluster.run(SampleStore.service(() -> new SampleStore(Bug.NONE), 1));
  }

  /** Runs the class, which must pass, and returns its standard output and standard error. */
  private static String outputOf(Class<?> sample) {
    return outputOf(sample, Map.of());
  }

  private static String outputOf(Class<?> sample, Map<String, String> configuration) {
    PrintStream console = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true, UTF_8));
    try {
      String warnings =
          StandardError.of(
              () -> assertThat(NestedTestRun.run(sample, configuration).failed()).isEmpty());
      return printed.toString(UTF_8) + warnings;
    } finally {
      System.setOut(console);
    }
  }

  static class TooShort {
    @SimTest(seeds = 3, nodes = 3, clients = 1, seconds = 1)
    void store(SimCluster cluster) {
      runStore(cluster);
    }
  }

  @Test
  void calmTestPassesWithOneWarning() {
    assertThat(outputOf(TooShort.class))
        .contains("runs=3 ", "runsWithCrash=0 runsWithPartition=0 ", "Remove seconds")
        .containsOnlyOnce(WARNING);
  }

  @Test
  void parallelExecutionPrintsTheSameSummaryAndWarning() {
    String prefix = "junit.jupiter.execution.parallel.";
    Map<String, String> parallel =
        Map.of(
            prefix + "enabled", "true",
            prefix + "mode.default", "concurrent",
            prefix + "config.strategy", "fixed",
            prefix + "config.fixed.parallelism", "8");

    assertThat(outputOf(TooShort.class, parallel)).isEqualTo(outputOf(TooShort.class));
  }

  static class DefaultLength {
    @SimTest(seeds = 2, firstSeed = 5, nodes = 3, clients = 1)
    void store(SimCluster cluster) {
      runStore(cluster);
    }
  }

  @Test
  void defaultLengthHasCrashesAndNoWarning() {
    assertThat(outputOf(DefaultLength.class))
        .containsPattern("runsWithCrash=[12] .* runsWithLeaderChange=[12]")
        .doesNotContain(WARNING);
  }

  static class ChosenFaults {
    @SimTest(
        seeds = 1,
        nodes = 3,
        clients = 1,
        seconds = 1,
        faults = {})
    void none(SimCluster cluster) {
      runStore(cluster);
    }

    @SimTest(seeds = 1, nodes = 3, clients = 1, seconds = 1, schedule = "0s for 5s Calm")
    void calm(SimCluster cluster) {
      runStore(cluster);
    }

    @SimTest(
        seeds = 1,
        nodes = 3,
        clients = 1,
        seconds = 1,
        schedule = "0.5s for 0.1s Crash node=n1\n0.7s for 0.1s Crash node=n2")
    void crashes(SimCluster cluster) {
      runStore(cluster);
    }

    @SimTest(
        seeds = 1,
        nodes = 2,
        clients = 1,
        seconds = 1,
        schedule = "0.5s for 0.1s Isolate node=n1")
    void partition(SimCluster cluster) {
      runStore(cluster);
    }
  }

  @Test
  void chosenFaultsAreCountedOncePerRunAndNeverWarn() {
    assertThat(outputOf(ChosenFaults.class))
        .containsPattern("none: .* runsWithCrash=0 runsWithPartition=0 ")
        .containsPattern("none: .* runsWithLeaderChange=0")
        .containsPattern("crashes: .* runsWithCrash=1 runsWithPartition=0 ")
        .containsPattern("partition: .* runsWithCrash=0 runsWithPartition=1 ")
        .doesNotContain(WARNING);
  }
}
