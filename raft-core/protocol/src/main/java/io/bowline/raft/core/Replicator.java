package io.bowline.raft.core;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.TermRun;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Sends the leader's entries, snapshots and heartbeats to its followers, handles their replies,
/// and computes how far a quorum has progressed. [FollowerProgress] holds the state of each
/// follower.
///
/// This class handles only index ranges, so a slow follower retains no entries in memory. The
/// runtime reads them from the log if necessary.
final class Replicator {
  /// The number of heartbeat intervals after which unacknowledged data is first suspected to be
  /// lost, if the follower still answers heartbeats.
  private static final int RETRANSMIT_AFTER_HEARTBEATS = 3;

  private static final int SILENCE_IN_ELECTION_TIMEOUTS = 3;

  private final CoreState state;

  /// Followers by position in the effective membership. The leader's own slot is null.
  private @Nullable FollowerProgress[] slots = new FollowerProgress[0];

  private long[] values = new long[0];
  private int ownSlot;

  Replicator(CoreState state) {
    this.state = state;
    state.replicationIds.onElected();
    membersChanged();
  }

  /// Rebuilds the array of followers for a new effective membership, keeping the progress of
  /// remaining members.
  void membersChanged() {
    List<Member> members = state.members.effective().members();
    int streamId = state.replicationIds.next();
    ownSlot = state.members.slot(state.selfPeer());
    @Nullable FollowerProgress[] next = new FollowerProgress[members.size()];
    for (int i = 0; i < next.length; i++) {
      Peer peer = members.get(i).peer();
      if (peer != null && i != ownSlot) {
        FollowerProgress known = peer(peer);
        if (known != null && members.get(i).role().votes()) {
          // After a forced promotion, no further entry may be able to commit without this voter.
          known.lowerMinSnapshotIndexTo(state.commitIndex());
        }
        next[i] =
            known == null
                ? new FollowerProgress(peer, streamId, state.log.lastIndex() + 1, state.now())
                : known;
      }
    }
    slots = next;
    values = new long[next.length];
  }

  /// Returns a replica's progress, or null if it is not a follower in the effective membership.
  @Nullable FollowerProgress peer(Peer replica) {
    for (FollowerProgress peer : slots) {
      if (peer != null && peer.peer().equals(replica)) {
        return peer;
      }
    }
    return null;
  }

  /// Returns the followers by position in the effective membership. The leader's own slot is null.
  List<@Nullable FollowerProgress> bySlot() {
    return Arrays.asList(slots);
  }

  // ---- sending

  /// Resets connections on which heartbeats go unanswered, because they may be half-open. Each
  /// connection is reset only once, so a peer that is down causes no repeated resets (protocol.md
  /// rule 17).
  void resetSilentConnections() {
    long timeout = SILENCE_IN_ELECTION_TIMEOUTS * state.config.electionTimeoutNanos();
    for (FollowerProgress peer : slots) {
      if (peer != null
          && state.now() - peer.silentSince() >= timeout
          && state.connections.isConnectedSince(peer.peer(), state.now() - timeout)) {
        state.resetStreams(
            peer.peer(),
            "the peer is connected but has answered no heartbeat for "
                + timeout / 1_000_000
                + " ms",
            true);
      }
    }
  }

  /// Sends a heartbeat to every follower (thesis §6.2, §6.4). The commit index is capped at the
  /// follower's match index, so that it cannot commit a divergent entry.
  ///
  /// A read lease is requested only from followers that have stored the latest membership. That
  /// entry holds the maximum lease duration, which tells a restarted follower how long to withhold
  /// its vote.
  void sendHeartbeats(long round, long leaseNanos) {
    for (FollowerProgress peer : slots) {
      if (peer != null) {
        long commit = Math.min(state.commitIndex(), peer.matchIndex());
        long requestedLease = peer.matchIndex() >= state.members.effectiveIndex() ? leaseNanos : 0;
        state.sendAfterTermAndVote(
            peer.peer(),
            new Message.Heartbeat(
                state.self(), state.term(), peer.streamId(), round, commit, requestedLease));
      }
    }
  }

  /// Reports entries that take about an election timeout to send (protocol.md rule 35).
  void reportSlowEntries() {
    // Such an entry delays the heartbeats, so check-quorum can end the leadership one heartbeat
    // interval before a whole timeout has passed.
    long since = state.now() - state.config.electionTimeoutNanos() + state.config.heartbeatNanos();
    for (FollowerProgress peer : slots) {
      if (peer != null && !peer.isDiskFull() && !state.connections.isLost(peer.peer())) {
        long bytes = peer.takeSlowEntryBytes(since);
        if (bytes > 0) {
          state.emit(new Effect.SlowEntry(peer.peer(), bytes));
        }
      }
    }
  }

