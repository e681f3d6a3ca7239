package io.bowline.raft.testkit.jqwik;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.NestedTestRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import net.jqwik.api.lifecycle.LifecycleHook;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests the shrunk counterexample and message of a failing property.
@Tag("slow")
class ShrinkingTest {
  @Test
  void scheduleShrinksToSingleMinimalFault() {
    NestedTestRun failed = NestedTestRun.run(ShrinkingExamples.AnySchedule.class);

    assertThat(failed.message()).isEqualTo("0s for 0.1s PowerCut node=n1 survival=0.0\n");
  }

  @Test
  void failingRunShrinksToOneFaultAndOneCommand() {
    NestedTestRun failed = NestedTestRun.run(ShrinkingExamples.FailsOnRestart.class);

    // The minimal crash is at 1 ms, not 0. At time 0 the node has no state machine yet, so its
    // restart would not create the extra one that fails the property.
    assertThat(failed.message()).isEqualTo("0.001s for 0.1s Crash node=n1\ncommands [1]");
  }

  @Test
  void failureLinksToDiagramOfShrunkRun() throws IOException {
    List<String> lines =
        NestedTestRun.run(ShrinkingExamples.Drawn.class).message().lines().toList();

    assertThat(lines.get(0)).startsWith("MODEL broken");
    assertThat(lines.subList(1, 3))
        .containsExactly("   0.000s  5 -> 5", "           but the model expects 4");
    assertThat(lines.get(6))
        .startsWith("picture  of the run in the replay line: ")
        .endsWith("Drawn.echoes-1.html");
    assertThat(Files.readString(Path.of(lines.get(6).split(": ", 2)[1])))
        .contains("was answered 5");
  }

  @Test
  void propertySearchesOnlyForItsFinalFailure() {
    ShrinkingExamples.Counted.TRIES.set(0);
    ShrinkingExamples.Counted.SEARCHES.set(0);

    assertThat(NestedTestRun.run(ShrinkingExamples.Counted.class).message()).contains("5 -> 5");
    assertThat(ShrinkingExamples.Counted.TRIES).hasValueGreaterThan(1);
    assertThat(ShrinkingExamples.Counted.SEARCHES).hasValue(1);
  }

  @Test
  void failureThatALaterReplayCannotRepeatKeepsItsReport() {
    assertThat(NestedTestRun.run(ShrinkingExamples.CounterInGenerator.class).message())
        .startsWith("MODEL broken")
        .contains("\nreplay ");
  }

  /// jqwik would load such a class, which cannot link if only the testkit is on the module path.
  @Test
  void testkitRegistersNoGlobalHook() {
    assertThat(Path.of("src/main/resources/META-INF/services/" + LifecycleHook.class.getName()))
        .doesNotExist();
  }

  @Test
  void onlyTheFirstFailingTryLogs() {
    ShrinkingExamples.Logging.ENDED_RUNS.set(0);

    List<String> log = NestedTestRun.logOf(ShrinkingExamples.Logging.class);

    assertThat(ShrinkingExamples.Logging.ENDED_RUNS).hasValueGreaterThan(4);
    assertThat(log).hasSize(1);
  }

  @Test
  void nondeterministicRunIsNotShrunk() {
    ShrinkingExamples.Nondeterministic.TRIES.set(0);

    assertThat(NestedTestRun.run(ShrinkingExamples.Nondeterministic.class).message())
        .startsWith("the same plan does not repeat");
    assertThat(ShrinkingExamples.Nondeterministic.TRIES).hasValue(1);
  }
}
