package io.bowline.raft.core;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.SnapshotId;
import io.bowline.raft.model.TermRun;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A leader's peers: sends entries and snapshots to each, takes their answers, and computes how far
 * a majority agrees. {@link FollowerProgress} holds the state of one peer. Entries are sent by
 * range and never held here, so a slow peer costs no memory; the runtime may have to read them from
 * a file.
 */
final class Replicator {
  /** A first window that does not move for so many heartbeats, which its peer answers, is lost. */
  private static final int PATIENCE_IN_HEARTBEATS = 3;

  private static final int SILENCE_IN_ELECTION_TIMEOUTS = 3;

  private final CoreState state;

  /** By the position in the membership in force; null where this node itself stands. */
  private @Nullable FollowerProgress[] slots = new FollowerProgress[0];

  private long[] values = new long[0];
  private int ownSlot;

  /** For a leader's term. */
  Replicator(CoreState state) {
    this.state = state;
    membersChanged();
  }

  /** Another membership is in force: who stays is known as before. */
  void membersChanged() {
    List<Member> members = state.members.effective().members();
    int replication = state.replications.next();
    ownSlot = state.members.slot(state.selfPeer());
    @Nullable FollowerProgress[] next = new FollowerProgress[members.size()];
    for (int i = 0; i < next.length; i++) {
      Peer peer = members.get(i).peer();
      if (peer != null && i != ownSlot) {
        FollowerProgress known = peer(peer);
        next[i] =
            known == null
                ? new FollowerProgress(peer, replication, state.log.lastIndex() + 1, state.now())
                : known;
      }
    }
    slots = next;
    values = new long[next.length];
  }

  /** What is known of that directory; null if the membership does not name it. */
  @Nullable FollowerProgress peer(Peer directory) {
    for (FollowerProgress peer : slots) {
      if (peer != null && peer.peer().equals(directory)) {
        return peer;
      }
    }
    return null;
  }

  /** By the position in the membership in force now; null where this node itself stands. */
  List<@Nullable FollowerProgress> bySlot() {
    return Arrays.asList(slots);
  }

  // ---- out

  /**
   * A connection over which nothing is answered may be half open: it is dialled anew. Only one that
   * was opened since, so that a peer which is down is not reset for ever.
   */
  void resetSilent() {
    long patience = SILENCE_IN_ELECTION_TIMEOUTS * state.config.electionTimeoutNanos();
    for (FollowerProgress peer : slots) {
      if (peer != null
          && state.streams.isConnected(peer.peer())
          && state.now() - peer.answeredOrOpenedAt() >= patience) {
        state.reset(
            peer.peer(),
            "it is connected and answers no heartbeat for " + patience / 1_000_000 + " ms",
            true);
      }
    }
  }

  /**
   * One round to all (thesis §6.2, §6.4); each is told what it may commit: only what it matched. A
   * promise is asked of who has the membership in force: a start would keep less by an older one.
   */
  void beat(long round, long leaseNanos) {
    for (FollowerProgress peer : slots) {
      if (peer != null) {
        long commit = Math.min(state.commitIndex(), peer.matchIndex());
        long asked = peer.matchIndex() >= state.members.effectiveIndex() ? leaseNanos : 0;
        state.sendWhenBallotDurable(
            peer.peer(),
            new Message.Heartbeat(
                state.self(), state.term(), peer.replication(), round, commit, asked));
      }
    }
  }

  void sendToAll() {
    for (FollowerProgress peer : slots) {
      if (peer != null) {
        sendTo(peer);
      }
    }
  }

  void sendTo(FollowerProgress peer) {
    if (peer.nextIndex() <= state.log.terms().before().index()) {
      peer.lacksEntries();
    }
    if (peer.needsSnapshot(state.now())) {
      sendPart(peer);
    }
    if (peer.maySend(state.log.lastIndex(), state.config, state.now())) {
      sendEntries(peer);
    }
  }

