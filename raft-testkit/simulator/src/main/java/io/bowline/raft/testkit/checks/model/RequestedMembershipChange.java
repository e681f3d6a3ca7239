package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.engine.Names;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/// An operator's request to change the membership, modelled from the documented behaviour of
/// `RaftAdmin` and independently of its implementation. The checks use it to decide whether the
/// request could have caused a membership entry, and whether a membership contains everything
/// requested.
public final class RequestedMembershipChange {
  private final List<MemberChange> changes;
  private final Membership base;
  private final boolean forced;
  private final long askedAt;

  /// The address of each node to add.
  private final Map<NodeId, String> added = new TreeMap<>();

  private final Map<NodeId, Role> roles = new TreeMap<>();

  /// The role of each node to remove. The ID alone is ambiguous: while a voter is being replaced
  /// under the same node ID, its replacement is listed as a learner.
  private final Map<NodeId, Role> removed = new TreeMap<>();

  private final Map<NodeId, String> moved = new TreeMap<>();
  private final Map<NodeId, MemberChange.Describe> described = new TreeMap<>();
  private final Set<Integer> sentTo = new TreeSet<>();
  private @Nullable GroupSettings settings;

  /// The requested feature level, or 0 if the request does not raise it.
  private int featureLevel;

  /// The requested application level, or 0 if the request does not raise it.
  private int applicationLevel;

  private long readIndex;
  private int calls;
  private boolean decided;
  private boolean finished;
  private boolean abandoned;

  /// Creates a request based on the membership that the operator has read.
  ///
  /// @param readIndex the log index of that membership, which must still be current when the change
  ///   is made; negative if the receiving node chooses the index
  public RequestedMembershipChange(
      List<MemberChange> changes, Membership base, long readIndex, boolean forced, long askedAt) {
    this.changes = List.copyOf(changes);
    this.base = base;
    this.readIndex = readIndex;
    this.forced = forced;
    this.askedAt = askedAt;
    changes.forEach(this::recordChange);
  }

  /// Whether this request was sent to the slot and removes or demotes the given ID.
  public boolean revokesVote(int slot, NodeId id) {
    return sentTo.contains(slot) && (removed.containsKey(id) || roles.get(id) == Role.LEARNER);
  }

  private void recordChange(MemberChange change) {
    switch (change) {
      case MemberChange.AddVoter add -> {
        added.put(add.id(), add.address());
        roles.put(add.id(), Role.VOTER);
      }
      case MemberChange.AddLearner add -> added.put(add.id(), add.address());
      case MemberChange.Promote promote -> roles.put(promote.id(), Role.VOTER);
      case MemberChange.Demote demote -> roles.put(demote.id(), Role.LEARNER);
      case MemberChange.Remove remove -> removed.put(remove.id(), Role.VOTER);
      case MemberChange.RemoveLearner remove -> removed.put(remove.id(), Role.LEARNER);
      case MemberChange.Replace replace -> recordChange(replace);
      case MemberChange.Move move -> moved.put(move.id(), move.address());
      case MemberChange.Describe describe -> described.put(describe.id(), describe);
      case MemberChange.Settings set -> settings = set.settings();
      case MemberChange.RaiseFeatureLevel raise -> featureLevel = raise.level();
      case MemberChange.RaiseApplicationLevel raise -> applicationLevel = raise.level();
    }
  }

