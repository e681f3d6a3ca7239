package io.bowline.raft.testkit.checks.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.workload.Ledger;
import io.bowline.raft.testkit.workload.LedgerAnswer;
import io.bowline.raft.testkit.workload.LedgerOp;
import org.junit.jupiter.api.Test;

/// Reports deliberately wrong commands, replies and states to [ReferenceLog] and expects each one
/// to be detected.
class ReferenceLogTest {
  private static final LedgerOp FIRST = new LedgerOp(1, 0, 5, 0);
  private static final LedgerOp SECOND = new LedgerOp(2, 0, 6, 0);
  private static final LedgerAnswer AFTER_FIRST = LedgerAnswer.EMPTY.after(FIRST);
  private static final LedgerAnswer AFTER_SECOND = AFTER_FIRST.after(SECOND);

  private final ReferenceLog<LedgerOp, LedgerAnswer> referenceLog =
      new ReferenceLog<>(new Simulation(1), new Ledger());

  private void apply(int slot, long index, long time, LedgerOp op, LedgerAnswer reply) {
    long state = reply.sum();
    referenceLog.applied(
        slot, new ReferenceLog.Applied(index, time, op.serial(), op.amount(), state), op, reply);
  }

  @Test
  void acceptsReplicasThatApplySameCommands() {
    apply(0, 3, 100, FIRST, AFTER_FIRST);
    apply(0, 4, 101, SECOND, AFTER_SECOND);
    apply(1, 3, 100, FIRST, AFTER_FIRST);
    apply(1, 4, 101, SECOND, AFTER_SECOND);

    referenceLog.acknowledged(2, 4, SECOND, AFTER_SECOND);

    assertThat(referenceLog.mayAnswer(3, FIRST, AFTER_FIRST)).isTrue();
    assertThat(referenceLog.mayAnswer(3, FIRST, AFTER_SECOND)).isFalse();
    assertThat(referenceLog.mayAnswer(9, FIRST, AFTER_SECOND)).isTrue();
    assertThat(referenceLog.mayAnswer(2, FIRST, LedgerAnswer.EMPTY)).isTrue();
    assertThat(referenceLog.appliedCount()).isEqualTo(2);
  }

  @Test
  void detectsDifferentCommandAtSameIndex() {
    apply(0, 3, 100, FIRST, AFTER_FIRST);

    assertThatThrownBy(() -> apply(1, 3, 100, SECOND, AFTER_FIRST))
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContaining("STATE_MACHINE_SAFETY")
        .hasMessageContaining("n2 applied another command at 3");
  }

  @Test
  void detectsDifferentTimeAtSameIndex() {
    apply(0, 3, 100, FIRST, AFTER_FIRST);

    assertThatThrownBy(() -> apply(1, 3, 101, FIRST, AFTER_FIRST))
        .hasMessageContaining("STATE_MACHINE_SAFETY");
  }

  @Test
  void detectsDecreasingReplicatedTime() {
    apply(0, 3, 100, FIRST, AFTER_FIRST);

    assertThatThrownBy(() -> apply(0, 4, 99, SECOND, AFTER_SECOND))
        .hasMessageContaining("REPLICATED_TIME");
  }

  @Test
  void detectsDifferentStateAtSameIndex() {
    apply(0, 3, 100, FIRST, AFTER_FIRST);
    apply(0, 4, 101, SECOND, AFTER_SECOND);

    assertThatThrownBy(() -> apply(1, 4, 101, SECOND, LedgerAnswer.EMPTY.after(SECOND)))
        .hasMessageContaining("STATE_MACHINE_EQUALITY")
        .hasMessageContaining("another state");
  }

  @Test
  void detectsDifferentReplyAtSameIndex() {
    apply(0, 3, 100, FIRST, AFTER_FIRST);

    assertThatThrownBy(() -> apply(1, 3, 100, FIRST, new LedgerAnswer(AFTER_FIRST.sum(), 77)))
        .hasMessageContaining("STATE_MACHINE_EQUALITY")
        .hasMessageContaining("n2 replied");
  }

  @Test
  void detectsReplyThatViolatesModel() {
    assertThatThrownBy(() -> apply(0, 3, 100, FIRST, AFTER_SECOND)).hasMessageContaining("MODEL");
  }

  @Test
  void detectsCommandAppliedTwice() {
    apply(0, 3, 100, FIRST, AFTER_FIRST);

    assertThatThrownBy(() -> apply(0, 4, 101, FIRST, AFTER_FIRST.after(FIRST)))
        .hasMessageContaining("EXACTLY_ONCE");
  }

  @Test
  void detectsAcknowledgementOfUnappliedCommand() {
    assertThatThrownBy(() -> referenceLog.acknowledged(1, 3, FIRST, AFTER_FIRST))
        .hasMessageContaining("ACKNOWLEDGED_IS_COMMITTED");
  }

  @Test
  void detectsAcknowledgementWithWrongReply() {
    apply(0, 3, 100, FIRST, AFTER_FIRST);

    assertThatThrownBy(() -> referenceLog.acknowledged(1, 3, FIRST, AFTER_SECOND))
        .hasMessageContaining("was answered");
  }

  @Test
  void detectsCommandAppliedBeforeOrAfterRefusal() {
    referenceLog.refused(1);
    assertThatThrownBy(() -> apply(0, 3, 100, FIRST, AFTER_FIRST))
        .hasMessageContaining("DEFINITE_REFUSAL");

    apply(0, 4, 101, SECOND, LedgerAnswer.EMPTY.after(SECOND));
    assertThatThrownBy(() -> referenceLog.refused(2)).hasMessageContaining("DEFINITE_REFUSAL");
  }
}
