package io.bowline.raft.core;

import io.bowline.raft.model.Peer;
import org.jspecify.annotations.Nullable;

/// The state of one term: this node's vote, the leader, and how far the local log is known to match
/// the leader's. It survives role changes within the term, and is replaced when the term changes
/// (§5.1).
final class TermState {
  private final long number;
  private @Nullable Peer votedFor;
  private boolean saved;
  private @Nullable Peer leader;

  /// The stream ID in the last AppendEntries message that matched the local log. The leader uses a
  /// new ID after each reconnection.
  private int verifiedStreamId;

  private long verifiedIndex;

  /// When this node last acted on a hint from the transport that the leader's process had exited.
  private long hintedAt = Long.MIN_VALUE;

  private long hintedConnection;

  private TermState(long number, @Nullable Peer votedFor, boolean saved) {
    this.number = number;
    this.votedFor = votedFor;
    this.saved = saved;
  }

  /// Returns the state for the term and vote that were read from disk at startup.
  static TermState recovered(long number, @Nullable Peer votedFor) {
    return new TermState(number, votedFor, true);
  }

  /// Returns the state of a later term, which has no leader or vote and is not yet persisted.
  TermState next(long later) {
    Invariant.TERM_GROWS.require(later > number, later, number);
    return new TermState(later, null, false);
  }

  long number() {
    return number;
  }

  // ---- vote

  @Nullable Peer votedFor() {
    return votedFor;
  }

  boolean mayVoteFor(Peer candidate) {
    return votedFor == null || votedFor.equals(candidate);
  }

  void voteFor(Peer candidate) {
    Invariant.ONE_VOTE_PER_TERM.require(mayVoteFor(candidate), number, number);
    saved &= votedFor != null;
    votedFor = candidate;
  }

  /// Returns whether a write was issued for the current term and vote. It may not be durable yet.
  boolean isSaved() {
    return saved;
  }

  /// Records that a write of the term and vote is being issued.
  void markSaved() {
    saved = true;
  }

  // ---- leader

  /// Returns this term's leader, or null if none is known.
  @Nullable Peer leader() {
    return leader;
  }

  /// Records this term's leader.
  void setLeader(Peer peer) {
    Invariant.ONE_LEADER_PER_TERM.require(leader == null || leader.equals(peer), number, number);
    leader = peer;
  }

  /// Returns whether to act on the transport's suspicion that the leader's process has exited. To
  /// limit needless elections, at most one report is accepted per `pause` nanoseconds, and it must
  /// concern a newer connection than the last accepted report (protocol.md rule 30).
  boolean tryAcceptExitHint(long connection, long now, long pause) {
    if (connection <= hintedConnection || hintedAt > now - pause) {
      return false;
    }
    hintedAt = now;
    hintedConnection = connection;
    return true;
  }

  // ---- verified log prefix; kept here so that it survives a failed pre-vote

  int verifiedStreamId() {
    return verifiedStreamId;
  }

  /// Returns the index up to which the local log is known to match the leader's.
  long verifiedIndex() {
    return verifiedIndex;
  }

  /// Records that the local log matches the leader's up to the index. If the leader has restarted
  /// replication under a new stream ID, the index replaces the recorded one even if it is lower.
  void recordVerifiedIndex(int replication, long index) {
    verifiedIndex = replication == verifiedStreamId ? Math.max(verifiedIndex, index) : index;
    verifiedStreamId = replication;
  }
}
