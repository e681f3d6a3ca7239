package io.bowline.raft.core;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The candidate role (Raft paper, Figure 2). An election has two phases. The pre-vote asks the
 * members whether they would grant a vote, and changes no term (thesis §9.6). Only if a quorum
 * would does the candidate increment its term and request votes.
 *
 * <p>Pre-vote costs one round trip per election. Without it, a partitioned node would raise its
 * term at every timeout, and depose a healthy leader when it reconnects.
 */
final class Candidate implements Role {
  private final CoreState state;
  private final long electionTimeout;

  /**
   * Whether the leader requested this election. Such an election skips pre-vote, and voters answer
   * even though they have a live leader.
   */
  private final boolean isSuccessor;

  private final boolean hurries;

  /** Nanoseconds before an unanswered vote or pre-vote request is resent. */
  private long askAgainAfter;

  /**
   * In a fast failover, the candidate may yield once to a rival by briefly ignoring pre-vote
   * replies.
   */
  private boolean mayGiveWay;

  private long givesWayUntil = Long.MIN_VALUE;

  private long deadline;
  private boolean asksForVotes;
  private boolean ownVoteIsDurable;
  private long votedAt;
  private byte[] votes = new byte[0];
  private long askAgainAt;

  Candidate(CoreState state) {
    this(state, false, false);
  }

  /**
   * Creates the candidate of a leadership transfer, after {@link Message.TimeoutNow} (thesis
   * §3.10).
   */
  static Candidate successor(CoreState state) {
    return new Candidate(state, true, false);
  }

  /**
   * Creates a candidate after a hint that the leader's process has exited. It retries quickly,
   * because other voters may get the hint later, and uses a quarter of the usual timeout to recover
   * sooner from a split vote (protocol 30).
   */
  static Candidate inAHurry(CoreState state) {
    return new Candidate(state, false, true);
  }

  private Candidate(CoreState state, boolean isSuccessor, boolean hurries) {
    this.state = state;
    this.isSuccessor = isSuccessor;
    this.mayGiveWay = hurries;
    this.hurries = hurries;
    this.electionTimeout = state.drawElectionTimeout() / (hurries ? 4 : 1);
    this.deadline = patienceEnds();
  }

  private long patienceEnds() {
    return state.now() + electionTimeout + (hurries ? 0 : state.backoff.extraNanos(state.now()));
  }

  @Override
  public Role begin() {
    Invariant.CANDIDATE_IS_A_VOTER.require(
        state.members.selfCampaigns(), state.term(), state.members.effectiveIndex());
    if (isSuccessor || !state.config.preVote()) {
      askForVotes();
      return this;
    }
    newRound();
    record(state.selfPeer(), true);
    askAll();
    return count();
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
  public boolean hearsLeader() {
    return false;
  }

  private void askForVotes() {
    asksForVotes = true;
    if (!isSuccessor) {
      state.backoff.election();
    }
    state.enterTerm(state.term() + 1);
    state.current().voteFor(state.selfPeer());
    state.tell(name(), leader());
    newRound();
    votedAt = state.now();
    state.saveBallot();
    askAll();
    deadline = NEVER; // the requests and the timer both wait until the vote is durable
    askAgainAt = NEVER;
  }

  private void newRound() {
    votes = new byte[state.members.effective().members().size()];
    askAgainAfter = hurries ? state.config.turnNanos() : state.config.heartbeatNanos();
  }

  // ---- requesting votes

  private void askAll() {
    askAgainAt = state.now() + askAgainAfter;
    List<Member> members = state.members.effective().members();
    for (int i = 0; i < members.size(); i++) {
      Peer peer = members.get(i).peer();
      if (peer != null && votes[i] == Quorum.UNKNOWN && !peer.equals(state.selfPeer())) {
        ask(peer);
      }
    }
  }

  private void ask(Peer peer) {
    Message ask =
        asksForVotes
            ? new Message.RequestVote(state.self(), state.term(), state.log.last(), isSuccessor)
            : new Message.PreVote(state.self(), state.term() + 1, state.log.last());
    state.sendWhenBallotDurable(peer, ask);
  }

  @Override
  public void connected(Peer peer) {
    int slot = state.members.slot(peer);
    if (slot < votes.length && votes[slot] == Quorum.UNKNOWN) {
      ask(peer);
    }
  }

  @Override
  public long campaignsAt() {
    return deadline;
  }

  @Override
  public long wakeAtNanos() {
    return Math.min(deadline, askAgainAt);
  }

  /**
   * Starts a new election if this one has timed out; otherwise resends unanswered requests when
   * due.
   */
  @Override
  public Role wake() {
    if (state.now() >= deadline) {
      return new Candidate(state);
    }
    if (state.now() >= askAgainAt) {
      askAgainAfter = hurries ? askAgainAfter : state.backoff.after(askAgainAfter);
      askAll();
    }
    return this;
  }

  @Override
  public Role diskSpace(boolean available) {
    return available ? this : new Follower(state, null);
  }

  /**
   * Yields to a rival that comes earlier in the membership. Two slow nodes can start a fast
   * failover together and grant each other's pre-vote. If both continued, the vote would split
   * (protocol 30).
   */
  @Override
  public void preVoted(Peer candidate) {
    boolean comesFirst = state.members.slot(candidate) < state.members.slot(state.selfPeer());
    if (mayGiveWay && !asksForVotes && comesFirst) {
      mayGiveWay = false;
      givesWayUntil = state.now() + 4 * state.config.turnNanos();
      askAgainAt = givesWayUntil;
    }
  }

  // ---- counting votes

  @Override
  public Role receive(Message message, Peer sender) {
    if (message instanceof Message.VoteReply reply && asksForVotes) {
      record(sender, reply.granted());
      return count();
    }
    if (message instanceof Message.PreVoteReply reply
        && state.now() >= givesWayUntil
        && !asksForVotes
        && (!reply.granted() || reply.term() == state.term() + 1)) {
      record(sender, reply.granted());
      return count();
    }
    return this;
  }

  /**
   * Counts the candidate's own vote once it is durable, which is also when its requests are sent
   * (durability O4). The election timer starts now and is extended by the duration of that write,
   * because the voters must fsync too. Otherwise, on slow disks, every election would time out
   * before the votes arrived.
   */
  @Override
  public Role durable() {
    if (!asksForVotes || !state.ballotIsDurable() || ownVoteIsDurable) {
      return this;
    }
    ownVoteIsDurable = true;
    record(state.selfPeer(), true);
    long ballotTook = Math.min(state.now() - votedAt, 2 * state.config.electionTimeoutNanos());
    deadline = patienceEnds() + ballotTook;
    askAgainAt = state.now() + state.config.heartbeatNanos();
    return count();
  }

  /**
   * Records a vote. Only members of the candidate's effective membership count, and that applies to
   * its own vote too (identity 13).
   */
  private void record(Peer voter, boolean granted) {
    int slot = state.members.slot(voter);
    if (slot < votes.length && votes[slot] != Quorum.YES) {
      votes[slot] = granted ? Quorum.YES : Quorum.NO;
    }
  }

  /** On reaching a quorum, moves from pre-vote to vote, or from vote to leader. */
  private Role count() {
    if (Quorum.vote(state.members.effective(), votes) != Quorum.Verdict.WON) {
      return this;
    }
    if (asksForVotes) {
      state.current().leads(state.selfPeer());
      return new Leader(state);
    }
    askForVotes();
    return this;
  }
}
