package io.bowline.raft.testkit.checks.model;

import static io.bowline.raft.testkit.values.ValueText.printable;
import static java.util.Objects.requireNonNull;

import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.TreeMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// Wraps a model without keys, and brings its state up to the replicated time before each command.
/// That mirrors a service, whose due timers fire before a command and never before a query.
///
/// It holds the time of the current command, so it serves only one run, in log order.
public final class TimedModel<S, C, R> implements Model<S, Request<C>, R> {
  private final Simulation simulation;
  private final Model<S, Request<C>, R> model;
  private final ModelClock clock;

  /// The state after a command, and the function that advances it until the next one.
  private record Step<S>(S state, BiFunction<Object, Long, Object> transition) {}

  /// By the log index of the command. Index 0 has the initial state.
  private final TreeMap<Long, Step<S>> steps = new TreeMap<>();

  private long index;
  private long timeNanos;

  TimedModel(Simulation simulation, Model<S, Request<C>, R> model, ModelClock clock) {
    this.simulation = simulation;
    this.model = model;
    this.clock = clock;
    steps.put(0L, new Step<>(model.initial(), requireNonNull(clock.transition())));
  }

  /// Sets the log index and the replicated time of the next command.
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
    S advanced = advance(state, request);
    S after =
        ModelClock.hides(request.value(), reply) ? advanced : model.step(advanced, request, reply);
    if (after != null && !request.query()) {
      steps.put(index, new Step<>(after, requireNonNull(clock.transition())));
    }
    return after;
  }

  /// Returns the check for reads after the command that has this index and time.
  public LateReadCheck<Object> lateReadsAfter(long command, long nanos) {
    Step<S> step = steps.getOrDefault(command, steps.firstEntry().getValue());
    return new LateReadCheck<>(initial(), step.state(), step.transition(), nanos);
  }

  @Override
  public @Nullable R expected(S state, Request<C> request) {
    return model.expected(advance(state, request), request);
  }

  @SuppressWarnings("unchecked") // A wrong state type fails the run at the first command.
  private S advance(S state, Request<C> request) {
    if (request.query()) {
      return state;
    }
    S advanced;
    try {
      advanced = (S) clock.advance(state, timeNanos);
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
    String function = clock.describeFunctions();
    return FailureKind.SERVICE.mark(
        simulation.failure(
            "MODEL",
            "before %s, the function given to %s %s; it received %s and %s ns"
                .formatted(
                    printable(command.value()), function, problem, printable(state), timeNanos)));
  }
}
