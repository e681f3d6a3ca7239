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
 * The latest committed membership and all later ones in the log. The newest is the
 * <em>effective</em> membership: it applies as soon as it is appended, and is undone if its entry
 * is truncated (§6). Quorums use the effective membership, but a replica counts as removed only
 * once its removal commits (identity 13, 14).
 */
final class MembershipLog {
  /** Memberships, oldest first. The first is committed; initially it is the bootstrap record. */
  private final List<MembershipAt> known = new ArrayList<>();

  private final Peer self;

  /**
   * Whether the first membership is a placeholder for one lost with the snapshots (protocol 27).
   */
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

  /** Returns the snapshot's membership, if any, followed by the later ones in the log. */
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

  /** Returns the newest membership, whether or not it is committed. */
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
   * Replaces all uncommitted memberships with that of a snapshot.
   *
   * @return whether the effective membership changed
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

  /** Records that the membership at the start of the log is unknown. The node must not campaign. */
  void guessed() {
    isGuessed = true;
    changed();
  }

  /**
   * Replaces a lost membership with that of a snapshot which reaches the start of the log.
   *
   * <p>Restoring only the state machine would be unsafe. If a group has grown from three voters to
   * five, a node that fell back to the bootstrap record would treat two votes as a majority.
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

  /** Discards memberships at or above {@code first}, making the previous one effective again. */
  void truncate(long first) {
    while (effectiveIndex() >= first) {
      Invariant.COMMITTED_MEMBERSHIP_STAYS.require(known.size() > 1, first, effectiveIndex());
      known.remove(known.size() - 1);
    }
    changed();
  }

  /** Discards the memberships that are superseded at the given commit index. */
  void committed(long index) {
    while (known.size() > 1 && known.get(1).id().index() <= index) {
      known.remove(0);
      isGuessed = false;
      changed();
    }
  }

  /** Returns the newest membership known to be committed. */
  MembershipAt committed() {
    return known.get(0);
  }

  /** Returns the lease bound, in nanoseconds, of the newest membership at or below the index. */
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

  /**
   * Counts the voters, except the leader, that outrank this node by priority and then by position.
   */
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

  /**
   * Returns whether the hash selects this node from the voters with the highest priority (protocol
   * 39).
   */
  boolean fallsOnSelf(int lot) {
    List<Member> voters = effective().members().stream().filter(one -> one.role().votes()).toList();
    int highest = voters.stream().mapToInt(Member::priority).max().orElse(0);
    List<Member> first = voters.stream().filter(one -> one.priority() == highest).toList();
    return !first.isEmpty() && self.equals(first.get(Math.floorMod(lot, first.size())).peer());
  }

  /**
   * Returns whether the effective membership is a joint configuration, which needs two majorities.
   */
  boolean isJoint() {
    return isJoint;
  }

  /** Returns whether the effective membership is committed. */
  boolean isSettled() {
    return known.size() == 1;
  }

  /** Returns whether the committed membership lists the replica as removed (identity 14). */
  boolean isRemoved(Peer peer) {
    return committed().membership().removedAt(peer.incarnation()).isPresent();
  }

  /** Records a peer's report that this replica's removal has committed. */
  void selfIsRemoved() {
    selfIsRemoved = true;
    changed();
  }

  /**
   * Returns a replica's position in the effective membership, or the member count if it is absent.
   */
  int slot(Peer peer) {
    List<Member> members = effective().members();
    int slot = 0;
    while (slot < members.size() && !members.get(slot).is(peer)) {
      slot++;
    }
    return slot;
  }

  /** Returns whether the effective membership includes this exact incarnation (identity 13). */
  boolean counts(Peer peer) {
    return effective().names(peer);
  }

  /** Returns whether this replica is a voter in the effective membership. */
  boolean selfVotes() {
    return selfVotes;
  }

  /**
   * Returns whether this replica may campaign. A departing voter may do so until its departure
   * commits (protocol 25).
   *
   * <p>Otherwise a group could deadlock. Suppose n1 appends an entry that leaves n2 as the only
   * voter, and restarts before sending it. Then n2 still needs the vote of n1, which refuses
   * because its log is longer, and n1 never campaigns.
   */
  boolean selfCampaigns() {
    return selfCampaigns;
  }

  /** Returns whether this replica is the only voter. */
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
