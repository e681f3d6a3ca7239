package io.bowline.raft.examples.recipes;

import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.RunEnd;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.service.ClientCall;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.util.Comparator;
import java.util.Objects;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Helpers shared by the recipes' simulation tests.
final class RecipeSimulations {
  /// Number of simulation runs per recipe. This many are enough to detect the deliberately broken
  /// state machine that each test also runs.
  static final int SEEDS = 3;

  /// The seeds from this one on have crashes, and need fewer calls than the first three.
  static final int FIRST_SEED = 4;

  private RecipeSimulations() {}

  @SafeVarargs
  static <T> T any(RandomGenerator random, T... of) {
    return of[random.nextInt(of.length)];
  }

  /// Returns the replies to the commands of one type, in log order.
  static <A> Stream<A> replies(RunEnd<Command, Reply> end, CommandType<?, A> type) {
    return end.calls().stream()
        .filter(call -> call.isAcknowledgedCommand() && call.request().value().is(type))
        .sorted(Comparator.comparingLong(ClientCall::index))
        .map(call -> Objects.requireNonNull(call.reply()).value(type));
  }

  /// Returns the failure message of the first seed that fails.
  static String firstFailure(ServiceUnderTest<Command, Reply, ?> broken) {
    return LongStream.range(FIRST_SEED, FIRST_SEED + SEEDS)
        .mapToObj(seed -> RunPlan.of(seed).withNodes(3).withClients(2))
        .map(plan -> new SimulatedRun(plan, RunObserver.NONE, broken).run().failure())
        .filter(Objects::nonNull)
        .map(failure -> String.valueOf(failure.getMessage()))
        .findFirst()
        .orElse("nothing was found");
  }
}
