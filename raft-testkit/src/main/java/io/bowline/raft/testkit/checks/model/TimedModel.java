package io.bowline.raft.testkit.checks.model;

import static io.bowline.raft.testkit.values.ValueText.printable;

import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.TreeMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a model without keys, and brings its state up to the replicated time before each command.
 * That mirrors a service, whose due timers fire before a command and never before a query.
 *
 * <p>It holds the time of the current command, so it serves only one run, in log order.
 */
public final class TimedModel<S, C, R> implements Model<S, Request<C>, R> {
  private final Simulation simulation;
  private final Model<S, Request<C>, R> model;
  private final BiFunction<S, Long, @Nullable S> transition;

  /** The state after the command at each log index. */
  private final TreeMap<Long, S> states = new TreeMap<>();

  private long index;
  private long timeNanos;

  @SuppressWarnings("unchecked") // A wrong state type fails the run at the first command.
  TimedModel(
      Simulation simulation, Model<S, Request<C>, R> model, BiFunction<?, Long, ?> transition) {
    this.simulation = simulation;
    this.model = model;
    this.transition = (BiFunction<S, Long, @Nullable S>) transition;
  }

  /** Sets the log index and the replicated time of the next command. */
  void setCommand(long nextIndex, long nanos) {
    index = nextIndex;
    timeNanos = nanos;
  }

  @Override
  public S initial() {
    return model.initial();
  }

  @Override
  public @Nullable S step(S state, Request<C> request, @Nullable R reply) {
    S after = model.step(advance(state, request), request, reply);
    if (after != null && !request.query()) {
      states.put(index, after);
    }
    return after;
  }

  /** Returns the check for reads after the command that has this index and time. */
  @SuppressWarnings("unchecked") // The check passes only this model's states to its functions.
  public LateReadCheck<Object> lateReadsAfter(long command, long nanos) {
    S state = states.containsKey(command) ? states.get(command) : initial();
    return new LateReadCheck<>(
        initial(), state, (BiFunction<Object, Long, Object>) transition, nanos);
  }

  @Override
  public @Nullable R expected(S state, Request<C> request) {
    return model.expected(advance(state, request), request);
  }

  private S advance(S state, Request<C> request) {
    if (request.query()) {
      return state;
    }
    S advanced;
    try {
      advanced = transition.apply(state, timeNanos);
    } catch (Exception | AssertionError thrown) {
      SimulationFailure failure = failure("threw " + thrown, state, request);
      failure.addSuppressed(thrown);
      throw failure;
    }
    if (advanced == null) {
      throw failure("returned null instead of a state", state, request);
    }
    return advanced;
  }

  private SimulationFailure failure(String problem, S state, Request<C> command) {
    return FailureKind.SERVICE.mark(
        simulation.failure(
            "MODEL",
            "before %s, the function given to advancingTime(...) %s; it received %s and %s ns"
                .formatted(printable(command.value()), problem, printable(state), timeNanos)));
  }
}
