package io.bowline.raft.core;

import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.internal.Problems;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Applies a list of changes to a membership, producing the target members and settings or a
/// refusal. Each change affects only the fields that it names. [ReconfigurationPlanner] computes
/// the intermediate steps.
final class TargetMembership {
  private final Membership current;
  private final Function<NodeId, @Nullable ReplicaInfo> connectedReplicas;
  private final List<Member> members;
  private final List<ProspectiveMember> unconnectedNodes = new ArrayList<>();
  private final List<ProspectiveMember> unresponsiveMembers = new ArrayList<>();
  private final List<MemberChange.Move> moves = new ArrayList<>();
  private GroupSettings settings;
  private @Nullable Refused refused;
  private @Nullable Refused redundancyRefusal;
  private @Nullable Refused tentativeRefusal;

  /// The number of members that the change adds. Old members leave only after these have joined, so
  /// both count toward the maximum group size.
  private int added;

  TargetMembership(
      Membership current,
      List<MemberChange> changes,
      Function<NodeId, @Nullable ReplicaInfo> connectedReplicas) {
    this.current = current;
    this.connectedReplicas = connectedReplicas;
    this.members = new ArrayList<>(current.members());
    this.settings = current.settings();
    for (MemberChange change : changes) {
      if (refused == null && unconnectedNodes.isEmpty()) {
        try {
          apply(change);
        } catch (IllegalArgumentException e) {
          // The Member constructor throws if an address or attribute is too large to store.
          refuse(Reason.INVALID, String.valueOf(e.getMessage()));
        }
      }
    }
    if (unconnectedNodes.isEmpty()) {
      // Check only the result of all moves, so that members can swap their addresses.
      moves.forEach(move -> requireFreeAddress(move.address(), move.id(), leavingMembers()));
    }
    if (unconnectedNodes.isEmpty() && members.stream().noneMatch(m -> m.role() == Role.VOTER)) {
      refuse(Reason.LAST_VOTER, "no voter would be left: add or promote another one first");
    }
  }

  List<Member> members() {
    return members;
  }

  GroupSettings settings() {
    return settings;
  }

  /// Returns the first node to be added that is not connected yet, or an empty list. Evaluation of
  /// the requested changes stops at that node.
  List<ProspectiveMember> unconnectedNodes() {
    return unconnectedNodes;
  }

  /// Returns the nodes that the request asks to add although their IDs are already members, and
  /// that are not responding.
  List<ProspectiveMember> unresponsiveMembers() {
    return unresponsiveMembers;
  }

  @Nullable Refused refused() {
    return refused;
  }

  @Nullable Refused redundancyRefusal() {
    return redundancyRefusal;
  }

  @Nullable Refused tentativeRefusal() {
    return tentativeRefusal;
  }

  private void apply(MemberChange change) {
    switch (change) {
      case MemberChange.AddVoter add -> add(add.id(), add.address(), Role.VOTER);
      case MemberChange.AddLearner add -> add(add.id(), add.address(), Role.LEARNER);
      case MemberChange.Promote promote -> change(promote.id(), member -> member.as(Role.VOTER));
      case MemberChange.Demote demote -> change(demote.id(), this::demoted);
      case MemberChange.Remove remove ->
          remove(remove.id(), Role.VOTER, "a learner: use removeLearner");
      case MemberChange.RemoveLearner remove ->
          remove(remove.id(), Role.LEARNER, "a voter: use remove");
      case MemberChange.Replace replace -> replace(replace);
      case MemberChange.Move move -> {
        change(move.id(), member -> moved(member, move.address()));
        moves.add(move);
      }
      case MemberChange.Describe as ->
          change(as.id(), member -> member.described(as.priority(), as.attributes()));
      case MemberChange.Settings to ->
          applySettings(
              to.settings().withLevels(settings.featureLevel(), settings.applicationLevel()));
      case MemberChange.RaiseFeatureLevel to ->
          raiseLevels(settings.withLevels(to.level(), settings.applicationLevel()));
      case MemberChange.RaiseApplicationLevel to ->
          raiseLevels(settings.withLevels(settings.featureLevel(), to.level()));
    }
  }

  // ---- existing members

  private List<Member> membersWithId(NodeId id) {
    return members.stream().filter(member -> member.id().equals(id)).toList();
  }

  /// Returns the member with this ID. Records a refusal and returns null unless there is exactly
  /// one.
  private @Nullable Member uniqueMember(NodeId id) {
    List<Member> matching = membersWithId(id);
    if (matching.isEmpty()) {
      refuse(Reason.UNKNOWN_MEMBER, unknownMemberMessage(id));
    } else if (matching.size() > 1) {
      refuse(
          Reason.ID_TAKEN,
          "'"
              + id
              + "' has an unfinished replacement: finish it with replace, or undo it with"
              + " removeLearner");
    }
    return matching.size() == 1 ? matching.getFirst() : null;
  }

