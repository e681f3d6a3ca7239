package io.bowline.raft.core;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.TermRun;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Figure 2, "Followers". Accepts entries, snapshots and the commit index from its leader, and
 * campaigns when it has heard none for an election timeout; a learner never does. It believes only
 * the part of its log that the leader has compared with its own: the rest may be another leader's.
 */
final class Follower implements Role {
  private final CoreState state;
  private final long electionTimeout;
  private @Nullable Peer leader;
  private long leaderHeardAt;
  private long waitsSince;

  /** When it would have campaigned in the term before, or when the lot fell on it. */
  private long notAfter = NEVER;

  /** Its term or vote is not durable yet: until then it does not lose patience. */
  private boolean ballotWaits;

  /** It has dropped entries for want of room. */
  private boolean owesAnAnswer;

  /** After a hint that the leader is gone: from when it is not heard, and when this one asks. */
  private long deafAt = NEVER;

  private long hurriesAt = NEVER;

  /** The highest index that the leader has confirmed to a read: it is committed. */
  private long confirmed;

  private boolean rests;

  Follower(CoreState state, @Nullable Peer leader) {
    this.state = state;
    this.leader = leader;
    this.electionTimeout = state.drawElectionTimeout();
    this.waitsSince = state.now();
    this.ballotWaits = !state.ballotIsDurable();
    this.leaderHeardAt = state.now();
  }

  /**
   * §5.2: only a leader's word, or a vote that it gives, puts its election off; a new term does
   * not.
   *
   * <p>Without the rule, and without pre-votes: a node whose log is short and whose timeout is the
   * shortest asks in term after term. Nobody votes for it, and nobody else ever asks.
   */
  static Follower waitingOn(CoreState state, Role before) {
    Follower next = new Follower(state, null);
    next.notAfter = before.campaignsAt();
    return next;
  }

  @Override
  public long campaignsAt() {
    return deadline();
  }

  @Override
  public NodeRole name() {
    return NodeRole.FOLLOWER;
  }

  @Override
  public @Nullable NodeId leader() {
    return leader == null ? null : leader.id();
  }

  @Override
  public boolean hearsLeader() {
    if (state.now() >= deafAt) {
      return false;
    }
    return leader != null && state.now() - leaderHeardAt < state.config.electionTimeoutNanos();
  }

  // ---- the leader speaks

  /** A message of the term's one leader. */
  void hear(Peer from) {
    leader = from;
    notAfter = NEVER;
    deafAt = NEVER;
    hurriesAt = NEVER;
    leaderHeardAt = state.now();
    waitsSince = state.now();
    state.tell(name(), leader());
  }

  /** Figure 2, "AppendEntries RPC", receiver's rules 2 to 5. */
  void append(Message.AppendEntries message, Peer sender) {
    if (message.replication() < state.current().followedReplication()) {
      return;
    }
    if (!state.log.terms().holds(message.prev())) {
      refuse(message, sender);
      return;
    }
    EntryBatch entries = message.entries();
    if (!entries.isEmpty() && !store(entries)) {
      state.current().verified(message.replication(), message.prev().index());
      owesAnAnswer = true;
      return;
    }
    // Only so far do the logs agree (§5.3). The message ends at 5, its commit index is 8, and the
    // entries 6 to 8 here are an old leader's: to commit them would apply what nobody agreed to.
    long last = message.prev().index() + entries.count();
    state.current().verified(message.replication(), last);
    commitUpTo(message.commit());
    commitUpTo(confirmed);
    state.sendWhenDurable(sender, reply(message, true, last, List.of()));
  }

  /** §7. Nothing changes here before all of it has come. */
  void chunk(Message.SnapshotChunk chunk, Peer sender) {
    if (chunk.replication() < state.current().followedReplication()) {
      return;
    }
    if (chunk.last().index() <= state.commitIndex() && !needs(chunk.last())) {
      holds(chunk.last().index(), chunk.replication(), sender);
    } else if (state
        .ballotIsDurable()) { // what is published here is of no later term (durability O2)
      state.storeSnapshot(sender, chunk.replication());
    }
  }

