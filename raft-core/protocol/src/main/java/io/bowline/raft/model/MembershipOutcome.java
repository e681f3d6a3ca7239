package io.bowline.raft.model;

import org.jspecify.annotations.Nullable;

/// The result of a membership change request.
public sealed interface MembershipOutcome {
  /// The change is committed, or was already in effect.
  record Done(long index, Membership membership) implements MembershipOutcome {}

  /// The membership has changed since the caller read it and does not satisfy the request. Nothing
  /// was changed.
  record Conflict(long index, Membership membership) implements MembershipOutcome {}

  /// The change was refused and will not take effect. A node that was to become a voter may remain
  /// as a learner, in which case the message says so.
  ///
  /// @param leader for [Reason#NOT_LEADER], the leader if known
  record Refused(Reason reason, String message, @Nullable NodeId leader)
      implements MembershipOutcome {
    /// Creates a refusal without a leader hint.
    public Refused(Reason reason, String message) {
      this(reason, message, null);
    }
  }

  /// The change may have taken effect, or may do so later. To find out, repeat the request on the
  /// current leader and pass `readIndex`, the index of the membership on which the request was
  /// based.
  record Unknown(long readIndex, String reason) implements MembershipOutcome {}

  /// Why a change was refused. The message gives the affected members and the remedy.
  enum Reason {
    /// This node is not the leader.
    NOT_LEADER,
    /// The leader has not committed an entry of its own term yet (§6): ask again soon.
    NOT_READY,
    /// Another change is under way.
    RUNNING,
    /// The node is not a member.
    UNKNOWN_MEMBER,
    /// The change requires a voter but the member is a learner, or the reverse.
    WRONG_ROLE,
    /// The replacement is the same replica as the member that it should replace.
    SAME_DIRECTORY,
    /// A member already has this node ID, but with a different data directory or address.
    ID_TAKEN,
    /// Another member has this address.
    ADDRESS_TAKEN,
    /// This replica was removed earlier and cannot rejoin (identity.md rule 17).
    REMOVED,
    /// No voter would be left.
    LAST_VOTER,
    /// The group would exceed 64 members.
    TOO_MANY,
    /// A member's software does not support the feature or application level (compatibility
    /// version) that the group requires, or the member has not yet reported its version.
    TOO_OLD,
    /// The node to be added did not respond at its address in time, or the node that responded
    /// cannot join this group.
    NOT_REACHED,
    /// The learner has not caught up with the leader. Forcing the change skips this check.
    NOT_CAUGHT_UP,
    /// No majority of the new configuration is known to be alive. Forcing the change skips this
    /// check.
    NO_QUORUM,
    /// The leader knows that replicas differ, and the change raises a level, promotes an outvoted
    /// learner, or leaves at least half of the voters outvoted. Forcing the change skips this
    /// check.
    DIVERGED,
    /// The member already has the requested address.
    UNCHANGED,
    /// A value is out of its range.
    INVALID,
    /// An operator cancelled the change while it was waiting.
    CANCELLED,
    /// The disk has no space for another entry.
    DISK_FULL,
    /// The node is closed, or its group has not completed bootstrap.
    NOT_SERVED
  }
}
