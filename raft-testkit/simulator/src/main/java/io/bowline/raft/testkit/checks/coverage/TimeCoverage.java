package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Events of replicated time, timers and leader tasks that simulations must produce.
public enum TimeCoverage implements Mark {
  /// A new leader had idle time to add to its last entry's timestamp.
  IDLE_TIME_KEPT(FaultArea.NETWORK, FaultArea.NODE),
  /// A tick was applied.
  TICK_APPLIED(),
  /// A timer fired on a node whose database had lost unsynced transactions.
  TICK_AFTER_LOST_TRANSACTIONS(FaultArea.NODE),
  /// A leader task's command was applied.
  TASK_COMMAND_APPLIED(),
  /// A leader task proposed with the leadership of an earlier term, while its node led again.
  TASK_PROPOSED_IN_LATER_TERM(FaultArea.NETWORK, FaultArea.NODE);

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<FaultArea> needs;

  TimeCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