  /// Returns when the next batch is due that only pacing holds back, or [Role#NEVER].
  long wakeAtNanos() {
    long earliest = Role.NEVER;
    for (FollowerProgress peer : slots) {
      if (peer != null
          && peer.pacedUntil() > state.now()
          && peer.maySend(state.log.lastIndex(), state.config, peer.pacedUntil())) {
        earliest = Math.min(earliest, peer.pacedUntil());
      }
    }
    return earliest;
  }

  void sendToAll() {
    for (FollowerProgress peer : slots) {
      if (peer != null) {
        sendTo(peer);
      }
    }
  }

  void sendTo(FollowerProgress peer) {
    if (peer.nextIndex() <= lastUnsendableIndex(peer)) {
      peer.becomeSnapshot();
    }
    if (peer.needsSnapshot(state.now())) {
      sendSnapshotChunk(peer);
    }
    if (peer.maySend(state.log.lastIndex(), state.config, state.now())) {
      sendEntries(peer);
    }
  }

  /// Returns the index up to which the follower can only get a snapshot.
  private long lastUnsendableIndex(FollowerProgress peer) {
    return Math.max(state.log.terms().before().index(), peer.minSnapshotIndex());
  }

  /// Sends the next snapshot chunk (§7). The snapshot must reach the follower's minimum snapshot
  /// index, and cover all entries that the leader has compacted. If the follower has lost its state
  /// machine's data, it must also cover all entries that the follower has compacted.
  private void sendSnapshotChunk(FollowerProgress peer) {
    if (state.isOutvoted()) {
      return; // the snapshot would spread the disputed state, and so outvote the other side
    }
    SnapshotSendState snapshot = peer.snapshot();
    if (state.isOutvoted(peer) && !snapshot.isRequestedByFollower(state.now())) {
      return; // the follower would drop every chunk, while the open transfer pins this leader's log
    }
    long limit = Math.min(peer.window().bytes(), state.config.maxInflightBytes());
    long requested =
        snapshot.isRequestedByFollower(state.now()) ? Math.max(1, snapshot.requiredIndex()) : 0;
    // A snapshot taken before the leader has applied that far is wasted, and delays the next one.
    if (snapshot.maySend(state.now(), limit)
        && state.applied() >= Math.max(requested, peer.minSnapshotIndex())) {
      state.emit(
          new Effect.SendSnapshot(
              peer.peer(),
              state.term(),
              peer.streamId(),
              snapshot.id(),
              snapshot.nextOffset(),
              Math.max(requested, lastUnsendableIndex(peer)),
              snapshot.isProbeDue(),
              peer.minSnapshotIndex()));
      snapshot.onSendRequested();
    }
  }

  private void sendEntries(FollowerProgress peer) {
    long first = peer.nextIndex();
    EntryId prev = state.log.idAt(first - 1);
    if (peer.state() == FollowerProgress.State.PROBE_WITHOUT_ENTRIES
        || first > state.log.lastIndex()) {
      peer.onProbeSent(state.now());
      sendEmpty(peer, prev);
    } else {
      peer.onSendRequested();
      state.emit(
          new Effect.SendEntries(
              peer.peer(),
              state.term(),
              peer.streamId(),
              prev,
              first,
              peer.nextBatchLimit(state.config),
              state.commitIndex()));
    }
  }

  private void sendEmpty(FollowerProgress peer, EntryId prev) {
    Message probe =
        new Message.AppendEntries(
            state.self(),
            state.term(),
            peer.streamId(),
            prev,
            EntryBatch.EMPTY,
            state.commitIndex());
    state.sendAfterTermAndVote(peer.peer(), probe);
  }

  void onSent(FollowerProgress peer, Input.Sent sent) {
    long last = state.log.lastIndex();
    Invariant.SENT_WITHIN_LOG.require(sent.lastIndex() <= last, sent.lastIndex(), last);
    peer.onSent(sent.lastIndex(), sent.bytes(), state.now());
    peer.pace(state.now(), state.config);
    sendTo(peer);
  }

  // ---- replies

  void onChunkSent(FollowerProgress peer, Input.ChunkSent chunk) {
    SnapshotId sent = chunk.sent();
    if (sent != null) {
      peer.snapshot().onSent(sent, chunk.bytes(), chunk.size(), state.now());
      sendTo(peer);
    } else {
      peer.snapshot().onSendFailed(state.now() + state.config.heartbeatNanos());
    }
  }

