package io.bowline.raft.testkit.checks.model;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.runtime.call.CallStore.AppliedResult;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.service.Served;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The model's state as the generators of one version of a service see it: after the last command
/// that any node has applied.
///
/// It checks nothing. During an upgrade, a model meets the commands and replies of another version,
/// so it ignores a reply that it rejects, and skips a command that it cannot handle.
///
/// It applies the commands only when a generator asks, so other tests run none of their code for
/// it. It serves one run, and is not thread-safe.
public final class GeneratorModel<C, R> {
  /// Reaches a generator however the user has wrapped it. Bound only during [#generate].
  private static final ScopedValue<GeneratorModel<?, ?>> CURRENT = ScopedValue.newInstance();

  private record Applied(
      ByteBuffer command,
      long term,
      long timeNanos,
      List<AppliedResult> results,
      @Nullable ByteBuffer reply) {}

  private final Served<C, R> service;
  private final ModelClock clock;

  /// Null unless the service has a model whose state is a single value.
  private final @Nullable Model<Object, Request<C>, R> model;

  /// The commands that [#state] lacks. At most those of one run.
  private final Queue<Applied> pending = new ArrayDeque<>();

  private @Nullable Object state;

  @SuppressWarnings("unchecked") // Only the model itself creates its states.
  public GeneratorModel(Served<C, R> service) {
    this.service = service;
    this.clock = new ModelClock(service);
    Model<?, Request<C>, R> given = service.model();
    this.model = QueryModel.hasSingleState(given) ? (Model<Object, Request<C>, R>) given : null;
  }

  /// Records the next command, with bytes that never change.
  ///
  /// @param reply returns the encoded reply, or null if that is unknown
  public void onCommand(
      ByteBuffer command,
      long term,
      long timeNanos,
      List<AppliedResult> results,
      Supplier<@Nullable ByteBuffer> reply) {
    if (model != null) {
      pending.add(new Applied(command.asReadOnlyBuffer(), term, timeNanos, results, reply.get()));
    }
  }

  /// Runs a generator, which may call [#currentState].
  public <T extends @Nullable Object> T generate(Supplier<T> generator) {
    return ScopedValue.where(CURRENT, this).call(generator::get);
  }

  /// Returns the state for the generator that runs on this thread.
  public static Object currentState() {
    if (!CURRENT.isBound()) {
      throw new IllegalStateException(
          "only a simulation can call a generator from withModel: pass it to asking, querying or"
              + " reading");
    }
    return CURRENT.get().latestState("a generator uses withModel");
  }

  /// Returns the state after the last command.
  ///
  /// @param use says why the state is needed, for the error if the model has none
  public Object latestState(String use) {
    if (model == null) {
      throw QueryModel.noSingleState(service.model(), use);
    }
    Object latest = state == null ? model.initial() : state;
    while (!pending.isEmpty()) {
      latest = apply(model, latest, pending.remove());
    }
    state = latest;
    return latest;
  }

  private Object apply(Model<Object, Request<C>, R> single, Object before, Applied applied) {
    try {
      Request<C> request = new Request<>(service.commands().decode(applied.command()), false);
      clock.onCommand(request.value(), applied.term(), applied.timeNanos(), applied.results());
      Object now = requireNonNull(clock.advance(before, applied.timeNanos()));
      R reply = applied.reply() == null ? null : service.replies().decode(applied.reply());
      if (ModelClock.hides(request.value(), reply)) {
        return now;
      }
      Object after = reply == null ? null : single.step(now, request, reply);
      return after == null ? requireNonNull(single.step(now, request, null)) : after;
    } catch (RuntimeException | AssertionError _) {
      // The command belongs to another version.
      return before;
    }
  }
}
