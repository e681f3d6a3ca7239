package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Leadership transfer events that simulations must produce. The simulator counts each one to show
/// that it was tested.
public enum LeadershipTransferCoverage implements Mark {
  /// A leadership transfer succeeded.
  TRANSFER_DONE(FaultArea.OPERATOR),
  /// A transfer was rejected because its target was invalid.
  TRANSFER_OF_A_BAD_TARGET(FaultArea.OPERATOR),
  /// A transfer was rejected because another was in progress.
  TRANSFER_WHILE_ONE_RUNS(FaultArea.OPERATOR),
  /// A transfer was aborted before TimeoutNow was sent.
  TRANSFER_GIVEN_UP(FaultArea.OPERATOR),
  /// TimeoutNow was sent, but no new leader appeared before the timeout.
  TRANSFER_UNKNOWN(FaultArea.OPERATOR),
  /// TimeoutNow was resent to the same target.
  TIMEOUT_NOW_AGAIN(FaultArea.OPERATOR),
  /// TimeoutNow arrived after a later term had a leader.
  TIMEOUT_NOW_LATE(FaultArea.OPERATOR),
  /// A leader sent TimeoutNow after releasing voters from their lease promises not to vote for
  /// another node.
  PROMISES_RELEASED(FaultArea.OPERATOR),
  /// A leader transferred leadership while closing.
  HANDED_OVER_AT_CLOSE(FaultArea.OPERATOR),
  /// A leader transferred leadership because its disk was stalled or full.
  HANDED_OVER_FOR_ITS_DISK(FaultArea.DISK),
  /// A leader transferred leadership on its own to a voter with higher priority.
  YIELDED_BY_PRIORITY(FaultArea.OPERATOR),
  /// A leader transferred leadership to a voter with higher priority while no faults were being
  /// injected.
  YIELDED_IN_CALM(FaultArea.OPERATOR, FaultArea.CALM);

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<FaultArea> needs;

  LeadershipTransferCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
