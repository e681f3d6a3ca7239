package io.bowline.raft.core;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Figure 2, "Candidates". An election has two rounds. The first one, the pre-vote, asks the members
 * whether they would vote, and enters no term (thesis §9.6). Only if a majority would, the second
 * one enters the next term and asks for votes. The cost is one more round trip for each election.
 *
 * <p>Without the pre-vote: a node that is cut off raises its term with each timeout. When it comes
 * back, its high term deposes a leader that served everybody.
 */
final class Candidate implements Role {
  private final CoreState state;
  private final long electionTimeout;

  /** The leader has asked for this election: no pre-vote, and who hears that leader votes too. */
  private final boolean isSuccessor;

  private final boolean hurries;

  /** A question that was not answered is asked again after so long. */
  private long askAgainAfter;

  /** In a hurry it gives way to another candidate, once: until then no pre-vote counts. */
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

  /** After a {@link Message.TimeoutNow} (thesis §3.10). */
  static Candidate successor(CoreState state) {
    return new Candidate(state, true, false);
  }

  /**
   * After a hint that the leader is gone (protocol 30): who has not had the hint yet is asked again
   * soon, and votes that split cost a part of a timeout only.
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
    deadline = NEVER; // the questions leave, and patience begins, with the ballot on disk
    askAgainAt = NEVER;
  }

  private void newRound() {
    votes = new byte[state.members.effective().members().size()];
    askAgainAfter = hurries ? state.config.turnNanos() : state.config.heartbeatNanos();
  }

  // ---- asking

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

  /** An election without a winner ends; until then a question that was lost is asked again. */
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
   * protocol 30: nodes that are slower than a turn ask at the same time, and each grants the
   * other's pre-vote. If both went on their votes would split.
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

  // ---- counting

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
   * durability O4: its own vote is one when its ballot is durable, and only then others hear of it.
   * Their ballots take their disks as long as its own took: so much longer it waits for them.
   * Otherwise slow disks would answer each election when the next one has begun.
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

  /** A candidate decides by its own membership whose vote counts, its own too (identity 13). */
  private void record(Peer voter, boolean granted) {
    int slot = state.members.slot(voter);
    if (slot < votes.length && votes[slot] != Quorum.YES) {
      votes[slot] = granted ? Quorum.YES : Quorum.NO;
    }
  }

  /** With a quorum the next round begins, and after the second one this node leads. */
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