  /** §7. A snapshot that the peer can go on from: with the log as it is here, or as it is there. */
  private void sendPart(FollowerProgress peer) {
    SnapshotSendState part = peer.snapshot();
    if (part.maySend(state.now())) {
      part.ask();
      long behind = state.log.terms().before().index();
      state.ask(
          new Effect.SendSnapshot(
              peer.peer(),
              state.term(),
              peer.replication(),
              part.id(),
              part.offset(),
              part.isWanted(state.now()) ? Math.max(part.wanted(), behind) : behind));
    }
  }

  private void sendEntries(FollowerProgress peer) {
    long first = peer.nextIndex();
    EntryId prev = state.log.idAt(first - 1);
    if (peer.state() == FollowerProgress.State.PROBE_WITHOUT_ENTRIES
        || first > state.log.lastIndex()) {
      peer.sentProbe(state.now());
      sendEmpty(peer, prev);
    } else {
      peer.ask();
      state.ask(
          new Effect.SendEntries(
              peer.peer(),
              state.term(),
              peer.replication(),
              prev,
              first,
              peer.room(state.config),
              state.commitIndex()));
    }
  }

  private void sendEmpty(FollowerProgress peer, EntryId prev) {
    Message probe =
        new Message.AppendEntries(
            state.self(),
            state.term(),
            peer.replication(),
            prev,
            EntryBatch.EMPTY,
            state.commitIndex());
    state.sendWhenBallotDurable(peer.peer(), probe);
  }

  void sent(FollowerProgress peer, Input.Sent sent) {
    long last = state.log.lastIndex();
    Invariant.SENT_WITHIN_LOG.require(sent.lastIndex() <= last, sent.lastIndex(), last);
    peer.sent(sent.lastIndex(), sent.bytes(), state.now());
    sendTo(peer);
  }

  // ---- in

  void partSent(FollowerProgress peer, @Nullable SnapshotId sent) {
    if (sent != null) {
      peer.snapshot().sent(sent, state.now());
    } else {
      peer.snapshot().failed(state.now() + state.config.heartbeatNanos());
    }
  }

  void stored(FollowerProgress peer, Message.SnapshotReply reply) {
    if (reply.replication() == peer.replication()) {
      peer.snapshot().has(reply.id(), reply.offset());
    }
  }

  /** durability P6: whatever it matches. */
  void lostState(FollowerProgress peer, Message.StateLostReply reply) {
    peer.snapshot().wanted(reply.atLeast(), state.now() + state.config.electionTimeoutNanos());
  }

  void answered(FollowerProgress peer, Message.AppendReply reply) {
    if (reply.replication() != peer.replication() || reply.matchIndex() > state.log.lastIndex()) {
      return;
    }
    if (reply.matched()) {
      long inflight = peer.inflightBytes();
      peer.matched(reply.matchIndex(), state.now());
      peer.window()
          .answered(
              inflight,
              inflight - peer.inflightBytes(),
              state.now() - peer.contact(),
              state.config);
    } else if (peer.isRefused(reply.matchIndex())) {
      probeBelow(peer, reply.runs());
    }
  }

  /** §5.3: the follower's runs, newest first, tell where the logs part, often in one step. */
  private void probeBelow(FollowerProgress peer, List<TermRun> runs) {
    long common = state.log.terms().lastCommon(runs);
    if (common > 0 || runs.isEmpty()) {
      peer.probeFrom(common + 1, FollowerProgress.State.PROBE);
      return;
    }
    TermRun oldest = runs.get(runs.size() - 1);
    long below = state.log.terms().lastWithTermAtMost(oldest.term(), oldest.first() - 1);
    peer.probeFrom(
        below + 1,
        below > 0 ? FollowerProgress.State.PROBE_WITHOUT_ENTRIES : FollowerProgress.State.PROBE);
  }

