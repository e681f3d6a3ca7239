package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.coverage.ReadCoverage;
import io.bowline.raft.testkit.checks.model.PauseTracker;
import io.bowline.raft.testkit.checks.model.ReferenceLog;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks each answer by the index that it names: commands stand at their own, behind all that was
 * acknowledged, to anybody, before they were asked; a query is the state at its index, and that is
 * as new as its mode says.
 */
final class ReplyOrderChecks<C, R> {
  /** No lease lasts longer: it is shorter than its leader's election timeout. */
  static final long LONGEST_LEASE_NANOS = 2_000_000_000L;

  private final Simulation simulation;
  private final ReferenceLog<C, R> ghost;
  private final PauseTracker still;

  /** The highest index that was acknowledged, from each time on. */
  private final TreeMap<Long, Long> acknowledged = new TreeMap<>();

  private ReadMode.@Nullable AtLeast newest;

  ReplyOrderChecks(Simulation simulation, ReferenceLog<C, R> ghost, PauseTracker still) {
    this.simulation = simulation;
    this.ghost = ghost;
    this.still = still;
  }

  /** The highest index that was acknowledged, with its founding; null before the first answer. */
  ReadMode.@Nullable AtLeast newest() {
    return newest;
  }

  long acknowledged() {
    return newest == null ? 0 : newest.index();
  }

  /** Whether a group with which nothing is wrong has what that mode waits for. */
  boolean canBeServed(ReadMode mode) {
    return !(mode instanceof ReadMode.AtLeast least)
        || (isHere(least) && least.index() <= acknowledged());
  }

  private boolean isHere(ReadMode.AtLeast least) {
    return newest != null && newest.founding().equals(least.founding());
  }

  void require(RecordedCall<C> call, Outcome.Committed<R> done) {
    if (newest != null && !newest.founding().equals(done.founding())) {
      throw simulation.failure(
          "ONE_FOUNDING", call + " is answered " + done + ", others by " + newest.founding());
    }
    if (call.isQuery()) {
      requireQuery(call, done);
    } else {
      requireCommand(call, done);
    }
    if (done.index() > acknowledged()) {
      newest = new ReadMode.AtLeast(done.founding(), done.index());
      acknowledged.put(simulation.now(), done.index());
    }
  }

  /** What a refusal says of a mode is so. */
  void refused(RecordedCall<C> call, Refusal refusal) {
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
      throw simulation.failure("REFUSAL_IS_TRUE", call + " is refused with " + refusal);
    }
  }

  private void requireCommand(RecordedCall<C> call, Outcome.Committed<R> done) {
    ghost.acknowledged(call.serial(), done.index(), call.value(), done.reply());
    if (done.index() <= call.acknowledgedBefore()) {
      throw simulation.failure(
          "LINEARIZABLE",
          call
              + " took effect at "
              + done.index()
              + ", "
              + call.acknowledgedBefore()
              + " had been acknowledged before it");
    }
  }

  private void requireQuery(RecordedCall<C> query, Outcome.Committed<R> done) {
    boolean isStale = done.index() < query.acknowledgedBefore();
    if (query.mode() instanceof ReadMode.AtLeast least) {
      if (done.index() < least.index() || !least.founding().equals(done.founding())) {
        throw simulation.failure("READ_AT_LEAST", query + " was answered " + done);
      }
      simulation
          .marks()
          .hitIf(
              least.index() > query.acknowledgedBefore(), ReadCoverage.READ_WAITED_FOR_ITS_INDEX);
    } else if (query.mode() instanceof ReadMode.AtMostOld old) {
      requireYoung(query, old.ageNanos(), done.index());
      simulation.marks().hitIf(isStale, ReadCoverage.READ_STALE_WITHIN_ITS_AGE);
    } else if (isStale && isOutsideTheBound(query)) {
      query.mayBeStale = true;
      simulation.marks().hit(ReadCoverage.LEASE_READ_STALE_BY_A_STOOD_CLOCK);
    } else if (isStale) {
      throw simulation.failure(
          "LINEARIZABLE",
          query
              + " was answered as of "
              + done.index()
              + ", "
              + query.acknowledgedBefore()
              + " had been acknowledged before it");
    }
    if (!ghost.mayAnswer(done.index(), query.value(), done.reply())) {
      throw simulation.failure(
          "LINEARIZABLE",
          query
              + " was answered "
              + done
              + ", which is not the state there: "
              + ghost.whyNot(done.index(), query.value()));
    }
  }

  private boolean isOutsideTheBound(RecordedCall<C> query) {
    return query.mode() instanceof ReadMode.Lease
        && still.mayHaveStoodSince(query.slot(), query.invoked - LONGEST_LEASE_NANOS);
  }

  /** The age is counted by a node's clock, which may be 5 % slow. */
  private void requireYoung(RecordedCall<C> query, long ageNanos, long index) {
    long oldest = query.invoked - ageNanos - ageNanos / 16;
    Map.Entry<Long, Long> then = acknowledged.lowerEntry(oldest);
    if (then != null && index < then.getValue() && !still.mayHaveStoodSince(query.slot(), oldest)) {
      throw simulation.failure(
          "READ_AGE",
          query
              + " was answered as of "
              + index
              + ", "
              + then.getValue()
              + " was acknowledged at "
              + then.getKey());
    }
  }
}
