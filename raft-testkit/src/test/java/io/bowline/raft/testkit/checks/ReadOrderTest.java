package io.bowline.raft.testkit.checks;

import static io.bowline.raft.testkit.checks.GhostGroup.assertSeen;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.service.Ledger;
import io.bowline.raft.testkit.service.LedgerAnswer;
import io.bowline.raft.testkit.service.LedgerOp;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests that each read mode accepts the oldest reply that it allows and rejects older ones. */
class ReadOrderTest {
  private static final FoundingId HERE = new FoundingId(1, 2);
  private static final LedgerOp ASK = new LedgerOp(0, 0, 0, 0);

  private final Simulation simulation = new Simulation(1);
  private final CheckedCallHistory<LedgerOp, LedgerAnswer> history =
      new ServiceRunContext<>(simulation, new Ledger(), Names.GROUP).history();

  /** Index 5 was acknowledged a second ago. */
  ReadOrderTest() {
    simulation.run(Duration.ofSeconds(5));
    read(ReadMode.linearizable(), 5);
    simulation.run(Duration.ofSeconds(1));
  }

  private void read(ReadMode mode, long index) {
    ends(mode, new Outcome.Committed<>(HERE, index, LedgerAnswer.EMPTY));
  }

  private void ends(ReadMode mode, Outcome<LedgerAnswer> outcome) {
    history.returned(
        history.invoked(0, new Request<>(ASK, true), history.calls().size() + 1L, mode),
        outcome,
        null);
  }

  @Test
  void freshModesHaveAllThatWasAcknowledged() {
    assertSeen("LINEARIZABLE", () -> read(ReadMode.lease(), 4));
    assertSeen("LINEARIZABLE", () -> read(ReadMode.anyMember(), 4));
  }

  @Test
  void aClockThatHasStoodExcusesOnlyALeaseThatItMayHaveServed() {
    history.still().clockStandsUntil(1, simulation.now());
    assertThatCode(() -> read(ReadMode.lease(), 4)).doesNotThrowAnyException();
    assertSeen("LINEARIZABLE", () -> read(ReadMode.linearizable(), 4));

    history.still().nodes(2);
    assertSeen("LINEARIZABLE", () -> read(ReadMode.lease(), 4));
  }

  @Test
  void anIndexIsReachedInItsFounding() {
    assertThatCode(() -> read(new ReadMode.AtLeast(HERE, 3), 3)).doesNotThrowAnyException();
    assertSeen("READ_AT_LEAST", () -> read(new ReadMode.AtLeast(HERE, 3), 2));
    assertSeen("READ_AT_LEAST", () -> read(new ReadMode.AtLeast(new FoundingId(3, 4), 3), 3));
  }

  @Test
  void anAgeHasWhatIsOlder() {
    assertThatCode(() -> read(ReadMode.atMostOld(Duration.ofSeconds(1)), 4))
        .doesNotThrowAnyException();
    assertSeen("READ_AGE", () -> read(ReadMode.atMostOld(Duration.ofMillis(900)), 4));
  }

  @Test
  void allAnswersAreOfOneFounding() {
    assertSeen(
        "ONE_FOUNDING",
        () ->
            ends(
                ReadMode.linearizable(),
                new Outcome.Committed<>(new FoundingId(3, 4), 5, LedgerAnswer.EMPTY)));
  }

  @Test
  void notYetIsNotSaidOfWhatIsThere() {
    ReadMode mode = new ReadMode.AtLeast(HERE, 7);
    assertThatCode(() -> ends(mode, new Outcome.NotCommitted<>(new Refusal.NotYet(7, 6), null)))
        .doesNotThrowAnyException();
    assertSeen(
        "REFUSAL_IS_TRUE",
        () -> ends(mode, new Outcome.NotCommitted<>(new Refusal.NotYet(7, 7), null)));
  }
}
