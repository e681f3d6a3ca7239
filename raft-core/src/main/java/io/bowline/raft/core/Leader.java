package io.bowline.raft.core;

import io.bowline.raft.model.Frame;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import java.util.List;

/**
 * Figure 2, "Leaders". Takes proposals and reads, sends heartbeats, and decides what is committed;
 * {@link Replicator} knows the peers. A leader is made when an election is won and dropped when its
 * term ends: nothing has to be reset, and what must outlive it stands in {@link CoreState}.
 */
final class Leader implements Role {
  /** Send times are kept for so many rounds; an answer that is older tells nothing. */
  private static final int ROUNDS_KEPT = 256;

  final LeadershipTransferDriver transfers;
  final AppliedIndexWatches watches;

  private final CoreState state;
  private final Replicator replicator;
  private final ReadQueue reads;
  private final LeaderLease lease;
  private final Quiescence rest;
  private final MembershipChangeDriver changes;

  private final long electedAt;
  private final long timeAtElection;
  private final long firstOwnIndex;

  private final long[] roundSentAt = new long[ROUNDS_KEPT];
  private long round;
  private long nextBeatAt;

  /** When those who wait for a change of the members were last looked after. */
  private long timePassedAt;

  /** What is proposed and not committed. */
  private final UnackedBatches uncommitted = new UnackedBatches();

  Leader(CoreState state) {
    this.state = state;
    this.replicator = new Replicator(state);
    this.reads = new ReadQueue(state);
    this.lease = new LeaderLease(state);
    this.rest = new Quiescence(state, replicator);
    this.transfers = new LeadershipTransferDriver(state, replicator, lease);
    this.watches = new AppliedIndexWatches(state, replicator);
    this.electedAt = state.now();
    this.timePassedAt = state.now();
    this.timeAtElection = state.replicatedTime();
    this.firstOwnIndex = state.log.lastIndex() + 1;
    this.changes = new MembershipChangeDriver(state, replicator, firstOwnIndex);
  }

  /** A no-op lets older entries commit (§8). */
  @Override
  public Role begin() {
    state.appendNoOp(replicatedTime());
    beat();
    replicator.sendToAll();
    return this;
  }

  @Override
  public NodeRole name() {
    return NodeRole.LEADER;
  }

  @Override
  public NodeId leader() {
    return state.self();
  }

  /** protocol 13: own monotonic clock since the election; never falls along the log. */
  private long replicatedTime() {
    return Math.min(Message.MAX_NUMBER, timeAtElection + state.now() - electedAt);
  }

  // ---- proposals

  void propose(Input.Propose proposal) {
    long allowed = state.config.maxUncommittedBytes();
    long bytes = proposal.bytes() + (long) proposal.count() * Frame.HEADER_BYTES;
    if (!state.members.selfVotes() || state.handOver.isUnderWay()) {
      // its log ends here, so that its successor has all of it
      state.refuse(proposal.ticket(), new Refusal.NotLeader());
    } else if (!state.disk.hasRoom()) {
      state.refuse(
          proposal.ticket(), new Refusal.DiskFull("no room for another segment of the log"));
    } else if (uncommitted.bytes() > 0 && uncommitted.bytes() + bytes > allowed) {
      state.refuse(
          proposal.ticket(),
          new Refusal.Overloaded("maxUncommittedBytes", allowed, uncommitted.bytes()));
    } else {
      state.appendProposed(proposal.count(), replicatedTime());
      uncommitted.add(state.log.lastIndex(), bytes);
      replicator.sendToAll();
    }
  }

  // ---- membership

  void change(Input.ChangeMembers change) {
    changes.ask(change, round);
    goOnChanging();
  }

  @Override
  public void cancelChange() {
    changes.cancel();
  }

  @Override
  public void met() {
    goOnChanging();
    transfers.goOn();
  }

  private void goOnChanging() {
    if (!state.handOver.isUnderWay() && changes.goOn(replicatedTime())) {
      replicator.sendToAll();
      if (!state.members.selfVotes()) {
        lease.release(); // it is answered by the time that this entry is committed
      }
    }
  }

