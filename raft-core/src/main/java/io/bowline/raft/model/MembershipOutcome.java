package io.bowline.raft.model;

import org.jspecify.annotations.Nullable;

/** The end of an operator's change of the membership. */
public sealed interface MembershipOutcome {
  /** It is in force and committed, or was so before. */
  record Done(long index, Membership membership) implements MembershipOutcome {}

  /**
   * Another membership is in force than the caller has read, and by it the wish is not true:
   * nothing was changed.
   */
  record Conflict(long index, Membership membership) implements MembershipOutcome {}

  /**
   * The wish is not done and will not be. Nothing was changed, but that a node which was to become
   * a voter may be left as a learner; the message says so.
   *
   * @param leader with {@link Reason#NOT_LEADER}: who leads, if this node knows
   */
  record Refused(Reason reason, String message, @Nullable NodeId leader)
      implements MembershipOutcome {
    /** A refusal by the leader itself. */
    public Refused(Reason reason, String message) {
      this(reason, message, null);
    }
  }

  /** It may be in force, or come into force: ask whoever leads again, with {@code readIndex}. */
  record Unknown(long readIndex, String reason) implements MembershipOutcome {}

  /** Why a change is refused; the message names members and the way out. */
  enum Reason {
    /** This node does not lead. */
    NOT_LEADER,
    /** The leader has not committed an entry of its own term yet (§6): ask again soon. */
    NOT_READY,
    /** Another change is under way. */
    RUNNING,
    /** The membership does not name it. */
    UNKNOWN_MEMBER,
    /** It is a learner and a voter was meant, or the reverse. */
    WRONG_ROLE,
    /** The directory that shall take a member's place is that member. */
    SAME_DIRECTORY,
    /** That id is a member's, with another directory or at another address. */
    ID_TAKEN,
    /** Another member is there. */
    ADDRESS_TAKEN,
    /** That directory was a member and was removed (identity 17). */
    REMOVED,
    /** No voter would be left. */
    LAST_VOTER,
    /** There are 64 members. */
    TOO_MANY,
    /** A member cannot read what the group would write, or has not said that it can. */
    TOO_OLD,
    /** No directory that could be added has answered at that address in time. */
    NOT_REACHED,
    /** The learner does not have what the leader has; unless forced. */
    NOT_CAUGHT_UP,
    /** No majority of the new configuration is known to be alive; unless forced. */
    NO_QUORUM,
    /** The member is there already. */
    UNCHANGED,
    /** A value is out of its range. */
    INVALID,
    /** An operator has ended it while it waited. */
    CANCELLED,
    /** There is no room for another entry. */
    DISK_FULL,
    /** The node is closed, or its group is not founded. */
    NOT_SERVED
  }
}
