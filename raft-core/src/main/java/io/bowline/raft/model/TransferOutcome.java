package io.bowline.raft.model;

import org.jspecify.annotations.Nullable;

/** The end of a transfer of the leadership (thesis §3.10). */
public sealed interface TransferOutcome {

  /** That member was heard to lead that term. */
  record Done(NodeId leader, long term) implements TransferOutcome {}

  /**
   * Nobody will become the leader by this call.
   *
   * @param leader who leads, if this node knows
   */
  record Refused(Reason reason, String message, @Nullable NodeId leader)
      implements TransferOutcome {}

  /** The successor was told to campaign and was not heard to lead in time: it may, or may yet. */
  record Unknown(String reason) implements TransferOutcome {}

  /** Why a transfer is refused; the message names the member and the way out. */
  enum Reason {
    /** This node does not lead, or has stepped down before it told a successor. */
    NOT_LEADER,
    /** The member that is named leads already. */
    SELF,
    /** No member has that id. */
    UNKNOWN_MEMBER,
    /** It is a learner, or is about to stop voting; or there is no other voter. */
    NOT_A_VOTER,
    /** It, or a majority that could elect it, has not answered lately. */
    NOT_REACHED,
    /** It did not have the whole log within an election timeout, or its disk is full. */
    NOT_CAUGHT_UP,
    /** Another hand-over is under way. */
    RUNNING,
    /** Another node was elected meanwhile. */
    OVERTAKEN,
    /** The group is not founded here, or the node is closed. */
    NOT_SERVED
  }
}