  /** It is alive: what waits or was lost on the way goes out again. */
  void alive(FollowerProgress peer) {
    long patience = PATIENCE_IN_HEARTBEATS * state.config.heartbeatNanos();
    if (peer.isStalled(state.now(), patience)) {
      stalled(peer);
    }
    peer.snapshot().alive(state.now(), patience);
    peer.aims(state.log.lastIndex(), state.now());
    sendTo(peer);
  }

  /**
   * protocol 7: a peer that is only slow has the window on its way, and would be slower still if it
   * got all of that again. It refuses what follows the window if some of it was lost.
   */
  private void stalled(FollowerProgress peer) {
    long last = peer.nextIndex() - 1;
    if (peer.state() == FollowerProgress.State.REPLICATE
        && last >= state.log.terms().before().index()) {
      peer.windowDoubted(state.now());
      sendEmpty(peer, state.log.idAt(last));
    } else {
      peer.windowLost();
    }
  }

  // ---- what a change of the membership asks

  /** Whether it has answered in the last election timeout, or is this node. */
  boolean isAlive(Peer directory) {
    FollowerProgress peer = peer(directory);
    return peer == null
        ? directory.equals(state.selfPeer())
        : peer.isAlive(state.now(), state.config.electionTimeoutNanos());
  }

  /** thesis §4.2.1: it would not hold up a majority that needs it. */
  boolean isCaughtUp(Peer directory) {
    FollowerProgress peer = peer(directory);
    return peer != null
        && isAlive(directory)
        && peer.isCaughtUp(state.log.lastIndex(), state.now(), state.config.electionTimeoutNanos());
  }

  /** The voter that has most of the log, of those the most preferred; null if there is none. */
  @Nullable Peer successor() {
    List<Member> members = state.members.effective().members();
    FollowerProgress best = null;
    int preference = 0;
    for (int i = 0; i < slots.length; i++) {
      FollowerProgress peer = slots[i];
      int priority = members.get(i).priority();
      if (peer != null
          && members.get(i).role().votes()
          && (best == null
              || peer.matchIndex() > best.matchIndex()
              || (peer.matchIndex() == best.matchIndex() && priority > preference))) {
        best = peer;
        preference = priority;
      }
    }
    return best == null ? null : best.peer();
  }

  // ---- what a quorum has reached; this node counts itself by what is durable and whole

  long agreedIndex() {
    return agreed(FollowerProgress::matchIndex, state.disk.durableIndex(), 0);
  }

  long agreedRound() {
    return agreed(FollowerProgress::round, Long.MAX_VALUE, 0);
  }

  /**
   * When the newest round was sent that a quorum has answered: MAX_VALUE if there is no peer,
   * MIN_VALUE if no quorum counts.
   */
  long quorumContact() {
    return agreed(FollowerProgress::contact, Long.MAX_VALUE, Long.MIN_VALUE);
  }

  private interface Reached {
    long by(FollowerProgress peer);
  }

  private long agreed(Reached reached, long own, long ifNotCounted) {
    for (int i = 0; i < slots.length; i++) {
      FollowerProgress peer = slots[i];
      values[i] = peer != null ? reached.by(peer) : i == ownSlot ? own : ifNotCounted;
    }
    return Quorum.agreedIndex(state.members.effective(), values);
  }

  private @Nullable Incarnation stranger(Peer peer) {
    ReplicaInfo there = state.streams.met(peer.id());
    return there == null || there.incarnation().equals(peer.incarnation())
        ? null
        : there.incarnation();
  }

  List<CoreStatus.Replication> status() {
    List<CoreStatus.Replication> peers = new ArrayList<>();
    for (FollowerProgress peer : slots) {
      if (peer != null) {
        peers.add(
            new CoreStatus.Replication(
                peer.peer(),
                peer.state().toString(),
                peer.replication(),
                peer.nextIndex(),
                peer.matchIndex(),
                peer.inflightBytes(),
                peer.condition(state.now()),
                stranger(peer.peer())));
      }
    }
    return peers;
  }
}