  /** durability P6: what is committed here is not all that this node needs. */
  private boolean needs(EntryId last) {
    return state.hasLostState() && last.index() >= state.log.terms().before().index();
  }

  /** All of it has come: it is installed only where it says more than the own log does. */
  void received(Input.SnapshotReceived in) {
    EntryId last = in.meta().last();
    if (last.index() > state.commitIndex()) {
      if (state.log.terms().holds(last)) {
        state.commitTo(last.index()); // and what stands behind it stays (§7)
      } else {
        state.install(in.meta());
      }
    }
    state.learnMembers(in.meta());
    if (in.term() == state.term() && in.replication() >= state.current().followedReplication()) {
      holds(last.index(), in.replication(), in.from());
    }
  }

  /** Up to there the log is the leader's. */
  private void holds(long index, int replication, Peer sender) {
    state.current().verified(replication, index);
    state.sendWhenDurable(
        sender,
        new Message.AppendReply(
            state.self(),
            state.term(),
            replication,
            true,
            index,
            state.log.lastIndex(),
            List.of()));
  }

  private void refuse(Message.AppendEntries message, Peer sender) {
    List<TermRun> runs = state.log.terms().below(message.prev().index() - 1, Message.MAX_RUNS);
    state.sendWhenBallotDurable(sender, reply(message, false, message.prev().index(), runs));
  }

  private Message reply(
      Message.AppendEntries to, boolean matched, long matchIndex, List<TermRun> runs) {
    return new Message.AppendReply(
        state.self(),
        state.term(),
        to.replication(),
        matched,
        matchIndex,
        state.log.lastIndex(),
        runs);
  }

  /**
   * Rules 3 and 4. A stale message may be a prefix of what is here: only an entry that differs
   * truncates. False if there is no room (durability D-e): the leader is told when there is.
   *
   * <p>Without the rule: entries 4 to 6 are here and acknowledged, and a late message with entry 4
   * alone arrives. To drop what stands behind it would take back 5 and 6, which the leader counts.
   */
  private boolean store(EntryBatch entries) {
    List<TermRun> runs = entries.termRuns();
    long first = state.log.terms().firstNew(runs);
    if (first > entries.lastIndex()) {
      return true;
    }
    if (!state.disk.hasRoom()) {
      return false;
    }
    state.appendReceived(entries, runs, first);
    return true;
  }

  /** There is room again (durability D-e): the leader hears so and sends what was dropped. */
  @Override
  public Role diskSpace(boolean available) {
    if (available && owesAnAnswer && leader != null) {
      owesAnAnswer = false;
      TermState term = state.current();
      holds(term.verified(), term.followedReplication(), leader);
    }
    return this;
  }

  /** A heartbeat of an older replication keeps the peace, but its commit is not for this one. */
  void heartbeat(Message.Heartbeat beat, Peer sender) {
    if (beat.replication() == state.current().followedReplication()) {
      commitUpTo(beat.commit());
    }
    state.sendWhenBallotDurable(
        sender,
        new Message.HeartbeatReply(
            state.self(),
            state.term(),
            beat.replication(),
            beat.round(),
            state.applied(),
            !state.disk.hasRoom(),
            state.promise.give(beat.leaseNanos())));
    if (state.hasLostState()) {
      state.sendWhenBallotDurable(
          sender,
          new Message.StateLostReply(
              state.self(), state.term(), beat.replication(), state.log.terms().before().index()));
    }
  }

  /** Rule 5: never beyond what was verified to be the leader's. */
  private void commitUpTo(long leaderCommit) {
    long index = Math.min(leaderCommit, state.current().verified());
    if (index > state.commitIndex()) {
      state.commitTo(index);
    }
  }

  /** protocol 33: a read that waits for that index need not wait for the next heartbeat, too. */
  void confirmed(long index) {
    confirmed = Math.max(confirmed, index);
    commitUpTo(confirmed);
  }