  /** protocol 26: a leader that does not vote any more makes room, and says for whom. */
  private Role next() {
    if (!changes.leavesTheLeader()) {
      return this;
    }
    Peer successor = replicator.successor();
    if (successor != null) {
      state.sendWhenBallotDurable(successor, new Message.TimeoutNow(state.self(), state.term()));
    }
    return new Follower(state, null);
  }

  // ---- replication

  @Override
  public Role receive(Message message, Peer sender) {
    FollowerProgress peer = replicator.peer(sender);
    if (peer == null) { // only what the membership names moves anything (identity 13)
      return this;
    }
    if (message instanceof Message.AppendReply reply) {
      replicator.answered(peer, reply);
      advanceCommit(); // before more is sent, so that it is told at once
      replicator.sendTo(peer);
      transfers.goOn();
      return next();
    } else if (message instanceof Message.HeartbeatReply reply) {
      beatAnswered(peer, reply);
    } else if (message instanceof Message.ReadIndex ask && answersReads()) {
      answer(ask, sender);
    } else if (message instanceof Message.RestReply reply) {
      rest.agreed(sender, reply);
    } else if (message instanceof Message.ReleaseReply) {
      lease.released(sender);
      transfers.goOn();
    } else if (message instanceof Message.SnapshotReply reply) {
      replicator.stored(peer, reply);
      replicator.sendTo(peer);
    } else if (message instanceof Message.StateLostReply reply) {
      replicator.lostState(peer, reply);
      replicator.sendTo(peer);
    }
    return this;
  }

  @Override
  public Role durable() {
    advanceCommit();
    return next();
  }

  @Override
  public void sent(Input.Sent sent) {
    FollowerProgress peer = replicator.peer(sent.to());
    if (peer != null && peer.replication() == sent.replication()) {
      replicator.sent(peer, sent);
    }
  }

  @Override
  public void partSent(Input.PartSent part) {
    FollowerProgress peer = replicator.peer(part.to());
    if (peer != null && peer.replication() == part.replication()) {
      replicator.partSent(peer, part.sent());
    }
  }

  @Override
  public void sendFailed(Input.SendFailed failed) {
    FollowerProgress peer = replicator.peer(failed.to());
    if (peer != null && peer.replication() == failed.replication()) {
      peer.failed(state.now() + state.config.heartbeatNanos());
    }
  }

  @Override
  public void connected(Peer connected) {
    FollowerProgress peer = replicator.peer(connected);
    if (peer != null) {
      peer.open(state.replications.next(), state.log.lastIndex() + 1, state.now());
      replicator.sendTo(peer);
      if (state.config.beatsRarely()) {
        beat();
      }
    }
  }

  /**
   * §5.3, §5.4.2: only an entry of this term is counted; older ones commit with it.
   *
   * <p>Without the rule (Figure 8): an entry of term 2 stands on three of five nodes and counts as
   * committed. The leader dies, a node whose last entry is of term 3 wins, and overwrites it.
   */
  private void advanceCommit() {
    long agreed = replicator.agreedIndex();
    if (agreed > state.commitIndex() && agreed >= firstOwnIndex) {
      boolean waited = changes.waitsForCommit();
      state.commitCounted(agreed);
      uncommitted.answered(agreed);
      if (waited) {
        goOnChanging();
      }
    }
  }

  // ---- heartbeats, check-quorum, reads

  /** A new round, never used again by a retry. */
  private void beat() {
    round++;
    roundSentAt[(int) (round % ROUNDS_KEPT)] = state.now();
    nextBeatAt = rest.nextBeatAt();
    reads.roundBegins(round);
    replicator.resetSilent();
    replicator.beat(round, lease.roundBegins(round));
    reads.confirmed(replicator.agreedRound()); // at once if there is no other voter
  }

