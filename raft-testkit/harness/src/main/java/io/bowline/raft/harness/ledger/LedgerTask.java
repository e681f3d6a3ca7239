package io.bowline.raft.harness.ledger;

import io.bowline.raft.LeaderTask;
import io.bowline.raft.Leadership;
import io.bowline.raft.testkit.workload.Ledger;
import io.bowline.raft.testkit.workload.LedgerAnswer;
import io.bowline.raft.testkit.workload.LedgerOp;
import org.jspecify.annotations.Nullable;

/// The leader task of one [Ledger] process. It proposes a few commands in a row, and ignores the
/// end of its leadership: each run also proposes with the previous run's leadership.
final class LedgerTask implements LeaderTask<LedgerOp, LedgerAnswer> {
  private static final int COMMANDS_PER_RUN = 3;
  private static final LedgerOp COMMAND = new LedgerOp(0, Ledger.LEADER_ACCOUNT, 1, 0);

  private @Nullable Leadership<LedgerOp, LedgerAnswer> previous;

  @Override
  public AutoCloseable start(Leadership<LedgerOp, LedgerAnswer> leadership) {
    if (previous != null) {
      propose(previous, 1);
    }
    previous = leadership;
    propose(leadership, COMMANDS_PER_RUN);
    return () -> propose(leadership, 1);
  }

  private static void propose(Leadership<LedgerOp, LedgerAnswer> leadership, int count) {
    if (count > 0) {
      var _ = leadership.propose(COMMAND).thenRun(() -> propose(leadership, count - 1));
    }
  }
}
