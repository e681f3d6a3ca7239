package io.bowline.raft.examples.recipes;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.RunEnd;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.service.ClientCall;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;

/** Helpers shared by the recipes' simulation tests. */
final class RecipeSimulations {
  /**
   * Number of simulation runs per recipe. This many are enough to detect the deliberately broken
   * state machine that each test also runs.
   */
  static final int SEEDS = 4;

  static final int SECONDS = 6;

  private RecipeSimulations() {}

  /**
   * Prepares a recipe's state machine for the simulator, which compares a hash of the replicas'
   * states after each command.
   */
  static <M extends TextMachine<?>> ServiceUnderTest<String, String, M> service(
      Supplier<M> machine) {
    return ServiceUnderTest.<String, String, M>of(machine, Codec.utf8(), Codec.utf8())
        .hashedBy(replica -> replica.json().hashCode());
  }

  static String any(RandomGenerator random, String... of) {
    return of[random.nextInt(of.length)];
  }

  /** Returns the command replies with the given prefix, in log order. */
  static List<String> replies(RunEnd<String, String> end, String prefix) {
    return end.calls().stream()
        .filter(call -> call.ending() == ClientCall.Ending.ACKNOWLEDGED && !call.request().query())
        .sorted(Comparator.comparingLong(ClientCall::index))
        .map(call -> Objects.requireNonNull(call.reply()))
        .filter(reply -> reply.startsWith(prefix))
        .toList();
  }

  /** Returns the failure message of the first seed that fails. */
  static String firstFailure(ServiceUnderTest<String, String, ?> broken) {
    return LongStream.rangeClosed(1, SEEDS)
        .mapToObj(seed -> RunPlan.of(seed).withLength(Duration.ofSeconds(SECONDS)))
        .map(plan -> new SimulatedRun(plan, RunObserver.NONE, broken).run().failure())
        .filter(Objects::nonNull)
        .map(failure -> String.valueOf(failure.getMessage()))
        .findFirst()
        .orElse("nothing was found");
  }
}
