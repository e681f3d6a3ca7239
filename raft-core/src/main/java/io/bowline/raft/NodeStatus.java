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

/**
 * A picture of a node at one instant.
 *
 * @param self its id
 * @param role the part it plays
 * @param term its current term
 * @param leader the leader, or {@code null} if none is known
 * @param lastIndex the last entry of its log
 * @param durableIndex the last one that is durable here
 * @param commitIndex the last one known to be committed
 * @param lastApplied the last one whose effect is in the state machine
 * @param membershipIndex of the entry of the membership in force; 0 for the founding's
 * @param membership in force, committed or not
 * @param members as a leader sees them; empty on all other nodes
 * @param removedAt the index that removed this node's directory, once it has heard of it
 * @param founding how far the founding of the group is here, and for whom it waits
 * @param snapshots the newest one, and what is under way
 * @param service health, sessions, and what is refused
 * @param incarnation of its directory: it counts only if the membership names that one
 * @param haltedBecause why it stopped for good, or {@code null} while it runs
 */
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
    @Nullable String haltedBecause) {
  /**
   * How many more voters may fail before the group stops serving, as its leader sees it; in a joint
   * configuration by the majority that has fewer to spare.
   *
   * @return below 0 if no majority has answered lately; empty on a node that does not lead
   */
  public OptionalInt mayFail() {
    return members.isEmpty()
        ? OptionalInt.empty()
        : OptionalInt.of(
            Math.min(spare(Member.Role::votesIncoming), spare(Member.Role::votesOutgoing)));
  }

  private int spare(Predicate<Member.Role> votes) {
    List<MemberStatus> voters =
        members.stream().filter(one -> votes.test(one.member().role())).toList();
    return (int) voters.stream().filter(MemberStatus::alive).count() - (voters.size() / 2 + 1);
  }

  /**
   * How many committed entries the state machine has not seen yet.
   *
   * @return 0 or more; empty once the node has ended
   */
  public OptionalLong applyLag() {
    return haltedBecause == null
        ? OptionalLong.of(Math.max(0, commitIndex - lastApplied))
        : OptionalLong.empty();
  }
}
