package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Outcomes of client calls that simulations must produce. The simulator counts each one to show
/// that it was tested.
public enum CallCoverage implements Mark {
  /// A command was acknowledged.
  CALL_COMMITTED(),
  /// A command was definitely rejected.
  CALL_REFUSED(FaultArea.NETWORK, FaultArea.NODE),
  /// A command ended with an unknown outcome.
  CALL_UNKNOWN(FaultArea.NETWORK, FaultArea.NODE),
  /// A command with an unknown outcome took effect.
  CALL_UNKNOWN_COMMITTED(FaultArea.NETWORK, FaultArea.NODE),
  /// A crashed client's command took effect.
  CALL_ABANDONED_COMMITTED(FaultArea.CLIENT),
  /// A command succeeded across a leader change.
  CALL_ACROSS_LEADERS(FaultArea.NETWORK, FaultArea.NODE),
  /// A call succeeded across a power cut of all nodes.
  CALL_ACROSS_POWER_CUT_OF_ALL(FaultArea.NODE),
  /// A call took over five seconds and was committed.
  CALL_OVER_FIVE_SECONDS(FaultArea.NETWORK, FaultArea.NODE),
  /// A query was answered.
  QUERY_ANSWERED(),
  /// A query was refused.
  QUERY_REFUSED(FaultArea.NETWORK, FaultArea.NODE),
  /// A query succeeded across a leader change.
  QUERY_ACROSS_LEADERS(FaultArea.NETWORK, FaultArea.NODE),
  /// A client died while it waited for an answer.
  CLIENT_CRASHED_WAITING(FaultArea.CLIENT);

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<FaultArea> needs;

  CallCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
