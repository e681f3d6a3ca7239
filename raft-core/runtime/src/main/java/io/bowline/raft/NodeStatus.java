package io.bowline.raft;

import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// An immutable view of a node's state at one instant.
///
/// @param self the node's ID
/// @param role its Raft role; a halted node is a follower without a leader
/// @param term its current term
/// @param leader the leader, or `null` if none is known or it has fallen silent
/// @param lastIndex the index of the last entry in its log
/// @param durableIndex the highest index that is durable on this node
/// @param commitIndex the highest index known to be committed
/// @param lastApplied the highest index applied to the state machine. It can exceed `durableIndex`,
///   because a leader does not wait for its own log once a majority has an entry
/// @param membershipIndex the log index of the current membership; 0 for the initial one
/// @param membership the current membership, which may not be committed yet
/// @param members the status of each member if this node is the leader; otherwise empty
/// @param removedAt the index at which this replica was removed from the group, once it has learned
///   of the removal
/// @param founding bootstrap progress, including the members that this node is waiting for
/// @param snapshots the newest snapshot and the snapshot operations in progress
/// @param service health, session count and refusal counts
/// @param incarnation the ID of this node's storage; the node counts toward a quorum only if the
///   membership lists this incarnation
/// @param haltedBecause why the node stopped permanently, or `null` while it is running
/// @param lastTerm the term of the last entry in its log; 0 if the log is empty
public record NodeStatus(
    NodeId self,
    NodeRole role,
    long term,
    @Nullable NodeId leader,
    long lastIndex,
    long durableIndex,
    long commitIndex,
    long lastApplied,
    long membershipIndex,
    Membership membership,
    List<MemberStatus> members,
    OptionalLong removedAt,
    FoundingStatus founding,
    SnapshotStatus snapshots,
    ServiceStatus service,
    Incarnation incarnation,
    @Nullable String haltedBecause,
    long lastTerm) {
  /// Returns how many more voters can fail before the group loses its quorum. During joint
  /// consensus, this is the smaller of the margins of the two configurations.
  ///
  /// @return the margin, negative if no majority [stores entries][MemberStatus#storesEntries];
  ///   empty unless this node is the leader
  public OptionalInt mayFail() {
    return members.isEmpty()
        ? OptionalInt.empty()
        : OptionalInt.of(
            Math.min(
                spareVoters(Member.Role::votesIncoming), spareVoters(Member.Role::votesOutgoing)));
  }

  private int spareVoters(Predicate<Member.Role> votes) {
    List<MemberStatus> voters =
        members.stream().filter(one -> votes.test(one.member().role())).toList();
    return (int) voters.stream().filter(MemberStatus::storesEntries).count()
        - (voters.size() / 2 + 1);
  }

  /// Returns the number of committed entries that have not been applied yet.
  ///
  /// @return 0 or more; empty once the node has stopped
  public OptionalLong applyLag() {
    return haltedBecause == null
        ? OptionalLong.of(Math.max(0, commitIndex - lastApplied))
        : OptionalLong.empty();
  }
}
