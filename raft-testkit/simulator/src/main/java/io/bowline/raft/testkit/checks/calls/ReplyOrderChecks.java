package io.bowline.raft.testkit.checks.calls;

import static io.bowline.raft.testkit.values.ValueText.printable;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.coverage.ReadCoverage;
import io.bowline.raft.testkit.checks.model.PauseTracker;
import io.bowline.raft.testkit.checks.model.ReferenceLog;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Checks linearizability using the log index in each reply. A command's index must exceed every
/// index acknowledged before the command started. A query must return the state at its index, and
/// that index must be as recent as its read mode requires.
final class ReplyOrderChecks<C, R> {
  /// Stands for the bootstrap ID until a reply has named it.
  private static final FoundingId UNKNOWN_ID = new FoundingId(-1, -1);

  /// Upper bound on a lease, which is always shorter than the leader's election timeout.
  static final long MAX_LEASE_NANOS = 2_000_000_000L;

  private final Simulation simulation;
  private final ReferenceLog<C, R> referenceLog;
  private final PauseTracker pauses;

  /// The highest acknowledged index, keyed by the time at which it was reached.
  private final TreeMap<Long, Long> acknowledged = new TreeMap<>();

  private ReadMode.@Nullable AtLeast newest;

  ReplyOrderChecks(Simulation simulation, ReferenceLog<C, R> referenceLog, PauseTracker pauses) {
    this.simulation = simulation;
    this.referenceLog = referenceLog;
    this.pauses = pauses;
  }

  /// Returns a read mode that requires at least the highest index acknowledged to any client so
  /// far, or null before the first reply.
  ReadMode.@Nullable AtLeast newest() {
    return newest;
  }

  long acknowledged() {
    return newest == null ? 0 : newest.index();
  }

  /// Whether a healthy group can serve a read in this mode without further writes.
  boolean canBeServed(ReadMode mode) {
    return !(mode instanceof ReadMode.AtLeast least)
        || (hasSameBootstrapId(least) && least.index() <= acknowledged());
  }

  private boolean hasSameBootstrapId(ReadMode.AtLeast least) {
    return newest != null && newest.founding().equals(least.founding());
  }

  /// Returns the group's bootstrap ID, for an outcome that does not name it.
  FoundingId bootstrapId() {
    return newest == null ? UNKNOWN_ID : newest.founding();
  }

  void checkReply(RecordedCall<C> call, Outcome.Committed<R> done) {
    if (newest != null && !newest.founding().equals(done.founding())) {
      throw simulation.failure(
          "ONE_FOUNDING",
          call
              + " returned "
              + done
              + ", but earlier replies had bootstrap ID "
              + newest.founding());
    }
    if (call.isQuery()) {
      requireQuery(call, done);
    } else {
      requireCommand(call, done);
    }
    if (done.index() > acknowledged() && !done.founding().equals(UNKNOWN_ID)) {
      newest = new ReadMode.AtLeast(done.founding(), done.index());
      acknowledged.put(simulation.now(), done.index());
    }
  }

  /// Checks that a refusal is consistent with the call's read mode.
  void checkRefusal(RecordedCall<C> call, Refusal refusal) {
    ReadMode.AtLeast least = call.mode() instanceof ReadMode.AtLeast asked ? asked : null;
    boolean isFalse = false;
    if (refusal instanceof Refusal.NotYet notYet) {
      simulation.marks().hit(ReadCoverage.READ_NOT_YET);
      isFalse =
          notYet.applied() >= notYet.index() || (least != null && notYet.index() != least.index());
    } else if (refusal instanceof Refusal.OtherFounding other && least != null) {
      simulation.marks().hit(ReadCoverage.READ_OF_OTHER_FOUNDING);
      isFalse = other.here().equals(least.founding());
    }
    simulation.marks().hitIf(refusal instanceof Refusal.Unconfirmed, ReadCoverage.READ_UNCONFIRMED);
    simulation
        .marks()
        .hitIf(ReadModeGenerator.hasNoLeases(refusal), ReadCoverage.LEASE_READ_WITHOUT_LEASES);
    if (isFalse) {
      throw simulation.failure("REFUSAL_IS_TRUE", call + " was wrongly rejected with " + refusal);
    }
  }

  private void requireCommand(RecordedCall<C> call, Outcome.Committed<R> done) {
    referenceLog.acknowledged(call.serial(), done.index(), call.value(), done.reply());
    if (done.index() <= call.acknowledgedBefore()) {
      throw simulation.failure(
          "LINEARIZABLE",
          call
              + " took effect at index "
              + done.index()
              + ", but index "
              + call.acknowledgedBefore()
              + " had been acknowledged before it");
    }
  }

  /// Checks that a query's index is as recent as its read mode requires.
  void requireIndex(RecordedCall<?> query, Outcome.Committed<?> done) {
    boolean isStale = done.index() < query.acknowledgedBefore();
    if (query.mode() instanceof ReadMode.AtLeast least) {
      if (done.index() < least.index() || !least.founding().equals(done.founding())) {
        throw simulation.failure(
            "READ_AT_LEAST", query + " did not reach its minimum index: " + done);
      }
      simulation
          .marks()
          .hitIf(
              least.index() > query.acknowledgedBefore(), ReadCoverage.READ_WAITED_FOR_ITS_INDEX);
    } else if (query.mode() instanceof ReadMode.AtMostOld old) {
      requireMaxAge(query, old.ageNanos(), done.index());
      simulation.marks().hitIf(isStale, ReadCoverage.READ_STALE_WITHIN_ITS_AGE);
    } else if (isStale && isLeaseReadWithStoppedClock(query)) {
      query.mayBeStale = true;
      simulation.marks().hit(ReadCoverage.LEASE_READ_STALE_BY_A_STOOD_CLOCK);
    } else if (isStale) {
      throw simulation.failure(
          "LINEARIZABLE",
          query
              + " read index "
              + done.index()
              + ", but index "
              + query.acknowledgedBefore()
              + " had been acknowledged before it");
    }
  }

  private void requireQuery(RecordedCall<C> query, Outcome.Committed<R> done) {
    requireIndex(query, done);
    if (!referenceLog.mayAnswer(done.index(), query.value(), done.reply())) {
      throw FailureKind.SERVICE.mark(
          simulation.failure(
              "LINEARIZABLE",
              query
                  + " returned "
                  + printable(done)
                  + ", which is not the state at that index: "
                  + referenceLog.describeExpected(done.index(), query.value())));
    }
  }

  private boolean isLeaseReadWithStoppedClock(RecordedCall<?> query) {
    return query.mode() instanceof ReadMode.Lease
        && pauses.clockMayHaveStoppedSince(query.slot(), query.invoked - MAX_LEASE_NANOS);
  }

  /// Checks a read with bounded staleness. The node measures age by its own clock, which may run 5%
  /// slow.
  private void requireMaxAge(RecordedCall<?> query, long ageNanos, long index) {
    long oldest = query.invoked - ageNanos - ageNanos / 16;
    Map.Entry<Long, Long> then = acknowledged.lowerEntry(oldest);
    if (then != null
        && index < then.getValue()
        && !pauses.clockMayHaveStoppedSince(query.slot(), oldest)) {
      throw simulation.failure(
          "READ_AGE",
          query
              + " read index "
              + index
              + ", but index "
              + then.getValue()
              + " was already acknowledged at "
              + then.getKey());
    }
  }
}