  void onSnapshotReply(FollowerProgress peer, Message.SnapshotReply reply) {
    if (reply.replication() != peer.streamId()) {
      return;
    }
    SnapshotSendState snapshot = peer.snapshot();
    long inflight = snapshot.inflightBytes();
    long storedBefore = snapshot.storedBytes();
    snapshot.onReply(reply.id(), reply.offset(), reply.window(), state.now());
    peer.window()
        .onAcknowledged(
            inflight,
            Math.min(inflight, snapshot.storedBytes() - storedBefore),
            state.now() - peer.lastContact(),
            state.config);
  }

  /// Schedules a snapshot for a follower that has lost its state, even if its log matches
  /// (durability.md rule P6). A follower that also declines leadership is merely damaged and still
  /// serves. It waits for its turn, so that only one replica at a time stops for a restore
  /// (durability.md rule P8). A transfer that gets nowhere holds no turn.
  void onStateLost(FollowerProgress peer, Message.StateLostReply reply) {
    if (peer.declinesLeadership() && !peer.snapshot().isRequestedByFollower(state.now())) {
      for (FollowerProgress other : slots) {
        if (other != null
            && other.snapshot().isRequestedByFollower(state.now())
            && !other.snapshot().keepsFailing()) {
          return;
        }
      }
    }
    peer.snapshot()
        .requireIndex(reply.atLeast(), state.now() + state.config.electionTimeoutNanos());
  }

  void onAppendReply(FollowerProgress peer, Message.AppendReply reply) {
    if (reply.replication() != peer.streamId() || reply.matchIndex() > state.log.lastIndex()) {
      return;
    }
    if (reply.matched()) {
      long inflight = peer.inflightBytes();
      // A transport may pace a large entry. Timely heartbeats then do not justify a larger window.
      boolean wasSlow = peer.isLargeBatchSlow(state.now(), state.config);
      peer.onMatched(reply.matchIndex(), state.now());
      peer.window()
          .onAcknowledged(
              inflight,
              wasSlow ? 0 : inflight - peer.inflightBytes(),
              state.now() - peer.lastContact(),
              state.config);
      return;
    }
    // The entries are simply sent again. Fencing the follower could cost the quorum.
    long lostUpTo = peer.takeProvenLoss(reply.matchIndex(), reply.lastIndex(), state.now());
    if (lostUpTo > 0) {
      state.emit(new Effect.EntriesLost(peer.peer(), lostUpTo, reply.lastIndex()));
    }
    if (peer.acceptRejection(reply.matchIndex())) {
      if (reply.lastIndex() == 0 && state.config.sendsFreshSnapshots() && isLearner(peer)) {
        // Today's code may apply old commands differently than the other replicas once did, so a
        // new replica gets their result instead (protocol.md rule 43).
        peer.setMinSnapshotIndexOnce(state.log.lastIndex());
      }
      probeBelow(peer, reply.runs());
    }
  }

  private boolean isLearner(FollowerProgress peer) {
    Member member = state.members.effective().member(peer.peer());
    return member != null && !member.role().votes();
  }

  /// Drops the minimum snapshot index of each learner whose snapshot cannot be provided.
  void onPeerSnapshotFailed() {
    for (FollowerProgress peer : slots) {
      if (peer != null && !peer.snapshot().isServed()) {
        dropMinSnapshotIndexIfOptional(peer);
      }
    }
  }

  /// Probes the learner again, so that a failing snapshot blocks no repair that the log allows.
  private void dropMinSnapshotIndexIfOptional(FollowerProgress peer) {
    if (peer.state() == FollowerProgress.State.SNAPSHOT
        && peer.minSnapshotIndex() > 0
        && state.config.canReplayHistory()) {
      peer.lowerMinSnapshotIndexTo(0);
      peer.probeFrom(state.log.lastIndex() + 1, FollowerProgress.State.PROBE);
      state.emit(new Effect.MinSnapshotIndexDropped(peer.peer()));
    }
  }

