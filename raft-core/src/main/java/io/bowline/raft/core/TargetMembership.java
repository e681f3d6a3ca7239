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
import io.bowline.raft.model.Problems;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies a list of changes to a membership, producing the target members and settings or a
 * refusal. Each change affects only the fields that it names. {@link ReconfigurationPlanner}
 * computes the intermediate steps.
 */
final class TargetMembership {
  private final Membership current;
  private final Function<NodeId, @Nullable ReplicaInfo> met;
  private final List<Member> members;
  private final List<ProspectiveMember> unmet = new ArrayList<>();
  private final List<ProspectiveMember> silent = new ArrayList<>();
  private GroupSettings settings;
  private @Nullable Refused refused;
  private @Nullable Refused mistake;
  private @Nullable Refused doubt;

  /** The number of new members. They count toward the size limit before any old member leaves. */
  private int added;

  TargetMembership(
      Membership current, List<MemberChange> changes, Function<NodeId, @Nullable ReplicaInfo> met) {
    this.current = current;
    this.met = met;
    this.members = new ArrayList<>(current.members());
    this.settings = current.settings();
    for (MemberChange change : changes) {
      if (refused == null && unmet.isEmpty()) {
        apply(change);
      }
    }
    if (unmet.isEmpty() && members.stream().noneMatch(m -> m.role() == Role.VOTER)) {
      refuse(Reason.LAST_VOTER, "no voter would be left: add or promote another one first");
    }
  }

  List<Member> members() {
    return members;
  }

  GroupSettings settings() {
    return settings;
  }

  /** Returns the first new node that is not connected, if any. Later changes were not evaluated. */
  List<ProspectiveMember> unmet() {
    return unmet;
  }

  /** Returns the existing members that the request adds again and that do not respond. */
  List<ProspectiveMember> silent() {
    return silent;
  }

  @Nullable Refused refused() {
    return refused;
  }

  @Nullable Refused mistake() {
    return mistake;
  }

  @Nullable Refused doubt() {
    return doubt;
  }

  private void apply(MemberChange change) {
    if (change instanceof MemberChange.AddVoter add) {
      add(add.id(), add.address(), Role.VOTER);
    } else if (change instanceof MemberChange.AddLearner add) {
      add(add.id(), add.address(), Role.LEARNER);
    } else if (change instanceof MemberChange.Promote promote) {
      change(promote.id(), member -> member.as(Role.VOTER));
    } else if (change instanceof MemberChange.Demote demote) {
      change(demote.id(), this::demoted);
    } else if (change instanceof MemberChange.Remove remove) {
      remove(remove.id(), Role.VOTER, "a learner: use removeLearner");
    } else if (change instanceof MemberChange.RemoveLearner remove) {
      remove(remove.id(), Role.LEARNER, "a voter: use remove");
    } else if (change instanceof MemberChange.Replace replace) {
      replace(replace);
    } else if (change instanceof MemberChange.Move move) {
      change(move.id(), member -> moved(member, move.address()));
    } else if (change instanceof MemberChange.Describe as) {
      change(as.id(), member -> described(member, as));
    } else if (change instanceof MemberChange.Settings to) {
      set(to.settings().withLevels(settings.featureLevel(), settings.applicationLevel()));
    } else if (change instanceof MemberChange.RaiseFeatureLevel to) {
      raise(settings.withLevels(to.level(), settings.applicationLevel()));
    } else if (change instanceof MemberChange.RaiseApplicationLevel to) {
      raise(settings.withLevels(settings.featureLevel(), to.level()));
    } else {
      throw new AssertionError("unhandled membership change " + change);
    }
  }

  // ---- existing members

  private List<Member> named(NodeId id) {
    return members.stream().filter(member -> member.id().equals(id)).toList();
  }

