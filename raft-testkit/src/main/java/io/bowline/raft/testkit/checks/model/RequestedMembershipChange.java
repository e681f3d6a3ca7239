package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.simulation.Names;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * An operator's wish, and what it means by the words of {@code RaftAdmin} alone: which differences
 * between two memberships it explains, and of which one it is true.
 */
public final class RequestedMembershipChange {
  private final List<MemberChange> changes;
  private final Membership base;
  private final boolean forced;
  private final long askedAt;

  /** The address of each node that is to come in. */
  private final Map<NodeId, String> added = new TreeMap<>();

  private final Map<NodeId, Role> roles = new TreeMap<>();

  /** In which role each one goes: an id may stand twice, as a voter and as a learner. */
  private final Map<NodeId, Role> removed = new TreeMap<>();

  private final Map<NodeId, String> moved = new TreeMap<>();
  private final Map<NodeId, MemberChange.Describe> described = new TreeMap<>();
  private final Set<Integer> askedOf = new TreeSet<>();
  private @Nullable GroupSettings settings;
  private long readIndex;
  private int calls;
  private boolean decided;
  private boolean over;

  /**
   * Of an operator who has read that membership.
   *
   * @param readIndex that he names; negative if he leaves it to the node
   */
  public RequestedMembershipChange(
      List<MemberChange> changes, Membership base, long readIndex, boolean forced, long askedAt) {
    this.changes = List.copyOf(changes);
    this.base = base;
    this.readIndex = readIndex;
    this.forced = forced;
    this.askedAt = askedAt;
    changes.forEach(this::note);
  }

  /** Whether that node was asked for it, and it takes the vote from that id. */
  public boolean unseats(int slot, NodeId id) {
    return askedOf.contains(slot) && (removed.containsKey(id) || roles.get(id) == Role.LEARNER);
  }

  private void note(MemberChange change) {
    if (change instanceof MemberChange.AddVoter add) {
      added.put(add.id(), add.address());
      roles.put(add.id(), Role.VOTER);
    } else if (change instanceof MemberChange.AddLearner add) {
      added.put(add.id(), add.address());
    } else if (change instanceof MemberChange.Promote promote) {
      roles.put(promote.id(), Role.VOTER);
    } else if (change instanceof MemberChange.Demote demote) {
      roles.put(demote.id(), Role.LEARNER);
    } else if (change instanceof MemberChange.Remove remove) {
      removed.put(remove.id(), Role.VOTER);
    } else if (change instanceof MemberChange.RemoveLearner remove) {
      removed.put(remove.id(), Role.LEARNER);
    } else if (change instanceof MemberChange.Replace replace) {
      note(replace);
    } else if (change instanceof MemberChange.Move move) {
      moved.put(move.id(), move.address());
    } else if (change instanceof MemberChange.Describe describe) {
      described.put(describe.id(), describe);
    } else if (change instanceof MemberChange.Settings set) {
      settings = set.settings();
    } else {
      throw new IllegalArgumentException("no operator of the simulator asks for " + change);
    }
  }

  private void note(MemberChange.Replace replace) {
    Member old = base.member(replace.old());
    added.put(replace.id(), replace.address());
    boolean votes = old == null || old.role() != Role.LEARNER;
    removed.put(replace.old(), votes ? Role.VOTER : Role.LEARNER);
    if (votes) {
      roles.put(replace.id(), Role.VOTER);
    }
  }

  public List<MemberChange> changes() {
    return changes;
  }

  /** The membership that its operator has read. */
  public Membership base() {
    return base;
  }

  public long readIndex() {
    return readIndex;
  }

  public boolean isForced() {
    return forced;
  }

  public long askedAt() {
    return askedAt;
  }

  /** A node has said which index it went by. */
  public void wasRead(long index) {
    readIndex = index;
  }

  /** That node is asked. */
  public void askOf(int slot) {
    askedOf.add(slot);
    calls++;
  }

  /** How often a node was asked for it. */
  public int calls() {
    return calls;
  }

  /** A joint configuration is in a log that nobody else has asked for. */
  public void decided() {
    decided = true;
  }

  /** Whether the one call that was ever made has led to that. */
  public boolean isDecidedAtOnce() {
    return decided && calls == 1;
  }

  /** It has ended so that nothing more may come of it. */
  public void end() {
    over = true;
  }

  /** Whether that node may still append something for it. */
  public boolean mayBeDoneBy(int slot) {
    return !over && askedOf.contains(slot);
  }

  /** Whether another operator wants the same. */
  public boolean isLike(RequestedMembershipChange other) {
    return changes.equals(other.changes);
  }

  /** Those that are to come in. */
  public Set<NodeId> newcomers() {
    return added.keySet();
  }

  /** Whether that node is to come in. */
  public boolean adds(NodeId id) {
    return added.containsKey(id);
  }