  /// Chooses the index to try next after a follower has rejected AppendEntries. The rejection lists
  /// the follower's index ranges for each term, newest first, which usually reveals in one round
  /// trip where the logs diverge (§5.3, protocol.md rule 8).
  private void probeBelow(FollowerProgress peer, List<TermRun> runs) {
    long common = state.log.terms().lastCommon(runs);
    if (common > 0 || runs.isEmpty()) {
      peer.probeFrom(common + 1, FollowerProgress.State.PROBE);
      return;
    }
    TermRun oldest = runs.getLast();
    long below = state.log.terms().lastWithTermAtMost(oldest.term(), oldest.first() - 1);
    peer.probeFrom(
        below + 1,
        below > 0 ? FollowerProgress.State.PROBE_WITHOUT_ENTRIES : FollowerProgress.State.PROBE);
  }

  /// Resumes pending or stalled sends after a heartbeat reply has shown that the follower is alive.
  void onFollowerAlive(FollowerProgress peer) {
    long timeout = RETRANSMIT_AFTER_HEARTBEATS * state.config.heartbeatNanos();
    if (peer.isStalled(state.now(), timeout)) {
      onWindowStalled(peer);
    }
    peer.snapshot().onFollowerAlive(peer.lastContact(), state.now(), timeout);
    if (peer.snapshot().keepsFailing()) {
      dropMinSnapshotIndexIfOptional(peer);
    }
    sendTo(peer);
  }

  /// Sends an empty AppendEntries message when earlier batches have gone unacknowledged for too
  /// long. The follower rejects it if those batches were lost. Resending them right away would
  /// further delay a follower that is merely slow (protocol.md rule 7).
  private void onWindowStalled(FollowerProgress peer) {
    long last = peer.nextIndex() - 1;
    if ((peer.state() == FollowerProgress.State.REPLICATE || peer.awaitsLargeBatch())
        && last >= state.log.terms().before().index()) {
      peer.onStallProbeSent(state.now());
      sendEmpty(peer, state.log.idAt(last));
    } else {
      peer.onWindowLost();
    }
  }

  // ---- queries for membership changes and transfers

  /// Returns whether the replica is this node or has replied within the last election timeout.
  boolean isAlive(Peer replica) {
    FollowerProgress peer = peer(replica);
    return peer == null
        ? replica.equals(state.selfPeer())
        : peer.isAlive(state.now(), state.config.electionTimeoutNanos());
  }

  // ---- quorum progress; the leader counts only its own durable entries

  long quorumMatchIndex() {
    return quorumValue(FollowerProgress::matchIndex, state.disk.durableIndex(), 0);
  }

  /// Returns whether the quorum's match index will rise once the large batches arrive that may
  /// still be in transit (protocol.md rule 35).
  boolean quorumMayBeReceiving() {
    ProgressValue expected =
        peer -> peer.mayBeReceiving(state.now(), state.config) ? Long.MAX_VALUE : peer.matchIndex();
    return quorumValue(expected, state.disk.durableIndex(), 0) > quorumMatchIndex();
  }

  long quorumRound() {
    return quorumValue(FollowerProgress::round, Long.MAX_VALUE, 0);
  }

  /// Returns the send time of the latest heartbeat round that a quorum has acknowledged. The result
  /// is `Long.MAX_VALUE` for a sole voter, and `Long.MIN_VALUE` if no quorum can be counted.
  long quorumContact() {
    return quorumValue(FollowerProgress::lastContact, Long.MAX_VALUE, Long.MIN_VALUE);
  }

  private interface ProgressValue {
    long of(FollowerProgress peer);
  }

  private long quorumValue(ProgressValue value, long own, long ifNotCounted) {
    for (int i = 0; i < slots.length; i++) {
      FollowerProgress peer = slots[i];
      values[i] = peer != null ? value.of(peer) : i == ownSlot ? own : ifNotCounted;
    }
    return Quorum.quorumValue(state.members.effective(), values);
  }

  private @Nullable Incarnation unexpectedIncarnation(Peer peer) {
    ReplicaInfo connected = state.connections.connectedReplica(peer.id());
    return connected == null || connected.incarnation().equals(peer.incarnation())
        ? null
        : connected.incarnation();
  }

  List<CoreStatus.Replication> status(Function<Peer, @Nullable ServingProblem> problems) {
    List<CoreStatus.Replication> peers = new ArrayList<>();
    for (FollowerProgress peer : slots) {
      if (peer != null) {
        peers.add(
            new CoreStatus.Replication(
                peer.peer(),
                peer.state().toString(),
                peer.streamId(),
                peer.nextIndex(),
                peer.matchIndex(),
                peer.inflightBytes(),
                peer.condition(state.now()),
                unexpectedIncarnation(peer.peer()),
                problems.apply(peer.peer())));
      }
    }
    return peers;
  }
}
