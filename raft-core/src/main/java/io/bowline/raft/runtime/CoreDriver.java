package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.Effect;
import io.bowline.raft.core.Input;
import io.bowline.raft.core.RaftCore;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.observe.PeerMetricsSampler;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Steps the Raft core and runs the resulting effects. Effects run only after the step has returned,
 * so the core is never re-entered.
 *
 * <p>Owned by the Raft stage.
 */
final class CoreDriver {
  private final RaftCore core;
  private final EffectRunner runner;
  private final PeerMetricsSampler figures;
  private final LongSupplier applied;
  private final List<Effect> effects = new ArrayList<>();
  private long toldApplied;

  CoreDriver(RaftCore core, EffectRunner runner, PeerMetricsSampler figures, LongSupplier applied) {
    this.core = core;
    this.runner = runner;
    this.figures = figures;
    this.applied = applied;
  }

  EffectRunner runner() {
    return runner;
  }

  CoreStatus status() {
    tellHeard(Long.MIN_VALUE);
    return core.status();
  }

  /** Passes the applied index to the core, which needs it for heartbeat replies and watches. */
  void tellApplied(long now) {
    long index = applied.getAsLong();
    if (index != toldApplied) {
      toldApplied = index;
      run(new Input.Applied(index), InputPayload.NOTHING, now);
    }
  }

  /**
   * Publishes progress after a loop iteration, and returns the highest index that may be applied.
   */
  long turned(long now) {
    figures.turned(now, core::status);
    return runner.tellProgress();
  }

  /**
   * Steps the core with the input, runs the effects, and steps any inputs that they produce
   * synchronously.
   *
   * @return why the proposals in the payload were refused, or null if they were not
   */
  @Nullable Refusal step(Input input, InputPayload brought, long now) {
    tellHeard(now);
    if (input instanceof Input.Durable durable) {
      runner.written(durable.write()); // before the step, whose messages may depend on this write
    }
    Refusal refusal = run(input, brought, now);
    for (Input answer = runner.nextAnswer(); answer != null; answer = runner.nextAnswer()) {
      run(answer, InputPayload.NOTHING, now);
    }
    return refusal;
  }

  /** Passes the times of the latest coalesced heartbeats to a quiescent core (protocol 37). */
  private void tellHeard(long now) {
    if (runner.resting.lasts()) {
      runner.resting.heard().forEach(heard -> run(heard, InputPayload.NOTHING, now));
    }
  }

  private @Nullable Refusal run(Input input, InputPayload brought, long now) {
    effects.clear();
    runner.durable(core.step(input, now, effects));
    return runner.run(effects, brought);
  }
}
