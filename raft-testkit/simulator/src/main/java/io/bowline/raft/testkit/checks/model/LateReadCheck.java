package io.bowline.raft.testkit.checks.model;

import static io.bowline.raft.testkit.values.Fields.forEquals;

import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Checks a query at a later time than that of the last command, when timers can be overdue.
///
/// A model with a [StagedTransition] states the reply at that time. Any other knows the state
/// before those timers and the state after them, but not the one in between. Each field of the
/// reply may then show either, or the initial state, because a handler may treat an expired row as
/// absent although its timer will put another in its place. A reply that measures time, such as
/// what is left of a hold, can fit none of these although it is right, and is not judged.
///
/// @param initial the model's state before the first command
/// @param state the model's state after the last command
/// @param transition the function of `advancingTime`
/// @param commandNanos the time of the last command
public record LateReadCheck<S>(
    S initial, S state, BiFunction<S, Long, S> transition, long commandNanos) {
  /// Follows the report of a mismatch that the model did not state itself.
  public static final String REMEDY =
      "if that reply is right, let the model state it; see docs/guide/testing-reference.md#queries-that-read-the-time";

  /// The number of steps in which the time is varied, to see whether a reply measures it.
  private static final int STEPS = 8;

  /// A transition that also gives the state at a time before its overdue timers have fired.
  public record StagedTransition<S>(
      BiFunction<S, Long, S> afterTimers, BiFunction<S, Long, S> beforeTimers)
      implements BiFunction<S, Long, S> {
    @Override
    public S apply(S state, Long nanos) {
      return afterTimers.apply(state, nanos);
    }
  }

  /// A reply, and those that the model expects before and after the overdue timers.
  ///
  /// @param after null if the model has stated the only right reply
  public record Mismatch(Object actual, Object before, @Nullable Object after) {}

  /// Returns null if the reply is right, or cannot be judged.
  ///
  /// @param model returns the expected reply in a state, or null if it names none
  /// @param handler answers at a time, or returns null to refuse
  /// @param hasOverdueTimer whether the state machine has a deadline at or before the read
  public @Nullable Mismatch find(
      long readNanos,
      Function<S, @Nullable Object> model,
      LongFunction<@Nullable Object> handler,
      BooleanSupplier hasOverdueTimer) {
    try {
      Object actual = readNanos > commandNanos ? handler.apply(readNanos) : null;
      if (actual != null && transition instanceof StagedTransition<S> staged) {
        return compare(actual, () -> model.apply(staged.beforeTimers().apply(state, readNanos)));
      }
      Object before = actual == null ? null : model.apply(state);
      if (actual == null || before == null || Objects.deepEquals(actual, before)) {
        return null;
      }
      Object after = model.apply(transition.apply(state, readNanos));
      Object early = forEquals(before);
      return after == null
              || fitsAny(
                  forEquals(actual),
                  Arrays.asList(early, forEquals(after), forEquals(model.apply(initial))))
              // Unless something has expired, the model need not know the reply at this time.
              || (Objects.equals(early, forEquals(after)) && !hasOverdueTimer.getAsBoolean())
              // The ordinary check reports a reply that is wrong at the command's time too.
              || !Objects.equals(early, forEquals(handler.apply(commandNanos)))
              || measuresTime(readNanos, handler)
          ? null
          : new Mismatch(actual, before, after);
    } catch (RuntimeException | AssertionError | StackOverflowError _) {
      return null; // A model need not handle a time at which no command ran.
    }
  }

  private static @Nullable Mismatch compare(Object actual, Supplier<@Nullable Object> model) {
    Object expected;
    try {
      expected = model.get();
    } catch (RuntimeException | AssertionError thrown) {
      return new Mismatch(actual, "nothing, because it threw " + thrown, null);
    }
    return expected == null || Objects.equals(forEquals(actual), forEquals(expected))
        ? null
        : new Mismatch(actual, expected, null);
  }

  private static boolean fitsAny(@Nullable Object actual, List<@Nullable Object> allowed) {
    if (actual instanceof Map<?, ?> parts && allowed.getFirst() instanceof Map<?, ?> first) {
      return Stream.concat(parts.keySet().stream(), first.keySet().stream())
          .allMatch(key -> fitsAny(parts.get(key), partsOf(allowed, key)));
    }
    // A user's class with its own equals stays whole, and may combine the fields of two states.
    boolean isOpaque =
        actual != null && !(actual instanceof Enum) && actual.getClass().getClassLoader() != null;
    return isOpaque || allowed.contains(actual);
  }

  private static List<@Nullable Object> partsOf(
      List<@Nullable Object> values, @Nullable Object key) {
    return values.stream()
        .<@Nullable Object>map(value -> value instanceof Map<?, ?> parts ? parts.get(key) : null)
        .toList();
  }

  /// A reply that only compares the time with one deadline has at most two values.
  private boolean measuresTime(long readNanos, LongFunction<@Nullable Object> handler) {
    Set<@Nullable Object> replies = new HashSet<>();
    replies.add(forEquals(handler.apply(0)));
    for (int i = 0; i <= STEPS; i++) {
      replies.add(forEquals(handler.apply(commandNanos + (readNanos - commandNanos) * i / STEPS)));
    }
    return replies.size() > 2;
  }
}
