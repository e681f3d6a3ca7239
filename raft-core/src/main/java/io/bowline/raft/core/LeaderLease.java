package io.bowline.raft.core;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.Peer;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The leader's side of a lease (protocol 31, 32): until when a quorum has promised to elect nobody
 * else, and who has heard that it need not keep that any more.
 */
final class LeaderLease {

  /** So much of a promise is not counted: the voter's clock may be faster than the leader's. */
  private static final int DRIFT_PARTS = 10;

  private final CoreState state;
  private final Set<Peer> released = new LinkedHashSet<>();

  /** The membership by which promises are counted, and the first round that began under it. */
  private long membershipIndex = -1;

  private long firstRound;

  /** By the position in that membership. */
  private long[] promisedUntil = new long[0];

  private long until = Long.MIN_VALUE;
  private boolean wasAsked;
  private boolean isStopped;

  LeaderLease(CoreState state) {
    this.state = state;
  }

  private long bound() {
    return state.members.effective().settings().leaseBoundNanos();
  }

  /** No longer than an election timeout: a leader that dies costs no more than it does anyway. */
  private long length() {
    return isStopped ? 0 : Math.min(bound(), state.config.electionTimeoutNanos());
  }

  /** What that round asks for. */
  long roundBegins(long round) {
    if (length() > 0 && membershipIndex != state.members.effectiveIndex()) {
      membershipIndex = state.members.effectiveIndex();
      firstRound = round;
      until = Long.MIN_VALUE;
      promisedUntil = new long[state.members.effective().members().size()];
      Arrays.fill(promisedUntil, Long.MIN_VALUE);
      wasAsked = true;
    }
    return length();
  }

  /** A promise began after its round was sent, and so ends after what is counted here. */
  void promised(Peer voter, Message.HeartbeatReply reply, long sentAt) {
    if (reply.promisedNanos() == 0 || !isCounted() || reply.round() < firstRound) {
      return;
    }
    long promised = Math.min(reply.promisedNanos(), length());
    int slot = state.members.slot(voter);
    promisedUntil[slot] = Math.max(promisedUntil[slot], sentAt + promised - promised / DRIFT_PARTS);
    int own = state.members.slot(state.selfPeer());
    if (own < promisedUntil.length) {
      promisedUntil[own] = Long.MAX_VALUE; // it votes for another only when it leads no more
    }
    until = Quorum.agreedIndex(state.members.effective(), promisedUntil);
  }

  private boolean isCounted() {
    return !isStopped && membershipIndex == state.members.effectiveIndex();
  }

  /** Whether nobody else can have been elected by now. */
  boolean holds() {
    return isCounted() && state.now() < until;
  }

  // ---- its end

  /** Also who was never asked by this leader may keep a promise, for it has started lately. */
  private boolean mayBind() {
    return wasAsked || bound() > 0;
  }

  /** Ends it for the rest of the term, and tells each voter that has not answered that. */
  void release() {
    isStopped = true;
    if (!mayBind()) {
      return;
    }
    for (Member member : state.members.effective().members()) {
      Peer voter = member.peer();
      if (voter != null && member.role().votes() && !isFree(voter)) {
        state.sendWhenBallotDurable(voter, new Message.Release(state.self(), state.term()));
      }
    }
  }

  void released(Peer voter) {
    released.add(voter);
  }

  private boolean isFree(Peer voter) {
    return released.contains(voter) || voter.equals(state.selfPeer());
  }

  /** Whether that one would campaign, and a quorum would vote. */
  boolean letsElect(Peer successor) {
    return !mayBind()
        || (isFree(successor) && Quorum.isReached(state.members.effective(), this::isFree));
  }
}
