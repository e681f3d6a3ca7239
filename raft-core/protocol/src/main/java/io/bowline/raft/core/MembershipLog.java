package io.bowline.raft.core;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The latest committed membership and all later ones in the log. The newest is the *effective*
/// membership: it applies as soon as it is appended, and is undone if its entry is truncated (§6).
/// Quorums use the effective membership, but a replica counts as removed only once its removal
/// commits (identity.md rules 13, 14).
final class MembershipLog {
  /// The known memberships, oldest first. The first one is always committed, and starts out as the
  /// group's initial membership.
  private final List<MembershipAt> memberships = new ArrayList<>();

  private final Peer self;

  /// Whether the committed membership is unknown because the snapshots that held it were lost. If
  /// so, the first element of `memberships` is only a placeholder (protocol.md rule 27).
  private boolean isCommittedMembershipLost;

  private boolean selfIsRemoved;
  private boolean isJoint;
  private boolean selfIsVoter;
  private boolean selfMayCampaign;
  private boolean selfIsOnlyVoter;

  MembershipLog(Peer self, Membership bootstrapRecord, List<MembershipAt> later) {
    this.self = self;
    memberships.add(new MembershipAt(EntryId.ZERO, bootstrapRecord));
    memberships.addAll(later);
    updateDerivedState();
  }

  /// Returns the snapshot's membership, if any, followed by the later ones in the log.
  static List<MembershipAt> fromStorage(@Nullable SnapshotMeta snapshot, LogShape log) {
    if (snapshot == null || snapshot.membership().id().index() == 0) {
      return log.memberships();
    }
    List<MembershipAt> memberships = new ArrayList<>(List.of(snapshot.membership()));
    for (MembershipAt later : log.memberships()) {
      if (later.id().index() > snapshot.membership().id().index()) {
        memberships.add(later);
      }
    }
    return memberships;
  }

  /// Returns the newest membership, whether or not it is committed.
  Membership effective() {
    return newest().membership();
  }

  long effectiveIndex() {
    return newest().id().index();
  }

  void append(MembershipAt entry) {
    memberships.add(entry);
    updateDerivedState();
  }

  /// Replaces all uncommitted memberships with that of a snapshot.
  ///
  /// @return whether the effective membership changed
  boolean install(MembershipAt entry, long commitIndex) {
    Membership before = effective();
    truncate(commitIndex + 1);
    recoverLost(entry);
    if (entry.id().index() > effectiveIndex()) {
      append(entry);
    }
    return !effective().equals(before);
  }

  /// Records that the membership at the start of the log is unknown. The node must not campaign.
  void markCommittedMembershipLost() {
    isCommittedMembershipLost = true;
    updateDerivedState();
  }

  /// Restores the committed membership after it was lost with this node's snapshots. It is taken
  /// from a received snapshot that leaves no gap before the local log.
  ///
  /// Restoring only the state machine would be unsafe. If a group has grown from three voters to
  /// five, a node that fell back to the initial membership would treat two votes as a majority.
  void recoverLost(MembershipAt entry) {
    if (isCommittedMembershipLost) {
      memberships.removeFirst();
      memberships.removeIf(older -> older.id().index() <= entry.id().index());
      memberships.add(0, entry);
      isCommittedMembershipLost = false;
      updateDerivedState();
    }
  }

  /// Discards memberships at or above `first`, making the previous one effective again.
  void truncate(long first) {
    while (effectiveIndex() >= first) {
      Invariant.COMMITTED_MEMBERSHIP_STAYS.require(memberships.size() > 1, first, effectiveIndex());
      memberships.removeLast();
    }
    updateDerivedState();
  }

  /// Discards the memberships that are superseded at the given commit index.
  void committed(long index) {
    while (memberships.size() > 1 && memberships.get(1).id().index() <= index) {
      memberships.remove(0);
      isCommittedMembershipLost = false;
      updateDerivedState();
    }
  }

  /// Returns the newest membership known to be committed.
  MembershipAt committed() {
    return memberships.getFirst();
  }

  /// Returns the longest leader lease, in nanoseconds, that the newest membership at or below the
  /// index allows.
  long leaseBoundAt(long index) {
    int at = memberships.size() - 1;
    while (at >= 0 && memberships.get(at).id().index() > index) {
      at--;
    }
    return at < 0 ? 0 : memberships.get(at).membership().settings().leaseBoundNanos();
  }