  private String unknownMemberMessage(NodeId id) {
    return "'" + id + "' is not a member of " + current.members().stream().map(Member::id).toList();
  }

  private void change(NodeId id, UnaryOperator<Member> edit) {
    Member member = uniqueMember(id);
    if (member != null) {
      members.set(members.indexOf(member), edit.apply(member));
    }
  }

  private Member demoted(Member member) {
    if (member.role() == Role.LEARNER) {
      markRedundant(Reason.WRONG_ROLE, "'" + member.id() + "' is already a learner");
    }
    return member.as(Role.LEARNER);
  }

  private Member moved(Member member, String address) {
    if (member.address().equals(address)) {
      markRedundant(Reason.UNCHANGED, "'" + member.id() + "' is already at " + address);
    }
    return member.at(address);
  }

  private List<Member> leavingMembers() {
    return current.members().stream().filter(one -> membersWithId(one.id()).isEmpty()).toList();
  }

  private void remove(NodeId id, Role role, String otherwise) {
    if (membersWithId(id).isEmpty()) {
      markRedundant(Reason.UNKNOWN_MEMBER, unknownMemberMessage(id));
    } else if (!members.removeIf(member -> member.id().equals(id) && member.role() == role)) {
      refuse(Reason.WRONG_ROLE, "'" + id + "' is " + otherwise);
    }
  }

  // ---- new replicas

  private void add(NodeId id, String address, Role role) {
    if (membersWithId(id).isEmpty() && current.member(id) != null) {
      refuse(Reason.ID_TAKEN, "cannot remove and add '" + id + "' in one change: use replace");
    } else if (membersWithId(id).isEmpty()) {
      addNewReplica(id, address, fresh -> fresh.as(role));
    } else {
      change(id, member -> addedAgain(member, address, role));
    }
  }

  private Member addedAgain(Member member, String address, Role role) {
    NodeId id = member.id();
    ReplicaInfo connected = connectedReplicas.apply(id);
    if (!member.address().equals(address)) {
      refuse(
          Reason.ID_TAKEN,
          "'"
              + id
              + "' is a member at "
              + member.address()
              + ", not at "
              + address
              + ": move it, or replace it if the node at the new address has a different "
              + "data directory");
    } else if (connected == null) {
      unresponsiveMembers.add(new ProspectiveMember(id, address));
    } else if (!connected.incarnation().equals(member.incarnation())) {
      refuse(
          Reason.ID_TAKEN,
          "'"
              + id
              + "' is a member with incarnation "
              + member.incarnation()
              + ", but incarnation "
              + connected.incarnation()
              + " answers at "
              + address
              + ": replace it");
    }
    if (member.role() == Role.VOTER && role == Role.LEARNER) {
      refuse(Reason.WRONG_ROLE, "'" + id + "' is a voter: use demote to make it a learner");
    }
    return member.as(role);
  }

  /// Adds the replica that is connected under this ID, if it is eligible.
  private void addNewReplica(NodeId id, String address, UnaryOperator<Member> configure) {
    requireFreeAddress(address, id, current.members());
    if (current.members().size() + ++added > Membership.MAX_MEMBERS) {
      refuse(
          Reason.TOO_MANY,
          "a group has at most "
              + Membership.MAX_MEMBERS
              + " members, even during a change: remove one first");
    }
    ReplicaInfo connected = connectedReplicas.apply(id);
    if (connected == null) {
      unconnectedNodes.add(new ProspectiveMember(id, address));
      return;
    }
    Member fresh =
        Member.voter(id, address)
            .withIncarnation(connected.incarnation())
            .withLevels(connected.featureLevel(), connected.applicationLevel());
    OptionalLong removedAt = current.removedAt(connected.incarnation());
    if (removedAt.isPresent()) {
      refuse(
          Reason.REMOVED,
          fresh.peer()
              + " was removed at index "
              + removedAt.getAsLong()
              + ": stop it and run 'bowline renew DIR', which gives it a new incarnation "
              + "and keeps its log");
    }
    requireSupportedLevels(fresh, settings);
    members.add(configure.apply(fresh));
  }

  /// Refuses the change if a member with another node ID has this address, even one that is about
  /// to leave. A replica and its replacement under the same node ID may share an address.
  ///
  /// @param earlier the members of the current membership that count besides those of the target
  private void requireFreeAddress(String address, NodeId id, List<Member> earlier) {
    Stream.concat(earlier.stream(), members.stream())
        .filter(member -> member.address().equals(address) && !member.id().equals(id))
        .findFirst()
        .ifPresent(member ->
            refuse(
                Reason.ADDRESS_TAKEN,
                "the address is already in use, because member '"
                    + member.id()
                    + "' is at "
                    + address
                    + ": give '"
                    + id
                    + "' an address of its own. If members have swapped addresses, move them "
                    + "in one change; see docs/operations/members.md#change-an-address"));
  }