  private void beatAnswered(FollowerProgress peer, Message.HeartbeatReply reply) {
    if (reply.round() <= round && reply.round() > Math.max(0, round - ROUNDS_KEPT)) {
      long sentAt = roundSentAt[(int) (reply.round() % ROUNDS_KEPT)];
      peer.answeredRound(reply.round(), reply.replication(), sentAt, state.now());
      peer.says(reply.applied(), reply.full());
      peer.window().roundTrip(sentAt, state.now(), state.config);
      lease.promised(peer.peer(), reply, sentAt);
      watches.look();
      reads.confirmed(replicator.agreedRound());
      beatForReads();
    }
    replicator.alive(peer);
    goOnChanging();
    // Rounds for reads put off the heartbeat that is due, for as long as reads come.
    if (state.now() - timePassedAt > state.config.heartbeatNanos()) {
      timePassed();
    }
  }

  private void timePassed() {
    timePassedAt = state.now();
    changes.timePassed();
    watches.timePassed();
    transfers.goOn();
    transfers.timePassed(changes.rests());
  }

  /**
   * Thesis §6.4: no read before the first commit of this leader's own term.
   *
   * <p>Without the rule: the old leader acknowledged entry 9 and died. The new leader has entry 9,
   * but its commit index still says 7. A read at 7 would miss a write that was acknowledged.
   */
  void read(Input.Read read) {
    if (!answersReads()) {
      state.refuse(read.ticket(), new Refusal.NotLeader());
      return;
    }
    reads.add(read);
    beatForReads();
  }

  /**
   * protocol 33: the asker was in this term after its reads had come, which is all that its answer
   * to a round would say. If it is a quorum with this node, no later term had committed by then.
   */
  private void answer(Message.ReadIndex ask, Peer sender) {
    Peer self = state.selfPeer();
    if (Quorum.isReached(state.members.effective(), of -> of.equals(sender) || of.equals(self))) {
      reads.answer(sender, ask.question(), state.commitIndex());
    } else {
      reads.add(sender, ask);
      beatForReads();
    }
  }

  boolean answersReads() {
    return state.commitIndex() >= firstOwnIndex;
  }

  /** protocol 31; without a lease a round serves it, and brings one. */
  void read(Input.LeaseRead read) {
    if (answersReads() && lease.holds()) {
      state.readsReady(read.ticket(), state.commitIndex());
    } else {
      read(new Input.Read(read.ticket(), read.count()));
    }
  }

  private void beatForReads() {
    if (state.members.selfDecidesAlone()) {
      reads.needNoRound();
    } else if (reads.wantsRound()) {
      beat();
    }
  }

  @Override
  public boolean hearsLeader() {
    return state.now() < quorumDeadline();
  }

  /** A quorum elected it, so none was last heard before that, even if none can be counted now. */
  private long quorumDeadline() {
    long contact = replicator.quorumContact();
    return contact == Long.MAX_VALUE
        ? NEVER
        : Math.max(contact, electedAt) + state.config.electionTimeoutNanos();
  }

  @Override
  public long wakeAtNanos() {
    if (rest.isAgreed()) {
      return NEVER;
    }
    return state.config.checkQuorum() ? Math.min(nextBeatAt, quorumDeadline()) : nextBeatAt;
  }

  @Override
  public Role wake() {
    if (rest.isAgreed()) {
      return this;
    } else if (mustStepDown()) {
      return new Follower(state, null);
    }
    if (state.now() < nextBeatAt) {
      return this;
    } else if (rest.offer(round, changes.rests() && reads.isEmpty() && watches.isEmpty())) {
      nextBeatAt = state.now() + state.config.electionTimeoutNanos() / 2; // so long it waits
    } else {
      beat();
      replicator.sendToAll();
      goOnChanging();
      timePassed();
    }
    return this;
  }

  @Override
  public void stir(boolean isCall) {
    nextBeatAt = rest.end(isCall) ? state.now() : nextBeatAt;
  }

  @Override
  public void heard(Input.Heard heard) {
    rest.heard(heard);
  }

  /** Thesis §6.2: a leader that cannot lead makes room; and so does one that cannot write. */
  private boolean mustStepDown() {
    boolean quorumIsGone = state.config.checkQuorum() && state.now() >= quorumDeadline();
    return quorumIsGone || state.disk.stalls(state.now()) || state.disk.staysFull(state.now());
  }

  @Override
  public void end() {
    rest.end(false);
    reads.refuseAll();
    watches.refuseAll();
    changes.end();
  }

  List<CoreStatus.Replication> peers() {
    return replicator.status();
  }
}
