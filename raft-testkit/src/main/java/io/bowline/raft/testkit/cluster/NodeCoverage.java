package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;

/** The rare events of nodes and their machines. */
public enum NodeCoverage implements Mark {
  /** The leader's process was killed. */
  LEADER_CRASHED(FaultArea.NODE),
  /** The leader's machine lost its power. */
  LEADER_LOST_POWER(FaultArea.NODE),
  /** The leader was paused. */
  LEADER_PAUSED(FaultArea.NODE),
  /** A paused leader woke when another led. */
  LEADER_PAUSED_PAST_ITS_TERM(FaultArea.NODE),
  /** The leader was closed in order. */
  LEADER_CLOSED(FaultArea.OPERATOR),
  /** An operator was refused who wanted to add another directory under a member's id. */
  STRANGER_REFUSED(FaultArea.DISK, FaultArea.CALM),
  /** A leader's clock stood while its process ran on. */
  LEADER_CLOCK_STOOD(FaultArea.NODE),
  /** A candidate was killed. */
  CANDIDATE_CRASHED(FaultArea.NODE),
  /** So many were down that nobody could lead. */
  QUORUM_DOWN(FaultArea.NODE),
  /** All were down. */
  ALL_DOWN(FaultArea.NODE),
  /** A node was back within 100 ms. */
  STARTED_WITHIN_100_MS(FaultArea.NODE),
  /** A node's first start came behind the others'. */
  STARTED_LATE(FaultArea.DISK),
  /** A process died within a call to its disk. */
  DIED_IN_CALL(FaultArea.NODE),
  /** A process died in its recovery. */
  DIED_IN_RECOVERY(FaultArea.NODE),
  /** And again in the next one. */
  DIED_IN_SECOND_RECOVERY(FaultArea.NODE),
  /** A node halted because of its disk. */
  NODE_HALTED(FaultArea.DISK),
  /** A start was refused by the disk. */
  START_FAILED(FaultArea.DISK),
  /** The leader's disk stalled for an election timeout. */
  LEADER_STALLED(FaultArea.DISK),
  /** It led no longer afterwards. */
  LEADER_STEPPED_DOWN_STALLED(FaultArea.DISK),
  /** A follower's disk stalled for an election timeout. */
  FOLLOWER_STALLED(FaultArea.DISK),
  /** Client and leader died within a second. */
  CLIENT_AND_LEADER_CRASHED(FaultArea.CLIENT, FaultArea.NODE),
  /** A run ended with everything healed. */
  HEALED_FULLY(),
  /** A run ended with a core healed and the rest broken for good. */
  HEALED_A_CORE(FaultArea.NODE, FaultArea.NETWORK),
  /** At the end a node was left to talk, with a disk that stays full. */
  LEFT_WITH_FULL_DISK(FaultArea.NODE, FaultArea.NETWORK),
  /** Or with one that never completes a force again. */
  LEFT_WITH_STALLED_DISK(FaultArea.NODE, FaultArea.NETWORK),
  /** A damaged or foreign disk refused to start. */
  DAMAGE_REFUSED(FaultArea.DISK),
  /** A session expired, was closed or had to make room. */
  SESSION_ENDED(FaultArea.CLIENT),
  /** A node halted because its state machine threw. */
  HALTED_BY_FOREIGN_CODE(FaultArea.FOREIGN),
  /** Between faults nothing was wrong for a while, and all nodes had settled. */
  CALM(FaultArea.CALM),
  /** A node that was closed, or had halted, was seen to be still. */
  CLOSED_AND_STILL(),
  /** A node dropped entries because of those that wait for it already. */
  LIMIT_MAILBOX_BYTES(FaultArea.NODE, FaultArea.DISK);

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<FaultArea> needs;

  NodeCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
