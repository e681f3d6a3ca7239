package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Process and machine events that simulations must produce. The simulator counts each one to show
/// that it was tested.
public enum NodeCoverage implements Mark {
  /// A fault killed a node's process or cut its power, before the cluster was healed.
  NODE_CRASHED(FaultArea.NODE),
  /// The leader's process was killed.
  LEADER_CRASHED(FaultArea.NODE),
  /// The leader's machine lost its power.
  LEADER_LOST_POWER(FaultArea.NODE),
  /// The leader was paused.
  LEADER_PAUSED(FaultArea.NODE),
  /// A paused leader resumed after a new leader was elected.
  LEADER_PAUSED_PAST_ITS_TERM(FaultArea.NODE),
  /// The leader shut down gracefully.
  LEADER_CLOSED(FaultArea.OPERATOR),
  /// Adding a node with a member's ID but a different data directory was refused.
  STRANGER_REFUSED(FaultArea.DISK, FaultArea.CALM),
  /// The leader's clock stopped while its process kept running.
  LEADER_CLOCK_STOOD(FaultArea.NODE),
  /// A candidate was killed.
  CANDIDATE_CRASHED(FaultArea.NODE),
  /// Too few nodes were running to form a quorum.
  QUORUM_DOWN(FaultArea.NODE),
  /// All nodes were down at once.
  ALL_DOWN(FaultArea.NODE),
  /// A node restarted within 100 ms.
  STARTED_WITHIN_100_MS(FaultArea.NODE),
  /// A node's first start was delayed.
  STARTED_LATE(FaultArea.DISK),
  /// A process crashed during a disk operation.
  DIED_IN_CALL(FaultArea.NODE),
  /// A process crashed during recovery.
  DIED_IN_RECOVERY(FaultArea.NODE),
  /// A node crashed during two consecutive recoveries.
  DIED_IN_SECOND_RECOVERY(FaultArea.NODE),
  /// A node stopped itself because of a fatal error.
  NODE_HALTED(FaultArea.DISK),
  /// A node failed to start because of a disk error.
  START_FAILED(FaultArea.DISK),
  /// The leader's disk stalled for an election timeout.
  LEADER_STALLED(FaultArea.DISK),
  /// A leader lost leadership while its disk was stalled.
  LEADER_STEPPED_DOWN_STALLED(FaultArea.DISK),
  /// A follower's disk stalled for an election timeout.
  FOLLOWER_STALLED(FaultArea.DISK),
  /// A client and the leader crashed within one second of each other.
  CLIENT_AND_LEADER_CRASHED(FaultArea.CLIENT, FaultArea.NODE),
  /// A run ended with the faults on all nodes repaired.
  HEALED_FULLY(),
  /// A run ended with the faults repaired on only a quorum of nodes, while the others stayed
  /// broken.
  HEALED_A_CORE(FaultArea.NODE, FaultArea.NETWORK),
  /// A run ended with a reachable node whose disk stayed full.
  LEFT_WITH_FULL_DISK(FaultArea.NODE, FaultArea.NETWORK),
  /// A run ended with a reachable node whose fsyncs never completed.
  LEFT_WITH_STALLED_DISK(FaultArea.NODE, FaultArea.NETWORK),
  /// A node refused to start from a corrupt disk or another node's disk.
  DAMAGE_REFUSED(FaultArea.DISK),
  /// A session expired, was closed or was evicted.
  SESSION_ENDED(FaultArea.CLIENT),
  /// A node halted because its state machine threw.
  HALTED_BY_FOREIGN_CODE(FaultArea.FOREIGN),
  /// In a fault-free phase, all nodes agreed on a leader and caught up.
  CALM(FaultArea.CALM),
  /// A closed or halted node was verified to have no tasks, timers or open files.
  CLOSED_AND_STILL(),
  /// A node dropped incoming entries because its queue of unprocessed messages had reached its byte
  /// limit.
  LIMIT_MAILBOX_BYTES(FaultArea.NODE, FaultArea.DISK);

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
  private final List<FaultArea> needs;

  NodeCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
