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

/**
 * The entries that lead from a membership that is not joint to the one that is wished: a function
 * of the two. Who shall vote and is new is a learner first (thesis §4.2.1). Whoever changes the
 * voters goes by way of a joint configuration (§6), in which the old and the new majority have to
 * agree.
 */
final class ReconfigurationPlanner {
  private final Membership current;
  private final TargetMembership wished;

  private ReconfigurationPlanner(Membership current, TargetMembership wished) {
    this.current = current;
    this.wished = wished;
  }

  /**
   * All changes at once, in their order.
   *
   * @param met which directory answers under an id
   */
  static ReconfigurationPlanner of(
      Membership current, List<MemberChange> changes, Function<NodeId, @Nullable ReplicaInfo> met) {
    return new ReconfigurationPlanner(current, new TargetMembership(current, changes, met));
  }

  // ---- what speaks against it

  /** Why nothing may be changed; null if it may. */
  @Nullable Refused refused() {
    return wished.refused();
  }

  /** What nobody asks who has read this membership, for it is so already; null if there is none. */
  @Nullable Refused mistake() {
    return wished.mistake();
  }

  /** A refusal for want of a member's word, which may come yet; null if there is none. */
  @Nullable Refused doubt() {
    return wished.doubt();
  }

  /**
   * Who has to be met before anything follows.
   *
   * @param goesOn whether those that are members were added by this very wish: else another
   *     directory may be meant
   */
  List<ProspectiveMember> sought(boolean goesOn) {
    return goesOn
        ? wished.unmet()
        : Stream.concat(wished.unmet().stream(), wished.silent().stream()).toList();
  }

  /** Whether the wish is true already. */
  boolean isTrue() {
    return refused() == null
        && doubt() == null
        && wished.unmet().isEmpty()
        && wished.settings().equals(current.settings())
        && wished.members().size() == current.members().size()
        && wished.members().containsAll(current.members());
  }

  // ---- what follows

  /** The voters when all is done. */
  List<Peer> voters() {
    return wished.members().stream()
        .filter(m -> m.role() == Role.VOTER)
        .map(ReconfigurationPlanner::named)
        .toList();
  }

  /** Those of them that do not vote now. */
  List<Peer> promoted() {
    return voters().stream().filter(peer -> !votesNow(peer)).toList();
  }

  private boolean votesNow(Peer peer) {
    Member member = current.member(peer);
    return member != null && member.role() == Role.VOTER;
  }

  /** Whether some who shall vote are no members yet. */
  boolean beginsWithLearners() {
    return !voters().stream().allMatch(current::names);
  }

  /** Whether the voters stay as they are, so that one entry does it. */
  boolean isOneStep() {
    return promoted().isEmpty()
        && voters().size()
            == current.members().stream().filter(m -> m.role() == Role.VOTER).count();
  }

  /** What is appended at that index: learners, a joint configuration, or all that is wished. */
  Membership next(long index, Origin origin) {
    boolean learnersFirst = beginsWithLearners();
    List<Member> members = learnersFirst ? withLearners() : towardsWished();
    GroupSettings settings = learnersFirst ? current.settings() : wished.settings();
    return new Membership(members, settings, removed(current, members, index), origin);
  }

  /** A learner under the id of a new directory was an earlier attempt, and makes room. */
  private List<Member> withLearners() {
    List<Member> members = new ArrayList<>(current.members());
    for (Member after : wished.members()) {
      if (after.role() == Role.VOTER && !current.names(named(after))) {
        members.removeIf(other -> other.id().equals(after.id()) && other.role() == Role.LEARNER);
        members.add(after.as(Role.LEARNER));
      }
    }
    return members;
  }

  private List<Member> towardsWished() {
    List<Member> members = new ArrayList<>();
    for (Member before : current.members()) {
      if (before.role() == Role.VOTER && !names(wished.members(), before)) {
        members.add(before.as(Role.LEAVING));
      }
    }
    for (Member after : wished.members()) {
      boolean isVoter = votesNow(named(after));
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

  /** What follows a joint configuration, at that index: its incoming voters decide alone (§6). */
  static Membership finished(Membership joint, long index) {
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

  /** identity 17: who is named no more stands in the record. */
  private static List<Removal> removed(Membership before, List<Member> after, long index) {
    List<Removal> removed = new ArrayList<>(before.removed());
    for (Member member : before.members()) {
      if (!names(after, member)) {
        removed.add(new Removal(named(member).incarnation(), index));
      }
    }
    return removed;
  }

  private static boolean names(List<Member> members, Member wanted) {
    return members.stream().anyMatch(member -> member.is(named(wanted)));
  }

  private static Peer named(Member member) {
    Peer peer = member.peer();
    if (peer == null) {
      throw new IllegalArgumentException("a founded group's member has no directory: " + member);
    }
    return peer;
  }
}