  /**
   * Returns the member with this ID. Records a refusal and returns null unless there is exactly
   * one.
   */
  private @Nullable Member only(NodeId id) {
    List<Member> named = named(id);
    if (named.isEmpty()) {
      refuse(Reason.UNKNOWN_MEMBER, unknown(id));
    } else if (named.size() > 1) {
      refuse(
          Reason.ID_TAKEN,
          "'"
              + id
              + "' has an unfinished replacement: finish it with replace, or undo it with"
              + " removeLearner");
    }
    return named.size() == 1 ? named.get(0) : null;
  }

  private String unknown(NodeId id) {
    return "'" + id + "' is not a member of " + current.members().stream().map(Member::id).toList();
  }

  private void change(NodeId id, UnaryOperator<Member> edit) {
    Member member = only(id);
    if (member != null) {
      members.set(members.indexOf(member), edit.apply(member));
    }
  }

  private Member demoted(Member member) {
    if (member.role() == Role.LEARNER) {
      isSoAlready(Reason.WRONG_ROLE, "'" + member.id() + "' is already a learner");
    }
    return member.as(Role.LEARNER);
  }

  private Member moved(Member member, String address) {
    if (member.address().equals(address)) {
      isSoAlready(Reason.UNCHANGED, "'" + member.id() + "' is already at " + address);
    }
    requireFree(address, member.id());
    return member.at(address);
  }

  private Member described(Member member, MemberChange.Describe as) {
    try {
      return member.described(as.priority(), as.attributes());
    } catch (IllegalArgumentException e) {
      refuse(Reason.INVALID, String.valueOf(e.getMessage()));
      return member;
    }
  }

  private void remove(NodeId id, Role role, String otherwise) {
    if (named(id).isEmpty()) {
      isSoAlready(Reason.UNKNOWN_MEMBER, unknown(id));
    } else if (!members.removeIf(member -> member.id().equals(id) && member.role() == role)) {
      refuse(Reason.WRONG_ROLE, "'" + id + "' is " + otherwise);
    }
  }

  // ---- new replicas

  private void add(NodeId id, String address, Role role) {
    if (named(id).isEmpty() && current.member(id) != null) {
      refuse(Reason.ID_TAKEN, "cannot remove and add '" + id + "' in one change: use replace");
    } else if (named(id).isEmpty()) {
      bringIn(id, address, fresh -> fresh.as(role));
    } else {
      change(id, member -> addedAgain(member, address, role));
    }
  }

  private Member addedAgain(Member member, String address, Role role) {
    NodeId id = member.id();
    ReplicaInfo there = met.apply(id);
    if (!member.address().equals(address)) {
      refuse(
          Reason.ID_TAKEN,
          "'"
              + id
              + "' is a member at "
              + member.address()
              + ", not at "
              + address
              + ": move it, or replace it");
    } else if (there == null) {
      silent.add(new ProspectiveMember(id, address));
    } else if (!there.incarnation().equals(member.incarnation())) {
      refuse(
          Reason.ID_TAKEN,
          "'"
              + id
              + "' is a member with incarnation "
              + member.incarnation()
              + ", but incarnation "
              + there.incarnation()
              + " answers at "
              + address
              + ": replace it");
    }
    if (member.role() == Role.VOTER && role == Role.LEARNER) {
      refuse(Reason.WRONG_ROLE, "'" + id + "' is a voter: use demote to make it a learner");
    }
    return member.as(role);
  }

  /** Adds the replica that is connected under this ID, if it is eligible. */
  private void bringIn(NodeId id, String address, UnaryOperator<Member> shape) {
    requireFree(address, id);
    if (current.members().size() + ++added > Membership.MAX_MEMBERS) {
      refuse(
          Reason.TOO_MANY,
          "a group has at most "
              + Membership.MAX_MEMBERS
              + " members, even during a change: remove one first");
    }
    ReplicaInfo there = met.apply(id);
    if (there == null) {
      unmet.add(new ProspectiveMember(id, address));
      return;
    }
    Member fresh =
        Member.voter(id, address)
            .named(there.incarnation())
            .able(there.featureLevel(), there.applicationLevel());
    OptionalLong removedAt = current.removedAt(there.incarnation());
    if (removedAt.isPresent()) {
      refuse(
          Reason.REMOVED,
          fresh.peer()
              + " was removed at index "
              + removedAt.getAsLong()
              + ": stop it and run 'tools renew DIR', which gives it a new incarnation "
              + "and keeps its log");
    }
    requireAble(fresh, settings);
    members.add(shape.apply(fresh));
  }

