package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Pastes the source code from a failure's report into a test, which must fail at the same step.
@Tag("slow")
class PrintedPlanTest {
  private static final String PASTED =
      """
      import io.bowline.raft.testkit.*;
      import io.bowline.raft.testkit.faults.*;
      import io.bowline.raft.testkit.jqwik.*;
      import io.bowline.raft.testkit.junit.*;
      import io.bowline.raft.testkit.simulation.*;
      import java.time.Duration;
      import java.util.Set;
      import org.junit.jupiter.api.Test;

      public class Pasted {
        public static Application<?, ?> service;

        %s
      }
      """;

  @TempDir Path directory;

  /// Fails at the very end, so that any difference between two runs changes the step.
  private static Application<?, ?> failingService() {
    return ServiceUnderTest.of(DiaryStateMachine::new, Codec.utf8(), Codec.utf8())
        .asking(_ -> "note")
        .endingWith(end -> assertThat(end.replicas().size()).isZero());
  }

  static List<RunPlan> plans() {
    RunPlan plan = RunPlan.of(8).withNodes(3).withClients(1).withMaxOperations(60);
    RunPlan calmFromTheStart = plan.withLength(Duration.ofSeconds(2));
    return List.of(
        calmFromTheStart,
        calmFromTheStart.withAreas(Set.of()),
        calmFromTheStart.withSchedule(FaultSchedule.none()),
        plan.withAreas(Set.of(FaultArea.NETWORK)).withLength(Duration.ofSeconds(6)),
        plan.withLayout(StorageLayout.HOST_DIRECTORY).withLength(Duration.ofMillis(7_500)),
        plan.withAreas(Set.of(FaultArea.NODE)).withLength(Duration.ZERO),
        calmFromTheStart.withLength(Duration.ofSeconds(1)).withMaxOperations(1L << 40));
  }

  @ParameterizedTest
  @MethodSource("plans")
  void pastedSourceFailsAtTheSameStep(RunPlan plan) throws Exception {
    String report = catchThrowable(() -> RaftProperty.run(plan, failingService())).getMessage();
    String source = report.substring(report.indexOf("\nreplay ") + "\nreplay ".length()).strip();
    String method =
        source.startsWith("@SimTest(")
            ? source.replace("@SimTest(", "@SimTest(shrinking = 0, ")
                + " void test(SimCluster cluster) { cluster.run(service); }"
            : "@Test void test() { RaftProperty.run(%s, service); }".formatted(source);

    assertThat(report).startsWith("END broken at step");
    assertThat(failureOfPasted(method)).startsWith(report.lines().findFirst().orElseThrow());
  }

  private String failureOfPasted(String method) throws Exception {
    Path file = Files.writeString(directory.resolve("Pasted.java"), PASTED.formatted(method));
    String classPath =
        System.getProperty("java.class.path")
            + File.pathSeparator
            + System.getProperty("jdk.module.path", "");
    String[] arguments = {"-proc:none", "-cp", classPath, file.toString()};
    assertThat(ToolProvider.findFirst("javac").orElseThrow().run(System.out, System.err, arguments))
        .isZero();
    URL[] classes = {directory.toUri().toURL()};
    try (var loader = new URLClassLoader(classes, getClass().getClassLoader())) {
      Class<?> pasted = loader.loadClass("Pasted");
      pasted.getField("service").set(null, failingService());
      return NestedTestRun.run(pasted).message();
    }
  }
}