  /** Whether it could change who votes. */
  public boolean concernsVoters() {
    return !roles.isEmpty() || !removed.isEmpty();
  }

  /** Who votes when it is done; one that comes in does so with whatever directory it has. */
  public Membership plan() {
    Map<NodeId, Member> voters = new TreeMap<>();
    ReferenceQuorum.incoming(base).forEach(voter -> voters.put(voter.id(), voter.as(Role.VOTER)));
    voters.keySet().removeIf(id -> removed.get(id) == Role.VOTER);
    roles.forEach(
        (id, role) -> {
          Member known = removed.containsKey(id) ? null : base.member(id);
          if (role == Role.LEARNER) {
            voters.remove(id);
          } else {
            voters.putIfAbsent(
                id, known == null ? Member.voter(id, Names.address(id)) : known.as(role));
          }
        });
    return voters.isEmpty() ? base : new Membership(List.copyOf(voters.values()), base.settings());
  }

  /** Whether a member is the one that is to go, and not the directory that takes its place. */
  private boolean goes(Member member) {
    if (!isRenewed(member.id())) {
      return removed.get(member.id()) == member.role();
    }
    Member old = base.member(member.id());
    return old != null && Objects.equals(old.incarnation(), member.incarnation());
  }

  private boolean isRenewed(NodeId id) {
    return removed.containsKey(id) && added.containsKey(id);
  }

  /** Whether all that it asks for is so there. */
  public boolean isTrueOf(Membership done) {
    return !done.isJoint()
        && done.members().stream().noneMatch(this::goes)
        && all(added, done, (member, address) -> member.address().equals(address))
        && all(moved, done, (member, address) -> member.address().equals(address))
        && all(roles, done, (member, role) -> member.role() == role)
        && all(described, done, RequestedMembershipChange::isDescribed)
        && (settings == null || hasBounds(done.settings(), settings));
  }

  private static <V> boolean all(
      Map<NodeId, V> wished, Membership done, BiPredicate<Member, V> isSo) {
    return wished.entrySet().stream()
        .allMatch(
            one -> {
              Member member = done.member(one.getKey());
              return member != null && isSo.test(member, one.getValue());
            });
  }

  private static boolean isDescribed(Member member, MemberChange.@Nullable Describe as) {
    return as != null
        && member.priority() == as.priority()
        && member.attributes().equals(as.attributes());
  }

  /** But for the levels, which are no operator's here. */
  public static boolean hasBounds(GroupSettings one, GroupSettings other) {
    return one.sessionLifetimeNanos() == other.sessionLifetimeNanos()
        && one.maxSessions() == other.maxSessions()
        && one.maxRepliesPerSession() == other.maxRepliesPerSession()
        && one.maxReplyBytes() == other.maxReplyBytes()
        && one.leaseBoundNanos() == other.leaseBoundNanos();
  }

  /** Whether each difference between one that is not joint and the next one was asked for. */
  public boolean explains(Membership before, Membership after) {
    for (Member old : before.members()) {
      Member now = MembershipTransitionRules.same(after, old);
      boolean wasAnAttempt = isRenewed(old.id()) && old.role() == Role.LEARNER;
      if (now == null ? !goes(old) && !wasAnAttempt : !explains(old, now)) {
        return false;
      }
    }
    for (Member now : after.members()) {
      if (MembershipTransitionRules.same(before, now) == null && !comes(before, now)) {
        return false;
      }
    }
    return hasBounds(after.settings(), before.settings())
        || (settings != null && hasBounds(after.settings(), settings));
  }

  /** The new directory of an id is all that the old one was. */
  private boolean comes(Membership before, Member now) {
    Member old = isRenewed(now.id()) ? before.member(now.id()) : null;
    return now.address().equals(added.get(now.id()))
        && now.priority() == (old == null ? 0 : old.priority())
        && now.attributes().equals(old == null ? List.of() : old.attributes());
  }

  private boolean explains(Member old, Member now) {
    boolean role =
        switch (now.role()) {
          case VOTER, LEARNER -> now.role() == old.role();
          case JOINING -> roles.get(now.id()) == Role.VOTER && !goes(old);
          case DEMOTING -> roles.get(now.id()) == Role.LEARNER;
          case LEAVING -> goes(old);
        };
    boolean address =
        now.address().equals(old.address())
            || now.address().equals((isRenewed(now.id()) ? added : moved).get(now.id()));
    boolean isAsBefore =
        now.priority() == old.priority() && now.attributes().equals(old.attributes());
    return role && address && (isAsBefore || isDescribed(now, described.get(now.id())));
  }

  @Override
  public String toString() {
    return changes + (readIndex < 0 ? "" : " at " + readIndex) + (forced ? ", forced" : "");
  }
}