  /// Whether the committed membership, and with it the group's settings, was lost with the
  /// snapshots.
  boolean isCommittedMembershipLost() {
    return isCommittedMembershipLost;
  }

  /// Returns the longest leader lease, in nanoseconds, that the settings of any known membership
  /// allow.
  long longestLease() {
    return memberships.stream()
        .mapToLong(at -> at.membership().settings().leaseBoundNanos())
        .max()
        .orElse(0);
  }

  /// Returns how many other voters get to start an election before this node when the given leader
  /// exits. Voters are ordered by priority, then by position in the membership.
  int failoverRank(NodeId leader) {
    List<Member> members = effective().members();
    int own = slot(self);
    int priority = own < members.size() ? members.get(own).priority() : Integer.MIN_VALUE;
    int rank = 0;
    for (int i = 0; i < members.size(); i++) {
      Member other = members.get(i);
      boolean isAhead = other.priority() > priority || (other.priority() == priority && i < own);
      rank += isAhead && other.role().votes() && !other.id().equals(leader) ? 1 : 0;
    }
    return rank;
  }

  /// Returns whether this node should start an election as soon as the group starts. The hash of
  /// the group ID picks one of the voters with the highest priority, so all members pick the same
  /// one (protocol.md rule 39).
  boolean isStartupCandidate(int groupHash) {
    List<Member> voters = effective().members().stream().filter(one -> one.role().votes()).toList();
    int highest = voters.stream().mapToInt(Member::priority).max().orElse(0);
    List<Member> first = voters.stream().filter(one -> one.priority() == highest).toList();
    return !first.isEmpty()
        && self.equals(first.get(Math.floorMod(groupHash, first.size())).peer());
  }

  /// Returns whether the effective membership is a joint configuration, which needs two majorities.
  boolean isJoint() {
    return isJoint;
  }

  /// Returns whether the effective membership is committed.
  boolean isEffectiveCommitted() {
    return memberships.size() == 1;
  }

  /// Returns whether the committed membership lists the replica as removed (identity.md rule 14).
  boolean isRemoved(Peer peer) {
    return committed().membership().removedAt(peer.incarnation()).isPresent();
  }

  /// Records a peer's report that this replica's removal has committed.
  void markSelfRemoved() {
    selfIsRemoved = true;
    updateDerivedState();
  }

  /// Returns a replica's position in the effective membership, or the member count if it is absent.
  int slot(Peer peer) {
    List<Member> members = effective().members();
    int slot = 0;
    while (slot < members.size() && !members.get(slot).is(peer)) {
      slot++;
    }
    return slot;
  }

  /// Returns whether the effective membership lists this node ID with the same data directory ID
  /// (identity.md rule 13).
  boolean isMember(Peer peer) {
    return effective().names(peer);
  }

  /// Returns whether this replica is a voter in the effective membership.
  boolean selfIsVoter() {
    return selfIsVoter;
  }

  /// Returns whether this replica may campaign. A departing voter may do so until its departure
  /// commits (protocol.md rule 25).
  ///
  /// Otherwise a group could deadlock. Suppose n1 appends an entry that leaves n2 as the only
  /// voter, and restarts before sending it. Then n2 still needs the vote of n1, which refuses
  /// because its log is longer, and n1 never campaigns.
  boolean selfMayCampaign() {
    return selfMayCampaign;
  }

  /// Returns whether this replica is the only voter.
  boolean selfIsOnlyVoter() {
    return selfIsOnlyVoter;
  }

  private boolean selfVotesIn(MembershipAt entry) {
    Member member = entry.membership().member(self);
    return member != null && member.role().votes();
  }

  private void updateDerivedState() {
    isJoint = effective().isJoint();
    selfIsVoter = selfVotesIn(newest());
    boolean wasVoter =
        !isEffectiveCommitted() && selfVotesIn(memberships.get(memberships.size() - 2));
    selfMayCampaign = (selfIsVoter || wasVoter) && !isCommittedMembershipLost && !selfIsRemoved;
    selfIsOnlyVoter =
        selfIsVoter && effective().members().stream().filter(m -> m.role().votes()).count() == 1;
  }

  private MembershipAt newest() {
    return memberships.getLast();
  }
}
