package io.bowline.raft.testkit.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.NestedTestRun;
import io.bowline.raft.testkit.StandardError;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SimTestAnnotationTest {

  @TempDir private Path pictures;

  @BeforeEach
  void writeDiagramsToTempDirectory() {
    System.setProperty("bowline.pictures", pictures.toString());
  }

  @AfterEach
  void clearSystemProperties() {
    System.clearProperty("bowline.pictures");
    System.clearProperty(SimTestExtension.SEED);
    System.clearProperty(SimTestExtension.SEEDS);
  }

  @Test
  void eachSeedRunsAsSeparateTest() {
    NestedTestRun sound = NestedTestRun.run(Examples.Passing.class);

    assertThat(sound.names()).containsExactly("seed 0x40", "seed 0x41", "seed 0x42");
    assertThat(sound.failed()).isEmpty();
  }

  @Test
  void unmetAssumptionDoesNotSkipLaterSeeds() {
    assertThat(NestedTestRun.run(Examples.Aborted.class).names())
        .containsExactly("seed 0x1", "seed 0x2");
  }

  @Test
  void stateCallsAreReportedPerRunAndPrintedOnce() {
    PrintStream console = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true, UTF_8));
    NestedTestRun run;
    try {
      run = NestedTestRun.run(Examples.Passing.class);
    } finally {
      System.setOut(console);
    }

    assertThat(run.reportEntries())
        .hasSize(3)
        .allSatisfy(entry ->
            assertThat(entry.get("bowline.stateCalls"))
                .containsPattern("snapshots=\\d+, restores=\\d+"));
    assertThat(printed.toString(UTF_8))
        .containsOnlyOnce("Passing.moneyIsKept:")
        .containsPattern("runs=3 snapshots=\\d+ restores=\\d+");
  }

  @Test
  void systemPropertyOverridesSeedCount() {
    System.setProperty(SimTestExtension.SEEDS, "1");

    assertThat(NestedTestRun.run(Examples.Passing.class).names()).containsExactly("seed 0x40");
  }

  @Test
  void failureIncludesReplayCommandShrunkPlanAndDiagram() throws IOException {
    NestedTestRun broken = NestedTestRun.run(Examples.Broken.class);

    String seed = broken.failed().getFirst().substring("seed ".length());
    List<String> lines = broken.message().lines().toList();
    assertThat(lines.get(0))
        .isEqualTo(
            "INVARIANT broken with seed " + seed + ". A new state machine fails after this call:");
    assertThat(lines.get(1)).matches(" +0.000s  \\d+ -> \\d+");
    assertThat(lines.get(2)).endsWith("then the invariant fails: nonzero total balance: 1");
    assertThat(lines.get(3)).startsWith("suspect  your service");
    assertThat(lines.get(4)).startsWith("hint ");
    assertThat(lines.get(5))
        .startsWith("replay   mvn -q -pl raft-testkit/simulator -am ")
        .endsWith(" test -Dtest='Examples$Broken#moneyIsKept' -Dbowline.seed=" + seed);
    assertThat(lines.get(6)).isEqualTo("shrunk   a run without faults also fails; to keep it:");
    assertThat(lines.get(7))
        .contains("@SimTest(seeds = 1, firstSeed = 0x")
        .endsWith("schedule = \"# no faults\")");
    assertThat(lines.get(8)).startsWith("picture  of the shrunk run: ").endsWith(".html");
    Path picture = Path.of(lines.get(8).split(": ", 2)[1]);
    assertThat(Files.readString(picture)).startsWith("<!doctype html>").contains("INVARIANT");
  }

  @Test
  void reportWithoutAListCountsNoCalmPeriodAndGivesTheFailureOfItsPicture() {
    assertThat(NestedTestRun.run(Examples.EndsBadly.class).message())
        .startsWith("END broken at step")
        .containsPattern("\nshrunk   0 of 1 faults suffice \\(\\d+ replays\\); to keep it:\n")
        .containsPattern("\n +it fails with END broken at step .*\npicture  of the shrunk run: ");
  }

  @Test
  void callsArePrintedBeforeTheFaultsAreShrunk() {
    String printed =
        StandardError.of(() ->
            assertThat(NestedTestRun.run(Examples.BrokenAfterRestart.class).message())
                .contains("a run with 1 of 1 faults also fails"));

    assertThat(printed).contains("fails after this call", "\nreplay ", "Shrinking the faults");
  }

  @Test
  void replaysLogNothing() {
    Examples.Logging.ENDED_RUNS.set(0);

    List<String> log = NestedTestRun.logOf(Examples.Logging.class);

    assertThat(Examples.Logging.ENDED_RUNS).hasValueGreaterThan(3);
    assertThat(log).hasSize(1);
  }

  @Test
  void nondeterministicRunIsReportedAndNotShrunk() {
    assertThat(NestedTestRun.run(Examples.Nondeterministic.class).message())
        .startsWith("STATE_MACHINE_EQUALITY broken")
        .containsPattern("-> \\d+\n +but another replica replies \\d+\n")
        .contains("\nthe same plan does not repeat: the service is nondeterministic")
        .contains("a call's function or its fake")
        .doesNotContain("shrunk", "replay ");
  }

  @Test
  void wrongReplyIsReportedWithExpectedAndActualValuesAndADiagram() throws IOException {
    String message = NestedTestRun.run(Examples.Modelled.class).message();

    assertThat(message)
        .containsPattern(
            "MODEL .* was answered \\d+; before it the model has the state \\d+ and answers \\d+");
    Path picture = Path.of(message.split("\npicture  of the original run: ", 2)[1]);
    assertThat(Files.readString(picture))
        .containsPattern("COMMITTED at \\d+: \\d+")
        .containsPattern("node n1, group \\w+, term \\d+: role changed");
  }

  @Test
  void stopsAfterFirstFailingSeed() {
    NestedTestRun broken = NestedTestRun.run(Examples.Broken.class);

    assertThat(broken.failed()).containsExactly(broken.names().getLast());
  }

  @Test
  void reportedSeedReproducesFailure() {
    NestedTestRun first = NestedTestRun.run(Examples.Broken.class);
    String failed = first.failed().getFirst();

    System.setProperty(SimTestExtension.SEED, failed.substring("seed ".length()));
    NestedTestRun again = NestedTestRun.run(Examples.Broken.class);

    assertThat(again.names()).containsExactly(failed);
    assertThat(again.message()).isEqualTo(first.message());
  }

  @Test
  void assertionFailureInTestMethodIncludesSeed() {
    NestedTestRun own = NestedTestRun.run(Examples.BrokenInItself.class);

    assertThat(own.message())
        .startsWith("with seed 0x1: [asked]")
        .contains("\nreplay   mvn ", "-Dtest='Examples$BrokenInItself#nobodyAsks'")
        .endsWith("-Dbowline.seed=0x1");
  }

  @Test
  void failsWhenNoSimulationIsRun() {
    NestedTestRun idle = NestedTestRun.run(Examples.Idle.class);

    assertThat(idle.names()).hasSize(1);
    assertThat(idle.message()).startsWith("no simulation ran");
  }

  @Test
  void workloadExceptionIsReportedWithSeed() {
    NestedTestRun throwing = NestedTestRun.run(Examples.Throwing.class);

    assertThat(throwing.message())
        .startsWith("UNCAUGHT: java.lang.IllegalStateException: workload failed")
        .contains("-Dbowline.seed=0x1", "\npicture  ");
  }

  @Test
  void explicitScheduleReplacesRandomFaults() {
    NestedTestRun pinned = NestedTestRun.run(Examples.Pinned.class);

    assertThat(pinned.names()).hasSize(1);
    assertThat(pinned.failed()).isEmpty();
  }

  @Test
  void randomlyChosenSeedsDifferBetweenTestRuns() {
    NestedTestRun first = NestedTestRun.run(Examples.Fresh.class);
    NestedTestRun second = NestedTestRun.run(Examples.Fresh.class);

    assertThat(first.failed()).isEmpty();
    assertThat(first.names()).hasSize(3).isNotEqualTo(second.names());
  }
}
