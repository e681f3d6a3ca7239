package io.bowline.raft.core;

import io.bowline.raft.model.Peer;
import org.jspecify.annotations.Nullable;

/**
 * The state that belongs to one term, whichever roles this node plays in it. It dies with the term
 * (§5.1).
 */
final class TermState {
  private final long number;
  private @Nullable Peer votedFor;
  private boolean saved;
  private @Nullable Peer leader;

  /** The replication of which an AppendEntries has matched last, and how far this term's have. */
  private int followedReplication;

  private long verified;

  /** The last hint that the leader is gone which has counted. */
  private long hintedAt = Long.MIN_VALUE;

  private long hintedConnection;

  private TermState(long number, @Nullable Peer votedFor, boolean saved) {
    this.number = number;
    this.votedFor = votedFor;
    this.saved = saved;
  }

  /** The term in which this process finds itself; its ballot is durable. */
  static TermState recovered(long number, @Nullable Peer votedFor) {
    return new TermState(number, votedFor, true);
  }

  /** A later term: nobody leads it yet, nobody has this node's vote, and the disk knows neither. */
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

  /** Whether a write was issued for all that the ballot says. */
  boolean isSaved() {
    return saved;
  }

  /** Such a write is being issued. */
  void saved() {
    saved = true;
  }

  // ---- leader

  /** As seen in whichever role; null if nobody was heard. */
  @Nullable Peer leader() {
    return leader;
  }

  /** That one leads this term. */
  void leads(Peer peer) {
    Invariant.ONE_LEADER_PER_TERM.require(leader == null || leader.equals(peer), number, number);
    leader = peer;
  }

  /** protocol 30: one hint counts in so long, and none of an older connection than one that has. */
  boolean takesHint(long connection, long now, long pause) {
    if (connection <= hintedConnection || hintedAt > now - pause) {
      return false;
    }
    hintedAt = now;
    hintedConnection = connection;
    return true;
  }

  // ---- what the leader was seen to agree with; a node that campaigned in vain follows it again

  int followedReplication() {
    return followedReplication;
  }

  /** How far this log is known to be that of this term's leader. */
  long verified() {
    return verified;
  }

  /** That replication has matched so far; a new one begins anew, also lower. */
  void verified(int replication, long index) {
    verified = replication == followedReplication ? Math.max(verified, index) : index;
    followedReplication = replication;
  }
}
