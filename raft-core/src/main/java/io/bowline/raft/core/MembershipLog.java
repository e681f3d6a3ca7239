package io.bowline.raft.core;

import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.LogShape;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Memberships by index. One is in force from when its entry is appended until truncated (§6). Votes
 * are counted by the one in force; a member is removed only when that is committed (identity 13,
 * 14).
 */
final class MembershipLog {
  /** Oldest first; the first one is committed, and at the beginning the founding record. */
  private final List<MembershipAt> known = new ArrayList<>();

  private final Peer self;

  /** The first one stands in for one that was lost with the snapshots (protocol 27). */
  private boolean isGuessed;

  private boolean selfIsRemoved;
  private boolean isJoint;
  private boolean selfVotes;
  private boolean selfCampaigns;
  private boolean selfDecidesAlone;

  MembershipLog(Peer self, Membership founding, List<MembershipAt> later) {
    this.self = self;
    known.add(new MembershipAt(EntryId.ZERO, founding));
    known.addAll(later);
    changed();
  }

  /** The snapshot's stands for all before it; those behind it are in the log. */
  static List<MembershipAt> known(@Nullable SnapshotMeta snapshot, LogShape log) {
    if (snapshot == null || snapshot.membership().id().index() == 0) {
      return log.memberships();
    }
    List<MembershipAt> known = new ArrayList<>(List.of(snapshot.membership()));
    for (MembershipAt later : log.memberships()) {
      if (later.id().index() > snapshot.membership().id().index()) {
        known.add(later);
      }
    }
    return known;
  }

  /** In force since it was appended. */
  Membership effective() {
    return newest().membership();
  }

  long effectiveIndex() {
    return newest().id().index();
  }

  void append(MembershipAt entry) {
    known.add(entry);
    changed();
  }

  /**
   * A snapshot's takes the place of all that are not committed.
   *
   * @return whether another one is in force
   */
  boolean install(MembershipAt entry, long commitIndex) {
    Membership before = effective();
    truncate(commitIndex + 1);
    learn(entry);
    if (entry.id().index() > effectiveIndex()) {
      append(entry);
    }
    return !effective().equals(before);
  }

  /** What stood before the log is not known: the first membership may be any older one. */
  void guessed() {
    isGuessed = true;
    changed();
  }

  /**
   * The membership of a snapshot that reaches the log: it is committed, and no later one is
   * missing.
   *
   * <p>Without the rule: n1 n2 n3 have grown to five, and n1 loses its snapshots. It gets its state
   * back from the leader and goes by the founding record, by which n1 and n2 are a majority.
   */
  void learn(MembershipAt entry) {
    if (isGuessed) {
      known.remove(0);
      known.removeIf(older -> older.id().index() <= entry.id().index());
      known.add(0, entry);
      isGuessed = false;
      changed();
    }
  }

  /** Drops those from {@code first} on; the one before them is in force again. */
  void truncate(long first) {
    while (effectiveIndex() >= first) {
      Invariant.COMMITTED_MEMBERSHIP_STAYS.require(known.size() > 1, first, effectiveIndex());
      known.remove(known.size() - 1);
    }
    changed();
  }

  /** Everything up to there is committed: older memberships say nothing any more. */
  void committed(long index) {
    while (known.size() > 1 && known.get(1).id().index() <= index) {
      known.remove(0);
      isGuessed = false;
      changed();
    }
  }

  /** The newest one that is known to be committed. */
  MembershipAt committed() {
    return known.get(0);
  }

  /** What the newest membership at or below that index allows a lease. */
  long leaseBoundAt(long index) {
    int at = known.size() - 1;
    while (at >= 0 && known.get(at).id().index() > index) {
      at--;
    }
    return at < 0 ? 0 : known.get(at).membership().settings().leaseBoundNanos();
  }

  /**
   * Whether the committed membership, and with it the group's settings, was lost with the
   * snapshots.
   */
  boolean isGuessed() {
    return isGuessed;
  }

  /** The largest lease bound of any known membership, in nanoseconds. */
  long longestLease() {
    return known.stream()
        .mapToLong(at -> at.membership().settings().leaseBoundNanos())
        .max()
        .orElse(0);
  }

  /** How many voters but that one come before this node: by priority, then by their order. */
  int rankBeside(NodeId leader) {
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

  /** Whether the lot falls on this node, among the voters of the highest priority. */
  boolean fallsOnSelf(int lot) {
    List<Member> voters = effective().members().stream().filter(one -> one.role().votes()).toList();
    int highest = voters.stream().mapToInt(Member::priority).max().orElse(0);
    List<Member> first = voters.stream().filter(one -> one.priority() == highest).toList();
    return !first.isEmpty() && self.equals(first.get(Math.floorMod(lot, first.size())).peer());
  }

  /** Whether two majorities have to agree. */
  boolean isJoint() {
    return isJoint;
  }

  /** Whether no membership waits for its commit. */
  boolean isSettled() {
    return known.size() == 1;
  }

  /** A committed membership named it once, and the newest committed one does not (identity 14). */
  boolean isRemoved(Peer peer) {
    return committed().membership().removedAt(peer.incarnation()).isPresent();
  }

  /** Another member has such proof of this directory. */
  void selfIsRemoved() {
    selfIsRemoved = true;
    changed();
  }

  /** The directory's position in the effective membership, or one behind the last if it is none. */
  int slot(Peer peer) {
    List<Member> members = effective().members();
    int slot = 0;
    while (slot < members.size() && !members.get(slot).is(peer)) {
      slot++;
    }
    return slot;
  }

  /** Whether its votes, rounds and acknowledgements count (identity 13). */
  boolean counts(Peer peer) {
    return effective().names(peer);
  }

  /** Whether the membership in force counts this directory. */
  boolean selfVotes() {
    return selfVotes;
  }

  /**
   * Voters campaign, and who was one until a membership that may not be committed (protocol 25).
   *
   * <p>Without the second: n1 of n1 n2 appends that n2 is the only voter, and restarts before n2
   * has that entry. n2 needs the vote of n1, whose log is longer; and n1 would never ask.
   */
  boolean selfCampaigns() {
    return selfCampaigns;
  }

  /** Whether it is the only voter: nobody else could be elected. */
  boolean selfDecidesAlone() {
    return selfDecidesAlone;
  }

  private boolean selfVotesIn(MembershipAt entry) {
    Member member = entry.membership().member(self);
    return member != null && member.role().votes();
  }

  private void changed() {
    isJoint = effective().isJoint();
    selfVotes = selfVotesIn(newest());
    boolean voted = !isSettled() && selfVotesIn(known.get(known.size() - 2));
    selfCampaigns = (selfVotes || voted) && !isGuessed && !selfIsRemoved;
    selfDecidesAlone =
        selfVotes && effective().members().stream().filter(m -> m.role().votes()).count() == 1;
  }

  private MembershipAt newest() {
    return known.get(known.size() - 1);
  }
}
