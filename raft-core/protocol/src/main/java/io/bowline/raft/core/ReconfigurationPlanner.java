package io.bowline.raft.core;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Origin;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Removal;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Computes the entries that lead from a non-joint membership to a requested one, without side
/// effects. A new voter first joins as a learner, so that it can catch up (thesis §4.2.1). Every
/// change to the voter set passes through a joint configuration, which needs both the old and the
/// new majority (§6).
final class ReconfigurationPlanner {
  private final Membership current;
  private final TargetMembership target;

  private ReconfigurationPlanner(Membership current, TargetMembership target) {
    this.current = current;
    this.target = target;
  }

  /// Plans the given changes, applied in order, as one reconfiguration.
  ///
  /// @param connectedReplicas returns the replica connected under a node ID, or null
  static ReconfigurationPlanner of(
      Membership current,
      List<MemberChange> changes,
      Function<NodeId, @Nullable ReplicaInfo> connectedReplicas) {
    return new ReconfigurationPlanner(
        current, new TargetMembership(current, changes, connectedReplicas));
  }

  // ---- validation

  /// Returns why the change is invalid, or null if it is valid.
  @Nullable Refused refused() {
    return target.refused();
  }

  /// Returns a refusal if part of the change is already in effect, otherwise null. Use it only if
  /// the request was based on the current membership. A request based on an older one may be a
  /// retry of a change that succeeded.
  @Nullable Refused redundancyRefusal() {
    return target.redundancyRefusal();
  }

  /// Returns the refusal to use if a member that the change needs stays unresponsive, or null if
  /// there is no such member. It is not final, because the member may still reply.
  @Nullable Refused tentativeRefusal() {
    return target.tentativeRefusal();
  }

  /// Returns the nodes that must complete a handshake before the change can proceed.
  ///
  /// @param isResuming whether this change has already added its learners. If not, a node to be
  ///   added must respond even if its ID is already a member, because it may now have a different
  ///   data directory
  List<ProspectiveMember> nodesToConnect(boolean isResuming) {
    return isResuming
        ? target.unconnectedNodes()
        : Stream.concat(target.unconnectedNodes().stream(), target.unresponsiveMembers().stream())
            .toList();
  }

  /// Returns whether the current membership already equals the target.
  boolean isSatisfied() {
    return refused() == null
        && tentativeRefusal() == null
        && target.unconnectedNodes().isEmpty()
        && target.settings().equals(current.settings())
        && target.members().size() == current.members().size()
        && target.members().containsAll(current.members());
  }

  // ---- planning

  /// Returns the voters of the target membership.
  List<Peer> voters() {
    return target.members().stream()
        .filter(m -> m.role() == Role.VOTER)
        .map(ReconfigurationPlanner::peerOf)
        .toList();
  }

  /// Returns the target voters that are not voters yet.
  List<Peer> promoted() {
    return voters().stream().filter(peer -> !votesNow(peer)).toList();
  }

  /// Returns whether the change gives a current member another address.
  boolean changesAddressOf(Peer peer) {
    Member before = current.member(peer);
    return before != null
        && target.members().stream()
            .anyMatch(after -> after.is(peer) && !after.address().equals(before.address()));
  }

  private boolean votesNow(Peer peer) {
    Member member = current.member(peer);
    return member != null && member.role() == Role.VOTER;
  }

  /// Returns whether some target voters are not members yet, and must first be added as learners.
  boolean beginsWithLearners() {
    return !voters().stream().allMatch(current::names);
  }

  /// Returns whether the voter set is unchanged, so that one entry suffices.
  boolean isOneStep() {
    return promoted().isEmpty()
        && voters().size()
            == current.members().stream().filter(m -> m.role() == Role.VOTER).count();
  }

  /// Returns the membership to append at the index: new learners, a joint configuration, or the
  /// target.
  Membership next(long index, Origin origin) {
    boolean learnersFirst = beginsWithLearners();
    List<Member> members = learnersFirst ? withLearners() : membersTowardTarget();
    GroupSettings settings = learnersFirst ? current.settings() : target.settings();
    return new Membership(members, settings, removed(current, members, index), origin);
  }

  /// Like [#next], but records no removal, so that the learners that leave may return.
  Membership nextAllowingReturn(long index, Origin origin) {
    Membership next = next(index, origin);
    return new Membership(next.members(), next.settings(), current.removed(), origin);
  }

  /// Adds the new voters as learners, replacing any learner that an earlier attempt left under the
  /// same ID.
  private List<Member> withLearners() {
    List<Member> members = new ArrayList<>(current.members());
    for (Member after : target.members()) {
      if (after.role() == Role.VOTER && !current.names(peerOf(after))) {
        members.removeIf(other -> other.id().equals(after.id()) && other.role() == Role.LEARNER);
        members.add(after.as(Role.LEARNER));
      }
    }
    return members;
  }

  private List<Member> membersTowardTarget() {
    List<Member> members = new ArrayList<>();
    for (Member before : current.members()) {
      if (before.role() == Role.VOTER && !containsReplica(target.members(), before)) {
        members.add(before.as(Role.LEAVING));
      }
    }
    for (Member after : target.members()) {
      boolean isVoter = votesNow(peerOf(after));
      if (isVoter && after.role() == Role.LEARNER) {
        members.add(after.as(Role.DEMOTING));
      } else if (!isVoter && after.role() == Role.VOTER) {
        members.add(after.as(Role.JOINING));
      } else {
        members.add(after);
      }
    }
    return members;
  }

  /// Returns the membership that ends a joint configuration, keeping only its incoming voters (§6).
  static Membership leaveJoint(Membership joint, long index) {
    List<Member> members = new ArrayList<>();
    for (Member member : joint.members()) {
      switch (member.role()) {
        case VOTER, LEARNER -> members.add(member);
        case JOINING -> members.add(member.as(Role.VOTER));
        case DEMOTING -> members.add(member.as(Role.LEARNER));
        case LEAVING -> {}
      }
    }
    Origin last = new Origin(joint.origin().readIndex(), joint.origin().wish(), true);
    return new Membership(members, joint.settings(), removed(joint, members, index), last);
  }

  /// Returns the group's list of removed replicas, extended by those that this step removes. A
  /// listed replica cannot be added again with the same data directory (identity.md rule 17).
  private static List<Removal> removed(Membership before, List<Member> after, long index) {
    List<Removal> removed = new ArrayList<>(before.removed());
    for (Member member : before.members()) {
      if (!containsReplica(after, member)) {
        removed.add(new Removal(peerOf(member).incarnation(), index));
      }
    }
    return removed;
  }

  private static boolean containsReplica(List<Member> members, Member wanted) {
    return members.stream().anyMatch(member -> member.is(peerOf(wanted)));
  }

  private static Peer peerOf(Member member) {
    Peer peer = member.peer();
    if (peer == null) {
      throw new IllegalArgumentException(
          "a member of a bootstrapped group has no incarnation: " + member);
    }
    return peer;
  }
}
