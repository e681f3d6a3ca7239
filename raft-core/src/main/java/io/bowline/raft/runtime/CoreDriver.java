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

/** A core and what does its will: the effects of a step start only when it has returned. */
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

  /** For the answer to a heartbeat, and for a leader's watches. */
  void tellApplied(long now) {
    long index = applied.getAsLong();
    if (index != toldApplied) {
      toldApplied = index;
      run(new Input.Applied(index), InputPayload.NOTHING, now);
    }
  }

  /** At the end of a turn; the index up to which entries may be applied. */
  long turned(long now) {
    figures.turned(now, core::status);
    return runner.tellProgress();
  }

  /**
   * One input, its effects, and what they answer at once.
   *
   * @return why the proposals that it brought were refused; null if they were not
   */
  @Nullable Refusal step(Input input, InputPayload brought, long now) {
    tellHeard(now);
    if (input instanceof Input.Durable durable) {
      runner.written(durable.write()); // first: what the core sends now may wait for this write
    }
    Refusal refusal = run(input, brought, now);
    for (Input answer = runner.nextAnswer(); answer != null; answer = runner.nextAnswer()) {
      run(answer, InputPayload.NOTHING, now);
    }
    return refusal;
  }

  /** protocol 37. */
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
