package io.bowline.raft.core;

import io.bowline.raft.model.Frame;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import java.util.List;

/**
 * The leader role (Raft paper, Figure 2). It accepts proposals and reads, sends heartbeats and
 * advances the commit index. {@link Replicator} handles the individual followers.
 *
 * <p>Each election victory creates a new instance, and stepping down discards it, so no state needs
 * resetting. State that must outlive the role belongs in {@link CoreState}.
 */
final class Leader implements Role {
  /**
   * The number of heartbeat rounds whose send times are kept. Replies to older rounds do not count.
   */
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

  /** When membership changes, watches and leadership transfers last had their periodic check. */
  private long timePassedAt;

  /** Proposed batches that are not yet committed. */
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

  /**
   * Appends a no-op, because entries of earlier terms commit only with one of the current term
   * (§8).
   */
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

  /**
   * Returns the timestamp for a new entry: the log's time at the election plus the monotonic time
   * since then. It never decreases along the log, whatever the clock skew (protocol 13).
   */
  private long replicatedTime() {
    return Math.min(Message.MAX_NUMBER, timeAtElection + state.now() - electedAt);
  }

  // ---- proposals

  void propose(Input.Propose proposal) {
    long allowed = state.config.maxUncommittedBytes();
    long bytes = proposal.bytes() + (long) proposal.count() * Frame.HEADER_BYTES;
    if (!state.members.selfVotes() || state.handOver.isUnderWay()) {
      // A departing leader stops appending so that its successor can get the entire log.
      state.refuse(proposal.ticket(), new Refusal.NotLeader());
    } else if (!state.disk.hasRoom()) {
      state.refuse(
          proposal.ticket(), new Refusal.DiskFull("no disk space for another log segment"));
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
        lease.release(); // sent now, so that voters can elect a successor after the commit
      }
    }
  }

  /**
   * Steps down once a membership in which this node does not vote has committed. The most
   * up-to-date voter is asked to campaign at once, which saves an election timeout (protocol 26).
   */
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
    if (peer == null) { // only members count toward a quorum (identity 13)
      return this;
    }
    if (message instanceof Message.AppendReply reply) {
      replicator.answered(peer, reply);
      advanceCommit(); // first, so that the next batch carries the new commit index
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
   * Commits the highest index that is durable on a quorum, provided that its entry is from this
   * term. Earlier entries commit with it (§5.3, §5.4.2).
   *
   * <p>Counting replicas of an older entry is unsafe (Figure 8). An entry of term 2 may be on three
   * of five nodes, yet a node whose last entry has term 3 can still win an election and overwrite
   * it.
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

  /**
   * Starts a heartbeat round. Round numbers are never reused, so an old reply cannot confirm a new
   * read.
   */
  private void beat() {
    round++;
    roundSentAt[(int) (round % ROUNDS_KEPT)] = state.now();
    nextBeatAt = rest.nextBeatAt();
    reads.roundBegins(round);
    replicator.resetSilent();
    replicator.beat(round, lease.roundBegins(round));
    reads.confirmed(replicator.agreedRound()); // a sole voter confirms immediately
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
    // Rounds started for reads postpone the heartbeat timer, so steady reads would starve these
    // checks.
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
   * Queues reads until a heartbeat round confirms leadership. They are refused until this leader
   * has committed an entry of its own term (thesis §6.4).
   *
   * <p>Before that, its commit index may be stale. If the old leader acknowledged entry 9 and
   * crashed, the new leader has that entry but may only know commit index 7. A read at 7 would miss
   * the write.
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
   * Handles a follower's ReadIndex request. The request proves that the follower was still in this
   * term after its reads arrived, just as a heartbeat reply would. If the two nodes form a quorum,
   * no later term had committed anything by then, and no heartbeat round is needed (protocol 33).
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

  /**
   * Serves reads immediately under a valid lease. Otherwise they wait for a heartbeat round, which
   * also renews the lease (protocol 31).
   */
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

  /**
   * Returns when contact with a quorum expires. The election itself counts as the first contact.
   */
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
      nextBeatAt = state.now() + state.config.electionTimeoutNanos() / 2; // the offer's timeout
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

  /**
   * Returns whether this leader has lost its quorum (thesis §6.2) or cannot write. Its heartbeats
   * would otherwise prevent the election of a working leader (protocol 18).
   */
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
