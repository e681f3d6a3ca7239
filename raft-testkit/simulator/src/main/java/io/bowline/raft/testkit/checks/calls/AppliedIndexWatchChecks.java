package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Reach;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.coverage.ReadCoverage;
import io.bowline.raft.testkit.checks.model.PauseTracker;
import io.bowline.raft.testkit.checks.safety.AppliedIndexTracker;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Checks that each watch (a wait for an index to be applied) completes once and within its
/// timeout, and succeeds only after the requested voters have applied the index.
public final class AppliedIndexWatchChecks {
  /// A pending wait for an index to be applied.
  public final class Watch {
    private final int slot;
    private final long index;
    private final Reach reach;
    private final long timeoutNanos;
    private final long askedAt = simulation.now();
    private final long frozenBefore;

    private Watch(int slot, long index, Reach reach, long timeoutNanos) {
      this.slot = slot;
      this.index = index;
      this.reach = reach;
      this.timeoutNanos = timeoutNanos;
      this.frozenBefore = pauses.frozen(slot);
    }

    /// Checks the outcome that the node returned.
    public void ended(@Nullable Outcome<Long> outcome) {
      if (outcome == null || !open.remove(this)) {
        throw simulation.failure(
            "THREE_OUTCOMES", this + " completed twice or without an outcome: " + outcome);
      }
      inFlight.ended(0);
      requireInTime();
      if (outcome instanceof Outcome.Committed && applied != null) {
        applied.requireApplied(slot, index, reach, askedAt);
        simulation
            .marks()
            .hit(
                reach == Reach.MAJORITY
                    ? ReadCoverage.WATCHED_A_MAJORITY
                    : ReadCoverage.WATCHED_ALL_VOTERS);
      } else if (outcome instanceof Outcome.NotCommitted<Long> not) {
        simulation
            .marks()
            .hitIf(not.refusal() instanceof Refusal.NotYet, ReadCoverage.WATCH_NOT_YET);
      }
    }

    private void requireInTime() {
      if (PauseTracker.isLate(pauses.runningNanos(slot, askedAt, frozenBefore), timeoutNanos)) {
        throw simulation.failure(
            "ENDS_IN_TIME", this + " exceeded its timeout of " + timeoutNanos / 1e9 + " s");
      }
    }

    @Override
    public String toString() {
      return "the watch for index " + index + " on " + reach + " at " + Names.id(slot);
    }
  }

  private final Simulation simulation;
  private final InFlightCallCounter inFlight;
  private final PauseTracker pauses;
  private final List<Watch> open = new ArrayList<>();
  private @Nullable AppliedIndexTracker applied;

  AppliedIndexWatchChecks(
      Simulation simulation, InFlightCallCounter inFlight, PauseTracker pauses) {
    this.simulation = simulation;
    this.inFlight = inFlight;
    this.pauses = pauses;
  }

  /// Enables the check that the voters have really applied an index when a wait for it succeeds.
  /// Called only for the group whose applied indexes the simulator tracks.
  public void setAppliedIndexTracker(AppliedIndexTracker seen) {
    applied = seen;
  }

  /// Records that a caller has started to wait, with a timeout, for voters to apply `index`.
  public Watch started(int slot, long index, Reach reach, long withinNanos) {
    Watch watch = new Watch(slot, index, reach, withinNanos);
    open.add(watch);
    inFlight.started();
    return watch;
  }

  void abandoned(int slot) {
    open.stream().filter(watch -> watch.slot == slot).forEach(_ -> inFlight.ended(0));
    open.removeIf(watch -> watch.slot == slot);
  }

  void checkDeadlines() {
    open.forEach(Watch::requireInTime);
  }

  void requireAllCompleted(int slot) {
    for (Watch watch : open) {
      if (watch.slot == slot) {
        throw simulation.failure(
            "CLOSED_TELLS_ALL", watch + " is still pending after its node closed");
      }
    }
  }
}