  /** protocol 32. */
  void release(Peer sender) {
    state.promise.release();
    state.sendWhenBallotDurable(sender, new Message.ReleaseReply(state.self(), state.term()));
  }

  /** thesis §3.10: the leader goes, and nobody has to wait for a timeout. */
  Role timeoutNow() {
    if (state.promise.binds()) {
      return this;
    }
    return state.members.selfVotes() && state.members.selfCampaigns() && mayCampaign()
        ? Candidate.successor(state)
        : this;
  }

  // ---- the group rests

  void rest(Message.Rest offer, Peer sender) {
    rests = Quiescence.agrees(state, offer, sender);
  }

  @Override
  public void heard(Input.Heard heard) {
    if (rests) {
      leaderHeardAt = Math.max(leaderHeardAt, heard.atNanos());
      waitsSince = Math.max(waitsSince, heard.atNanos());
    }
  }

  @Override
  public void stir(boolean isCall) {
    if (rests) {
      rests = false;
      state.ask(new Effect.Stirs());
    }
  }

  @Override
  public void end() {
    stir(false);
  }

  // ---- nobody speaks

  /**
   * protocol 30. All followers hear of it at about the same time: each stops hearing the leader
   * before the first one asks, and they ask in turn. Without both guards a hint that errs at one
   * node would cost the leader.
   */
  @Override
  public void leaderGone(Input.LeaderGone hint) {
    CoreConfig config = state.config;
    if (config.preVote()
        && config.checkQuorum()
        && hint.leader().equals(leader())
        && hint.term() == state.term()
        && state
            .current()
            .takesHint(hint.connection(), state.now(), config.electionTimeoutNanos())) {
      long wait = (config.turnNanos() + state.draw(config.turnNanos())) / 5;
      deafAt = state.now() + wait / 2;
      hurriesAt =
          Math.max(state.now(), state.promise.until())
              + wait
              + state.members.rankBeside(hint.leader()) * config.turnNanos();
    }
  }

  void waitsNoLonger() {
    notAfter = state.now();
  }

  /** It is that one's turn. */
  @Override
  public void preVoted(Peer candidate) {
    hurriesAt = Math.max(hurriesAt, state.now() + 2 * state.config.turnNanos());
  }

  /** It gave its vote: it waits a whole timeout for what comes of it (§5.2). */
  void voted() {
    hurriesAt = NEVER;
    notAfter = NEVER;
    waitsSince = state.now();
    ballotWaits = !state.ballotIsDurable();
  }

  /** Nobody hears of its term or its vote before they are durable: only then does it wait. */
  @Override
  public Role durable() {
    if (ballotWaits && state.ballotIsDurable()) {
      ballotWaits = false;
      waitsSince = state.now();
    }
    return this;
  }

  @Override
  public long wakeAtNanos() {
    if (rests) {
      return NEVER;
    }
    return state.members.selfCampaigns() && !ballotWaits ? deadline() : NEVER;
  }

  /** Not within a promise; those that end together begin no elections together. */
  private long deadline() {
    long free = state.promise.until();
    long jitter = electionTimeout - state.config.electionTimeoutNanos();
    return Math.min(hurriesAt, patienceEnds() >= free ? patienceEnds() : free + jitter);
  }

  /** §5.2; a node that is the only member has nobody to wait for. */
  private long patienceEnds() {
    return state.members.selfDecidesAlone() && mayCampaign()
        ? waitsSince
        : Math.min(notAfter, waitsSince + electionTimeout + state.backoff.extraNanos(waitsSince));
  }

  @Override
  public Role wake() {
    if (state.now() < wakeAtNanos()) {
      return this;
    }
    if (state.now() >= hurriesAt && mayCampaign()) {
      return Candidate.inAHurry(state);
    }
    return mayCampaign() ? new Candidate(state) : new Follower(state, null);
  }

  /**
   * A leader that cannot write would be none (durability D-e), nor one without state (durability
   * P6).
   */
  private boolean mayCampaign() {
    return !state.hasLostState() && state.disk.hasRoom() && !state.disk.stalls(state.now());
  }
}
