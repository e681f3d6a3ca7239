package io.bowline.raft.core;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The candidate role (Raft paper, Figure 2). An election has two phases. The pre-vote asks the
/// members whether they would grant a vote, and changes no term (thesis §9.6). Only if a quorum
/// would does the candidate increment its term and request votes.
///
/// Pre-vote costs one round trip per election. Without it, a partitioned node would raise its term
/// at every timeout, and depose a healthy leader when it reconnects.
final class Candidate implements Role {
  private final CoreState state;
  private final long electionTimeout;

  /// Whether the leader requested this election. Such an election skips pre-vote, and voters answer
  /// even though they have a live leader.
  private final boolean isTransferTarget;

  private final boolean isFastFailover;

  /// Nanoseconds before an unanswered vote or pre-vote request is resent.
  private long retryInterval;

  private final long startedAt;

  /// Whether this candidate has given up its election so that a rival can win without a split vote.
  /// It then ignores pre-vote replies until its deadline starts an ordinary election.
  private boolean hasYielded;

  private long deadline;
  private boolean inVotePhase;
  private boolean ownVoteIsDurable;
  private long votedAt;
  private byte[] votes = new byte[0];
  private long retryAt;

  Candidate(CoreState state) {
    this(state, false, false);
  }

  /// Creates the candidate of a leadership transfer, after [Message.TimeoutNow] (thesis §3.10).
  static Candidate forTransfer(CoreState state) {
    return new Candidate(state, true, false);
  }

  /// Creates a candidate for an election that starts early because the transport suspects that the
  /// leader's process has exited. The candidate resends its requests quickly, because other voters
  /// may notice the exit later. It uses a quarter of the usual timeout, to recover sooner from a
  /// split vote (protocol.md rule 30).
  static Candidate forFastFailover(CoreState state) {
    return new Candidate(state, false, true);
  }

  private Candidate(CoreState state, boolean isTransferTarget, boolean isFastFailover) {
    this.state = state;
    this.isTransferTarget = isTransferTarget;
    this.startedAt = state.now();
    this.isFastFailover = isFastFailover;
    this.electionTimeout = state.randomElectionTimeout() / (isFastFailover ? 4 : 1);
    this.deadline = nextElectionDeadline();
  }

  private long nextElectionDeadline() {
    return state.now()
        + electionTimeout
        + (isFastFailover ? 0 : state.backoff.extraNanos(state.now()));
  }

  @Override
  public Role begin() {
    Invariant.CANDIDATE_IS_A_VOTER.require(
        state.members.selfMayCampaign(), state.term(), state.members.effectiveIndex());
    if (isTransferTarget || !state.config.preVote()) {
      startVotePhase();
      return this;
    }
    resetVotes();
    recordVote(state.selfPeer(), true);
    requestMissingVotes();
    return tallyVotes();
  }

  @Override
  public NodeRole name() {
    return NodeRole.CANDIDATE;
  }

  @Override
  public @Nullable NodeId leader() {
    return null;
  }

  @Override
  public boolean hasLiveLeader() {
    return false;
  }

  private void startVotePhase() {
    inVotePhase = true;
    if (!isTransferTarget) {
      state.backoff.onElection();
    }
    state.enterTerm(state.term() + 1);
    state.termState().voteFor(state.selfPeer());
    state.notifyRole(name(), leader());
    resetVotes();
    votedAt = state.now();
    state.persistTermAndVote();
    requestMissingVotes();
    // No deadline yet: the vote requests and the election timer wait until this node's own vote is
    // durable.
    deadline = NEVER;
    retryAt = NEVER;
  }

  private void resetVotes() {
    votes = new byte[state.members.effective().members().size()];
    retryInterval =
        isFastFailover ? state.config.failoverStaggerNanos() : state.config.heartbeatNanos();
  }

  // ---- requesting votes

  private void requestMissingVotes() {
    retryAt = state.now() + retryInterval;
    List<Member> members = state.members.effective().members();
    for (int i = 0; i < members.size(); i++) {
      Peer peer = members.get(i).peer();
      if (peer != null && votes[i] == Quorum.UNKNOWN && !peer.equals(state.selfPeer())) {
        sendRequest(peer);
      }
    }
  }

