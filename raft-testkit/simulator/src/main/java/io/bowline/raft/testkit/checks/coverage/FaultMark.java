package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Only for the simulator and Bowline's own test harness: faults and combinations of faults that a
/// large batch of simulation runs must produce at least once.
public enum FaultMark implements Mark {
  /// A fault was injected while another was active.
  FAULTS_OVERLAP(),
  /// Four faults were active at once.
  FOUR_FAULTS_OVERLAP(),
  /// A fault was injected while there was no leader.
  FAULT_WITHOUT_LEADER(FaultArea.NODE, FaultArea.NETWORK),
  /// A fault was injected within 100 ms of a node's restart.
  FAULT_IN_RECOVERY_WINDOW(FaultArea.NODE),
  /// The leader's machine was suspended.
  LEADER_SUSPENDED(FaultArea.CLOCK),
  /// A node ran out of disk space and kept running until space was available again.
  ROOM_CAME_BACK(FaultArea.DISK),
  /// A disk was wiped.
  DISK_WIPED(FaultArea.DISK),
  /// A disk was replaced by an older copy of itself.
  DISK_RESTORED(FaultArea.DISK),
  /// A disk was replaced by another node's.
  DISK_CLONED(FaultArea.DISK),
  /// A log block known to be durable was corrupted.
  DISK_ROTTEN(FaultArea.DISK),
  /// One of the two stored copies of the term and vote was corrupted.
  BALLOT_COPY_ROTTEN(FaultArea.DISK),
  /// A write landed at the wrong disk offset while the node was running.
  WRITE_MISDIRECTED(FaultArea.DISK),
  /// A leader crashed after applying a client's command but before replying.
  LEADER_DIED_UNANSWERED(FaultArea.NODE),
  /// Both the leader and the client crashed after a command was applied but before the reply.
  BOTH_DIED_UNANSWERED(FaultArea.NODE),
  /// A state machine blocked for longer than the proposal timeout.
  APPLY_BLOCKED_PAST_DEADLINE(FaultArea.FOREIGN),
  /// A state machine blocked for longer than the longest client timeout.
  APPLY_STOOD_PAST_ALL_DEADLINES(FaultArea.FOREIGN),
  /// In a read-only workload, reads were blocked at the leader past their deadline.
  READS_OUTLAST_THEIR_DEADLINE(FaultArea.NODE),
  /// A callback blocked for longer than an election timeout.
  CALLBACK_BLOCKED(FaultArea.FOREIGN),
  /// A command was committed while some state machine was slow.
  COMMITTED_WHILE_APPLY_IS_SLOW(FaultArea.FOREIGN),
  /// An old copy of a data directory was restored.
  COPY_RETURNED(FaultArea.DISK),
  /// A node returned to its original data directory after running on an empty one.
  DIRECTORY_FLIPPED(FaultArea.DISK),
  /// A data directory was erased before bootstrap completed.
  WIPED_BEFORE_FOUNDING(FaultArea.DISK);

  // The field is immutable, although its type is not, because it comes from List.of.
  @SuppressWarnings("ImmutableEnumChecker")
  private final List<FaultArea> needs;

  FaultMark(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
