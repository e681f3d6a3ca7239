package io.bowline.raft.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.SampleStore.Bug;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import io.bowline.raft.testkit.service.ClientCall;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests that a [SimTest] reports which faults its runs had.
class SimTestSummaryTest {
  private static final String WARNING = "RAN WITHOUT RANDOM FAULTS";

  private static void runStore(SimCluster cluster) {
    cluster.run(SampleStore.service(() -> new SampleStore(Bug.NONE), 1));
  }

  /// Runs the class, which must pass, and returns its standard output and standard error.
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

  static class TypedCommands {
    private static final List<CommandType<Long, Long>> TYPES =
        Stream.of("put", "delete", "unused")
            .map(name -> CommandType.of(name, Codec.int64(), Codec.int64()))
            .toList();

    /// The acknowledged commands of all seeds.
    static final List<String> SENT = new ArrayList<>();

    /// Rejects each command whose request is 0.
    private static final class RejectsZero implements QueryableStateMachine<Command, Reply> {
      @Override
      public void apply(CommittedBatch<Command, Reply> batch) {
        while (batch.next()) {
          Command command = batch.command();
          var type = TYPES.get(command.is(TYPES.getFirst()) ? 0 : 1);
          batch.reply(command.request(type) == 0 ? type.rejection("zero") : type.reply(1L));
        }
      }

      @Override
      public List<CommandType<?, ?>> commandTypes() {
        return List.copyOf(TYPES);
      }

      @Override
      public List<QueryType.Handler<?, ?>> queryHandlers() {
        return List.of();
      }
    }

    @SimTest(
        seeds = 2,
        nodes = 3,
        clients = 1,
        seconds = 3,
        operations = 30,
        schedule = "# no faults")
    void store(SimCluster cluster) {
      var put = TYPES.get(0);
      cluster.run(
          ServiceUnderTest.of(RejectsZero::new)
              .asking(
                  List.of(
                      put.command(1L), put.command(1L), put.command(0L), TYPES.get(1).command(0L)))
              .endingWith(end ->
                  end.calls().stream()
                      .filter(ClientCall::isAcknowledgedCommand)
                      .forEach(call -> SENT.add(call.request().value().toString()))));
    }
  }

  @Test
  void summaryCountsEachCommandOnceAndNamesThoseNeverAccepted() {
    String output = outputOf(TypedCommands.class);
    ToIntFunction<String> sent = command -> Collections.frequency(TypedCommands.SENT, command);

    assertThat(TypedCommands.SENT).contains("put 1", "put 0", "delete 0");
    assertThat(output.lines())
        .contains(
            "  delete: accepted=0 rejected=" + sent.applyAsInt("delete 0") + " (never accepted)",
            "  put: accepted=" + sent.applyAsInt("put 1") + " rejected=" + sent.applyAsInt("put 0"),
            "  unused: accepted=0 rejected=0 (never accepted)");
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