  /**
   * Refuses an address that another node ID uses, even temporarily. Incarnations of one ID may
   * share it.
   */
  private void requireFree(String address, NodeId id) {
    Stream.concat(current.members().stream(), members.stream())
        .filter(member -> member.address().equals(address) && !member.id().equals(id))
        .findFirst()
        .ifPresent(
            member ->
                refuse(
                    Reason.ADDRESS_TAKEN,
                    "'"
                        + member.id()
                        + "' is at "
                        + address
                        + ": give '"
                        + id
                        + "' an address of its own"));
  }

  private void replace(MemberChange.Replace replace) {
    if (replace.old().equals(replace.id())) {
      renew(replace.id(), replace.address());
      return;
    }
    boolean votes = named(replace.id()).stream().anyMatch(member -> member.role() == Role.VOTER);
    if (votes && named(replace.old()).isEmpty()) {
      isSoAlready(Reason.UNKNOWN_MEMBER, unknown(replace.old()));
      add(replace.id(), replace.address(), Role.VOTER);
      return;
    }
    Member old = only(replace.old());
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

  /**
   * Replaces a member with a new incarnation, which inherits its role, priority and attributes
   * (identity 18).
   */
  private void renew(NodeId id, String address) {
    List<Member> named = named(id);
    if (named.isEmpty()) {
      refuse(Reason.UNKNOWN_MEMBER, unknown(id));
      return;
    }
    Member old =
        named.stream().filter(m -> m.role() == Role.VOTER).findFirst().orElse(named.get(0));
    Member begun = named.stream().filter(m -> !m.equals(old)).findFirst().orElse(null);
    ReplicaInfo there = met.apply(id);
    members.removeAll(named);
    if (there != null && there.incarnation().equals(old.incarnation())) {
      refuse(
          Reason.SAME_DIRECTORY,
          old.peer()
              + " still answers and cannot replace itself: restart it with an empty "
              + "directory, or give the new node another ID");
    } else if (begun != null
        && (there == null || there.incarnation().equals(begun.incarnation()))) {
      requireFree(address, id);
      members.add(begun.at(address).as(old.role()));
    } else {
      added -= named.size() - 1;
      bringIn(
          id, address, fresh -> fresh.as(old.role()).described(old.priority(), old.attributes()));
    }
  }

  // ---- group settings

  private void set(GroupSettings next) {
    try {
      Problems problems = new Problems("the group's settings");
      next.check(problems);
      problems.throwIfAny();
      settings = next;
    } catch (ConfigException e) {
      refuse(Reason.INVALID, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Raises a level if every member supports it. The check uses current handshakes, because a member
   * may have changed version since its levels were stored.
   */
  private void raise(GroupSettings next) {
    if (next.featureLevel() < settings.featureLevel()
        || next.applicationLevel() < settings.applicationLevel()) {
      refuse(
          Reason.INVALID,
          "the group is at "
              + levels(settings.featureLevel(), settings.applicationLevel())
              + ", and levels cannot be lowered");
    } else if (!next.equals(settings)) {
      members.replaceAll(member -> ableNow(member, next));
      settings = next;
    }
  }

  private Member ableNow(Member member, GroupSettings next) {
    ReplicaInfo there = met.apply(member.id());
    if (there == null || !there.incarnation().equals(member.incarnation())) {
      doubt =
          new Refused(
              Reason.TOO_OLD,
              "'"
                  + member.id()
                  + "' does not answer and may run an older version: start it, or remove it");
      return member;
    }
    Member able = member.able(there.featureLevel(), there.applicationLevel());
    requireAble(able, next);
    return able;
  }

  private void requireAble(Member member, GroupSettings group) {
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

  private void isSoAlready(Reason reason, String message) {
    if (mistake == null) {
      mistake = new Refused(reason, message);
    }
  }
}
