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

/// Passes inputs to the Raft core, which does no I/O itself, and executes the effects (such as
/// writes and sends) that it returns. Effects run only after the core has returned, so it is never
/// re-entered.
///
/// Owned by the Raft stage.
final class CoreDriver {
  private final RaftCore core;
  private final EffectRunner runner;
  private final PeerMetricsSampler peerMetrics;
  private final LongSupplier applied;
  private final List<Effect> effects = new ArrayList<>();
  private long reportedAppliedIndex;

  CoreDriver(
      RaftCore core, EffectRunner runner, PeerMetricsSampler peerMetrics, LongSupplier applied) {
    this.core = core;
    this.runner = runner;
    this.peerMetrics = peerMetrics;
    this.applied = applied;
  }

  EffectRunner runner() {
    return runner;
  }

  long startupCatchUpIndex() {
    return core.startupCatchUpIndex();
  }

  long replicatedTimeAt(long nowNanos) {
    return core.replicatedTimeAt(nowNanos);
  }

  boolean isCommitStalled() {
    return core.isCommitStalled();
  }

  CoreStatus status() {
    reportPeerContacts(Long.MIN_VALUE);
    return core.status();
  }

  /// Passes the applied index to the Raft core, which includes it in heartbeat replies and
  /// completes the requests that wait for an index to be applied.
  void reportAppliedIndex(long now) {
    long index = applied.getAsLong();
    if (index != reportedAppliedIndex) {
      reportedAppliedIndex = index;
      run(new Input.Applied(index), CoreInputPayload.NOTHING, now);
    }
  }

  /// Publishes the commit and durable indexes after a loop iteration, and returns the highest index
  /// that may be applied.
  ///
  /// @param mayBatch whether a follower may leave its apply stage asleep
  long finishIteration(long now, boolean mayBatch) {
    peerMetrics.sampleIfDue(now, core::status);
    return runner.publishProgress(mayBatch);
  }

  /// Passes one input to the Raft core and executes the resulting effects. If an effect has an
  /// immediate result, that result is passed to the core too.
  ///
  /// @return why the proposals in the payload were refused, or null if they were not
  @Nullable Refusal step(Input input, CoreInputPayload payload, long now) {
    reportPeerContacts(now);
    if (input instanceof Input.Durable durable) {
      runner.onWriteDurable(
          durable.write()); // record it first: the step may send messages that wait for this write
    }
    Refusal refusal = run(input, payload, now);
    for (Input answer = runner.pollImmediateResult();
        answer != null;
        answer = runner.pollImmediateResult()) {
      run(answer, CoreInputPayload.NOTHING, now);
    }
    return refusal;
  }

  /// Tells the Raft core of a quiescent group when this host last heard from each peer. The core
  /// cannot know that itself, because an idle group exchanges no heartbeats (protocol.md rule 37).
  private void reportPeerContacts(long now) {
    if (runner.quiescence.isQuiescent()) {
      runner.quiescence.peerContacts().forEach(heard -> run(heard, CoreInputPayload.NOTHING, now));
    }
  }

  private @Nullable Refusal run(Input input, CoreInputPayload payload, long now) {
    effects.clear();
    runner.setDurableIndex(core.step(input, now, effects));
    return runner.run(effects, payload);
  }
}
