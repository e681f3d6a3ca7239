package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.runtime.call.CallStore.AppliedResult;
import io.bowline.raft.runtime.date.GroupDate;
import io.bowline.raft.runtime.service.BuiltInCommand;
import io.bowline.raft.testkit.service.ResultModel;
import io.bowline.raft.testkit.service.Served;
import java.time.Instant;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// Follows the date through the commands of one log, in order, and brings a model's state up to the
/// time and the date of each, and to the results of calls that it applied. Not thread-safe.
public final class ModelClock {
  private final Served<?, ?> service;
  private @Nullable GroupDate corrected;
  private long term;
  private List<AppliedResult> results = List.of();

  public ModelClock(Served<?, ?> service) {
    this.service = service;
  }

  /// Returns whether a model must not receive the command. A model knows no built-in command, and
  /// cannot predict when the date is unknown. Time passes for it all the same.
  public static boolean hides(@Nullable Object command, @Nullable Object reply) {
    return (command instanceof Command typed && typed.isBuiltIn())
        || (reply instanceof Reply answer
            && answer.rejection().filter(GroupDate::isUnknown).isPresent());
  }

  /// Moves to the next command.
  public void onCommand(
      Object command, long commandTerm, long timeNanos, List<AppliedResult> applied) {
    results = applied;
    term = commandTerm;
    BuiltInCommand builtIn = BuiltInCommand.from(command);
    if (builtIn != null && builtIn.kind() == BuiltInCommand.Kind.DATE_CORRECTION) {
      corrected = GroupDate.after(corrected, builtIn, term, timeNanos);
    }
  }

  /// Returns the term of the current command.
  public long term() {
    return term;
  }

  /// Returns null if the current command has no date.
  public @Nullable GroupDate date() {
    return corrected != null && corrected.term() == term ? corrected : null;
  }

  /// Returns the stored date if a sole voter's clock has suspended it, and otherwise null.
  public @Nullable GroupDate suspendedDate() {
    return corrected != null && corrected.isSuspended() ? corrected : null;
  }

  /// Whether the model follows a date that is unknown now, so that it cannot predict a query.
  public boolean lacksDate() {
    return service.dateTransition() != null && date() == null;
  }

  /// Returns the state that the current command finds, or null if the model's function does. Timers
  /// fire first, as in the service.
  public @Nullable Object advance(Object state, long timeNanos) {
    var transition = transition();
    Object advanced = transition == null ? state : transition.apply(state, timeNanos);
    for (AppliedResult result : results) {
      for (ResultModel<?, ?, ?> model : service.resultModels()) {
        if (advanced != null && model.type().name().equals(result.table())) {
          advanced = complete(model, advanced, result);
        }
      }
    }
    return advanced;
  }

  @SuppressWarnings("unchecked") // A wrong state type fails the run at the first result.
  private static <S, Q, A> Object complete(
      ResultModel<S, Q, A> model, Object state, AppliedResult applied) {
    Q request = model.type().requests().decode(applied.request().view());
    A result = model.type().results().decode(applied.result().view());
    return model.transition().apply((S) state, request, result);
  }

  /// Names the functions of the model that [#advance] calls, for a message.
  String describeFunctions() {
    return "advancingTime(...)"
        + (date() == null ? "" : " or advancingDate(...)")
        + (results.isEmpty() ? "" : " or completing(...)");
  }

  /// Returns the function that advances a state to a replicated time at or after the current
  /// command, or null if the model depends on no time. Later commands do not change it.
  @SuppressWarnings("unchecked") // A wrong state type fails the run at the first command.
  public @Nullable BiFunction<Object, Long, Object> transition() {
    var byTime = (BiFunction<Object, Long, Object>) service.timeTransition();
    var byDate = (BiFunction<Object, Instant, Object>) service.dateTransition();
    GroupDate date = date();
    if (byTime == null || byDate == null || date == null) {
      return byTime;
    }
    return (state, nanos) ->
        byDate.apply(byTime.apply(state, nanos), Instant.ofEpochMilli(date.millisAt(nanos)));
  }
}