  private void replace(MemberChange.Replace replace) {
    if (replace.old().equals(replace.id())) {
      replaceIncarnation(replace.id(), replace.address());
      return;
    }
    boolean votes =
        membersWithId(replace.id()).stream().anyMatch(member -> member.role() == Role.VOTER);
    if (votes && membersWithId(replace.old()).isEmpty()) {
      markRedundant(Reason.UNKNOWN_MEMBER, unknownMemberMessage(replace.old()));
      add(replace.id(), replace.address(), Role.VOTER);
      return;
    }
    Member old = uniqueMember(replace.old());
    if (votes) {
      refuse(
          Reason.ID_TAKEN,
          "'"
              + replace.id()
              + "' is already a voter and cannot be a replacement: remove '"
              + replace.old()
              + "' instead");
    } else if (old != null) {
      add(replace.id(), replace.address(), old.role());
      members.remove(old);
    }
  }

  /// Replaces a member with a replica that has the same node ID but a new data directory. The new
  /// replica inherits the role, priority and attributes (identity.md rule 18).
  private void replaceIncarnation(NodeId id, String address) {
    List<Member> matching = membersWithId(id);
    if (matching.isEmpty()) {
      refuse(Reason.UNKNOWN_MEMBER, unknownMemberMessage(id));
      return;
    }
    Member old =
        matching.stream()
            .filter(m -> m.role() == Role.VOTER)
            .findFirst()
            .orElse(matching.getFirst());
    Member pendingReplacement =
        matching.stream().filter(m -> !m.equals(old)).findFirst().orElse(null);
    ReplicaInfo connected = connectedReplicas.apply(id);
    members.removeAll(matching);
    if (connected != null && connected.incarnation().equals(old.incarnation())) {
      refuse(
          Reason.SAME_DIRECTORY,
          old.peer()
              + " still answers and cannot replace itself: restart it with an empty "
              + "directory and without its old database, or give the new node another ID");
    } else if (pendingReplacement != null
        && (connected == null
            || connected.incarnation().equals(pendingReplacement.incarnation()))) {
      requireFreeAddress(address, id, current.members());
      members.add(pendingReplacement.at(address).as(old.role()));
    } else {
      added -= matching.size() - 1;
      addNewReplica(
          id, address, fresh -> fresh.as(old.role()).described(old.priority(), old.attributes()));
    }
  }

  // ---- group settings

  private void applySettings(GroupSettings next) {
    try {
      Problems problems = new Problems("the group's settings");
      problems.check(next);
      problems.throwIfAny();
      settings = next;
    } catch (ConfigException e) {
      refuse(Reason.INVALID, String.valueOf(e.getMessage()));
    }
  }

  /// Raises the group's feature or application level (its compatibility version) if every member
  /// supports the new one. The check uses current handshakes, because a member may have changed
  /// version since its levels were stored.
  private void raiseLevels(GroupSettings next) {
    if (next.featureLevel() < settings.featureLevel()
        || next.applicationLevel() < settings.applicationLevel()) {
      refuse(
          Reason.INVALID,
          "the group is at "
              + levels(settings.featureLevel(), settings.applicationLevel())
              + ", and levels cannot be lowered");
    } else if (!next.equals(settings)) {
      members.replaceAll(member -> withReportedLevels(member, next));
      settings = next;
    }
  }

  private Member withReportedLevels(Member member, GroupSettings next) {
    ReplicaInfo connected = connectedReplicas.apply(member.id());
    if (connected == null || !connected.incarnation().equals(member.incarnation())) {
      tentativeRefusal =
          new Refused(
              Reason.TOO_OLD,
              "'"
                  + member.id()
                  + "' does not answer and may run an older version: start it, or remove it");
      return member;
    }
    Member updated = member.withLevels(connected.featureLevel(), connected.applicationLevel());
    requireSupportedLevels(updated, next);
    return updated;
  }

  private void requireSupportedLevels(Member member, GroupSettings group) {
    if (member.featureLevel() < group.featureLevel()
        || member.applicationLevel() < group.applicationLevel()) {
      refuse(
          Reason.TOO_OLD,
          "'"
              + member.id()
              + "' supports "
              + levels(member.featureLevel(), member.applicationLevel())
              + ", but the group needs "
              + levels(group.featureLevel(), group.applicationLevel())
              + ": upgrade that node first");
    }
  }

  private static String levels(int features, int application) {
    return "feature level " + features + " and application level " + application;
  }

  private void refuse(Reason reason, String message) {
    if (refused == null) {
      refused = new Refused(reason, message);
    }
  }

  private void markRedundant(Reason reason, String message) {
    if (redundancyRefusal == null) {
      redundancyRefusal = new Refused(reason, message);
    }
  }
}
