package io.bowline.raft.testkit.checks.calls;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.workload.Ledger;
import io.bowline.raft.testkit.workload.LedgerAnswer;
import io.bowline.raft.testkit.workload.LedgerOp;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Tests the simulator's check for stale reads. For each read mode, it must accept the oldest state
/// that the mode allows and reject anything older.
class ReadFreshnessChecksTest {
  private static final FoundingId BOOTSTRAP_ID = new FoundingId(1, 2);
  private static final LedgerOp QUERY = new LedgerOp(0, 0, 0, 0);

  private final Simulation simulation = new Simulation(1);
  private final CheckedCallHistory<LedgerOp, LedgerAnswer> history =
      new ServiceRunContext<>(simulation, new Ledger(), Names.GROUP).history();

  /// Sets up a history in which index 5 was acknowledged one second ago.
  ReadFreshnessChecksTest() {
    simulation.run(Duration.ofSeconds(5));
    read(ReadMode.linearizable(), 5);
    simulation.run(Duration.ofSeconds(1));
  }

  private void read(ReadMode mode, long index) {
    completeRead(mode, new Outcome.Committed<>(BOOTSTRAP_ID, index, LedgerAnswer.EMPTY));
  }

  private void completeRead(ReadMode mode, Outcome<LedgerAnswer> outcome) {
    history.returned(
        history.invoked(0, new Request<>(QUERY, true), history.calls().size() + 1L, mode),
        outcome,
        null);
  }

  @Test
  void detectsStaleLeaseAndFollowerReads() {
    assertViolation("LINEARIZABLE", () -> read(ReadMode.lease(), 4));
    assertViolation("LINEARIZABLE", () -> read(ReadMode.anyMember(), 4));
  }

  @Test
  void allowsAStaleReadOnlyIfItIsALeaseReadOnANodeWhoseClockStopped() {
    history.pauses().clockStoppedUntil(1, simulation.now());
    assertThatCode(() -> read(ReadMode.lease(), 4)).doesNotThrowAnyException();
    assertViolation("LINEARIZABLE", () -> read(ReadMode.linearizable(), 4));

    history.pauses().nodes(2);
    assertViolation("LINEARIZABLE", () -> read(ReadMode.lease(), 4));
  }

  @Test
  void detectsReadBelowItsMinimumIndexOrFromADifferentBootstrapOfTheGroup() {
    assertThatCode(() -> read(new ReadMode.AtLeast(BOOTSTRAP_ID, 3), 3)).doesNotThrowAnyException();
    assertViolation("READ_AT_LEAST", () -> read(new ReadMode.AtLeast(BOOTSTRAP_ID, 3), 2));
    assertViolation("READ_AT_LEAST", () -> read(new ReadMode.AtLeast(new FoundingId(3, 4), 3), 3));
  }

  @Test
  void detectsReadOlderThanMaxAge() {
    assertThatCode(() -> read(ReadMode.atMostOld(Duration.ofSeconds(1)), 4))
        .doesNotThrowAnyException();
    assertViolation("READ_AGE", () -> read(ReadMode.atMostOld(Duration.ofMillis(900)), 4));
  }

  @Test
  void detectsReplyFromADifferentBootstrapOfTheGroup() {
    assertViolation(
        "ONE_FOUNDING",
        () ->
            completeRead(
                ReadMode.linearizable(),
                new Outcome.Committed<>(new FoundingId(3, 4), 5, LedgerAnswer.EMPTY)));
  }

  @Test
  void detectsReadRefusedAsTooEarlyAlthoughItsIndexIsApplied() {
    ReadMode mode = new ReadMode.AtLeast(BOOTSTRAP_ID, 7);
    assertThatCode(
            () -> completeRead(mode, new Outcome.NotCommitted<>(new Refusal.NotYet(7, 6), null)))
        .doesNotThrowAnyException();
    assertViolation(
        "REFUSAL_IS_TRUE",
        () -> completeRead(mode, new Outcome.NotCommitted<>(new Refusal.NotYet(7, 7), null)));
  }
}
