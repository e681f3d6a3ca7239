package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;

/** The rare events of leaders that hand over. */
public enum LeadershipTransferCoverage implements Mark {
  /** A transfer was done. */
  TRANSFER_DONE(FaultArea.OPERATOR),
  /** One was refused for whom it named. */
  TRANSFER_OF_A_BAD_TARGET(FaultArea.OPERATOR),
  /** One was refused because another one ran. */
  TRANSFER_WHILE_ONE_RUNS(FaultArea.OPERATOR),
  /** One was given up before the successor was told. */
  TRANSFER_GIVEN_UP(FaultArea.OPERATOR),
  /** The successor was told, and no new leader was heard in time. */
  TRANSFER_UNKNOWN(FaultArea.OPERATOR),
  /** A successor was told a second time. */
  TIMEOUT_NOW_AGAIN(FaultArea.OPERATOR),
  /** A successor heard it when a later term had a leader. */
  TIMEOUT_NOW_LATE(FaultArea.OPERATOR),
  /** A successor was told behind the release of promises. */
  PROMISES_RELEASED(FaultArea.OPERATOR),
  /** A leader that was closed told a successor. */
  HANDED_OVER_AT_CLOSE(FaultArea.OPERATOR),
  /** One whose disk stalls or is full did. */
  HANDED_OVER_FOR_ITS_DISK(FaultArea.DISK),
  /** A leader told a successor of a higher priority, and nobody had asked. */
  YIELDED_BY_PRIORITY(FaultArea.OPERATOR),
  /** That has interrupted a calm. */
  YIELDED_IN_CALM(FaultArea.OPERATOR, FaultArea.CALM);

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<FaultArea> needs;

  LeadershipTransferCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