  private void sendRequest(Peer peer) {
    Message request =
        inVotePhase
            ? new Message.RequestVote(
                state.self(), state.term(), state.log.last(), isTransferTarget)
            : new Message.PreVote(state.self(), state.term() + 1, state.log.last());
    state.sendAfterTermAndVote(peer, request);
  }

  @Override
  public void onConnected(Peer peer) {
    int slot = state.members.slot(peer);
    if (slot < votes.length && votes[slot] == Quorum.UNKNOWN) {
      sendRequest(peer);
    }
  }

  @Override
  public long electionDeadline() {
    return deadline;
  }

  @Override
  public long wakeAtNanos() {
    return Math.min(deadline, retryAt);
  }

  /// Starts a new election if this one has timed out; otherwise resends unanswered requests when
  /// due.
  @Override
  public Role onTimer() {
    if (state.now() >= deadline) {
      return new Candidate(state);
    }
    if (state.now() >= retryAt) {
      retryInterval =
          isFastFailover ? retryInterval : state.backoff.nextRetryInterval(retryInterval);
      requestMissingVotes();
    }
    return this;
  }

  @Override
  public Role onDiskSpace(boolean available) {
    return available ? this : new Follower(state, null);
  }

  /// Gives up an early election if the rival that was just granted a pre-vote is listed before this
  /// node in the membership. After the leader's process exits, two nodes can start early elections
  /// together and grant each other's pre-vote. If both continued, the vote would split (protocol.md
  /// rule 30).
  ///
  /// The rival's vote request is a round trip and an fsync away, so the wait must suit distant
  /// members. It costs nearby members nothing, because that request ends it.
  @Override
  public void onPreVoteGranted(Peer candidate) {
    boolean comesFirst = state.members.slot(candidate) < state.members.slot(state.selfPeer());
    if (isFastFailover && !hasYielded && !inVotePhase && comesFirst) {
      hasYielded = true;
      deadline = state.now() + state.config.electionTimeoutNanos() / 2;
      retryAt = NEVER;
    }
  }

  // ---- counting votes

  @Override
  public Role receive(Message message, Peer sender) {
    if (message instanceof Message.VoteReply reply && inVotePhase) {
      recordVote(sender, reply.granted());
      return tallyVotes();
    }
    if (message instanceof Message.PreVoteReply reply
        && !hasYielded
        && !inVotePhase
        && (!reply.granted() || reply.term() == state.term() + 1)) {
      recordVote(sender, reply.granted());
      return tallyVotes();
    }
    return this;
  }

  /// Counts the candidate's own vote once it is durable, which is also when its requests are sent
  /// (durability.md rule O4). The election timer starts now and is extended by the duration of that
  /// write, because the voters must fsync too. Otherwise, on slow disks, every election would time
  /// out before the votes arrived. The short timeout of an early election is also extended by the
  /// duration of the pre-vote, because the votes need the same round trip.
  @Override
  public Role onDurable() {
    if (!inVotePhase || !state.isTermAndVoteDurable() || ownVoteIsDurable) {
      return this;
    }
    ownVoteIsDurable = true;
    recordVote(state.selfPeer(), true);
    long voteWriteNanos = Math.min(state.now() - votedAt, 2 * state.config.electionTimeoutNanos());
    long preVoteNanos = isFastFailover ? votedAt - startedAt : 0;
    deadline = nextElectionDeadline() + voteWriteNanos + preVoteNanos;
    retryAt = state.now() + state.config.heartbeatNanos();
    return tallyVotes();
  }

  /// Records a vote. Only members of the candidate's effective membership count, and that applies
  /// to its own vote too (identity.md rule 13).
  private void recordVote(Peer voter, boolean granted) {
    int slot = state.members.slot(voter);
    if (slot < votes.length && votes[slot] != Quorum.YES) {
      votes[slot] = granted ? Quorum.YES : Quorum.NO;
    }
  }

  /// On reaching a quorum, moves from pre-vote to vote, or from vote to leader.
  private Role tallyVotes() {
    if (Quorum.vote(state.members.effective(), votes) != Quorum.Verdict.WON) {
      return this;
    }
    if (inVotePhase) {
      state.termState().setLeader(state.selfPeer());
      return new Leader(state);
    }
    startVotePhase();
    return this;
  }
}
