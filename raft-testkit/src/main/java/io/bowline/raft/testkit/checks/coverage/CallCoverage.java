package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;

/** The rare ends of clients' calls. */
public enum CallCoverage implements Mark {
  /** A command was acknowledged. */
  CALL_COMMITTED(),
  /** A command was refused for good. */
  CALL_REFUSED(FaultArea.NETWORK, FaultArea.NODE),
  /** A command's fate is unknown. */
  CALL_UNKNOWN(FaultArea.NETWORK, FaultArea.NODE),
  /** A command of unknown fate took effect. */
  CALL_UNKNOWN_COMMITTED(FaultArea.NETWORK, FaultArea.NODE),
  /** A dead client's command took effect. */
  CALL_ABANDONED_COMMITTED(FaultArea.CLIENT),
  /** A call was asked under one leader and answered under another. */
  CALL_ACROSS_LEADERS(FaultArea.NETWORK, FaultArea.NODE),
  /** A call was answered behind a power cut of all. */
  CALL_ACROSS_POWER_CUT_OF_ALL(FaultArea.NODE),
  /** A call took over five seconds and was committed. */
  CALL_OVER_FIVE_SECONDS(FaultArea.NETWORK, FaultArea.NODE),
  /** A query was answered. */
  QUERY_ANSWERED(),
  /** A query was refused. */
  QUERY_REFUSED(FaultArea.NETWORK, FaultArea.NODE),
  /** A query was asked under one leader and answered under another. */
  QUERY_ACROSS_LEADERS(FaultArea.NETWORK, FaultArea.NODE),
  /** A client died while it waited for an answer. */
  CLIENT_CRASHED_WAITING(FaultArea.CLIENT);

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<FaultArea> needs;

  CallCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