  private void recordChange(MemberChange.Replace replace) {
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

  /// Returns the membership on which the operator based the request.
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

  /// Records the log index of the membership on which the node says that it based this change.
  public void setExpectedIndex(long index) {
    readIndex = index;
  }

  /// Records that the request was sent to the node.
  public void recordSentTo(int slot) {
    sentTo.add(slot);
    calls++;
  }

  /// Returns how often the request has been sent.
  public int calls() {
    return calls;
  }

  /// Records that a leader has appended a joint configuration that no other request could have
  /// caused.
  public void decided() {
    decided = true;
  }

  /// Whether the request was sent only once and its joint configuration was appended.
  public boolean wasAppendedOnOnlyAttempt() {
    return decided && calls == 1;
  }

  /// Marks the request as finished, so it must cause no further entries.
  public void end() {
    finished = true;
  }

  /// Records that the leader gave the request up, possibly after it had added learners.
  public void abandon() {
    abandoned = true;
  }

  /// Whether the node may have appended this request's learners before it gave the request up. The
  /// checks see an entry only when it is written, which a stalled disk delays.
  public boolean mayHaveLeftLearners(int slot) {
    return abandoned && !added.isEmpty() && sentTo.contains(slot);
  }

  /// Whether the node may still append an entry for this request.
  public boolean mayBeDoneBy(int slot) {
    return !finished && sentTo.contains(slot);
  }

  /// Whether the other request asks for the same changes.
  public boolean hasSameChanges(RequestedMembershipChange other) {
    return changes.equals(other.changes);
  }

  /// Returns the IDs of the nodes to add.
  public Set<NodeId> newcomers() {
    return added.keySet();
  }

  /// Whether the request adds the node.
  public boolean adds(NodeId id) {
    return added.containsKey(id);
  }

  /// Whether the request could change the set of voters.
  public boolean concernsVoters() {
    return !roles.isEmpty() || !removed.isEmpty();
  }

  /// Returns the voters after the change. The data directory ID (incarnation) of an added node is
  /// not known yet, so it matches any replica with that node ID.
  public Membership plannedVoters() {
    Map<NodeId, Member> voters = new TreeMap<>();
    ReferenceQuorum.incoming(base).forEach(voter -> voters.put(voter.id(), voter.as(Role.VOTER)));
    voters.keySet().removeIf(id -> removed.get(id) == Role.VOTER);
    roles.forEach((id, role) -> {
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

  /// Whether the request removes this member, as opposed to its replacement with the same ID.
  private boolean removes(Member member) {
    if (!isRenewed(member.id())) {
      return removed.get(member.id()) == member.role();
    }
    Member old = base.member(member.id());
    return old != null && Objects.equals(old.incarnation(), member.incarnation());
  }

  private boolean isRenewed(NodeId id) {
    return removed.containsKey(id) && added.containsKey(id);
  }

  /// Whether the membership contains all requested changes.
  public boolean isSatisfiedBy(Membership done) {
    return !done.isJoint()
        && done.members().stream().noneMatch(this::removes)
        && all(added, done, (member, address) -> member.address().equals(address))
        && all(moved, done, (member, address) -> member.address().equals(address))
        && all(roles, done, (member, role) -> member.role() == role)
        && all(described, done, RequestedMembershipChange::isDescribed)
        && done.settings().featureLevel() >= featureLevel
        && done.settings().applicationLevel() >= applicationLevel
        && (settings == null || haveSameLimits(done.settings(), settings));
  }

  private static <V> boolean all(
      Map<NodeId, V> requested, Membership done, BiPredicate<Member, V> condition) {
    return requested.entrySet().stream()
        .allMatch(one -> {
          Member member = done.member(one.getKey());
          return member != null && condition.test(member, one.getValue());
        });
  }

  private static boolean isDescribed(Member member, MemberChange.@Nullable Describe as) {
    return as != null
        && member.priority() == as.priority()
        && member.attributes().equals(as.attributes());
  }

  /// Whether two sets of group settings are equal apart from their feature levels (protocol
  /// versions).
  private static boolean haveSameLimits(GroupSettings one, GroupSettings other) {
    return one.sessionLifetimeNanos() == other.sessionLifetimeNanos()
        && one.maxSessions() == other.maxSessions()
        && one.maxRepliesPerSession() == other.maxRepliesPerSession()
        && one.maxReplyBytes() == other.maxReplyBytes()
        && one.leaseBoundNanos() == other.leaseBoundNanos();
  }

  /// Whether this request accounts for every difference between a non-joint membership and its
  /// successor.
  public boolean explains(Membership before, Membership after) {
    for (Member old : before.members()) {
      Member now = MembershipTransitionRules.findReplica(after, old);
      boolean wasAnAttempt = isRenewed(old.id()) && old.role() == Role.LEARNER;
      if (now == null ? !removes(old) && !wasAnAttempt : !explains(old, now)) {
        return false;
      }
    }
    for (Member now : after.members()) {
      if (MembershipTransitionRules.findReplica(before, now) == null
          && !explainsAddition(before, now)) {
        return false;
      }
    }
    int levelAfter = after.settings().featureLevel();
    if (levelAfter != before.settings().featureLevel() && levelAfter != featureLevel) {
      return false;
    }
    int enabled = after.settings().applicationLevel();
    if (enabled != before.settings().applicationLevel() && enabled != applicationLevel) {
      return false;
    }
    return haveSameLimits(after.settings(), before.settings())
        || (settings != null && haveSameLimits(after.settings(), settings));
  }

  /// Whether the request adds this member. A member that replaces one with the same node ID
  /// inherits its priority and attributes.
  private boolean explainsAddition(Membership before, Member now) {
    Member old = isRenewed(now.id()) ? before.member(now.id()) : null;
    return now.address().equals(added.get(now.id()))
        && now.priority() == (old == null ? 0 : old.priority())
        && now.attributes().equals(old == null ? List.of() : old.attributes());
  }

  private boolean explains(Member old, Member now) {
    boolean role =
        switch (now.role()) {
          case VOTER, LEARNER -> now.role() == old.role();
          case JOINING -> roles.get(now.id()) == Role.VOTER && !removes(old);
          case DEMOTING -> roles.get(now.id()) == Role.LEARNER;
          case LEAVING -> removes(old);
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
