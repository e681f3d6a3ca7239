package io.bowline.raft.core;

import io.bowline.raft.model.Peer;
import org.jspecify.annotations.Nullable;

/**
 * One peer as its leader sees it (§5.3): how far it agrees, and how much is under way. The leader
 * first probes for the place where the logs agree, then sends without waiting for answers, up to a
 * window. A replication is to one incarnation of the peer: an answer to an earlier one is ignored.
 */
final class FollowerProgress {
  /** How the leader sends to it. */
  enum State {
    /** One message with entries at a time, until one matches. */
    PROBE,
    /** The same without entries, for they would likely be refused. */
    PROBE_WITHOUT_ENTRIES,
    /** As many messages as the window holds. */
    REPLICATE,
    /** What it needs is no longer in the log: it gets a snapshot first. */
    SNAPSHOT;

    /** As the status says it: how it is probed is nobody's affair. */
    @Override
    public String toString() {
      return switch (this) {
        case PROBE, PROBE_WITHOUT_ENTRIES -> "probe";
        case REPLICATE -> "replicate";
        case SNAPSHOT -> "snapshot";
      };
    }
  }

  private final Peer peer;

  private int replication;
  private boolean answered;
  private State state = State.PROBE;
  private long nextIndex;
  private long matchIndex;

  /** What is sent and not answered. */
  private final UnackedBatches inflight = new UnackedBatches();

  private SendWindow window = new SendWindow();
  private long windowMovedAt;

  /** Grows with each window that is lost, until it matches something. */
  private final RetransmitBackoff patience = new RetransmitBackoff();

  /** First index of the range that is being cut; 0 if none is. */
  private long asked;

  private long retryAt = Long.MIN_VALUE;

  private final SnapshotSendState snapshot = new SnapshotSendState();

  /** The end of the log when it last reached {@link #goal}'s predecessor (thesis §4.2.1). */
  private long goal;

  private long goalSetAt;

  /** How long it took to the goal before; at first nobody knows. */
  private long tookToGoal = Long.MAX_VALUE;

  /** The newest round that it answered in this replication. */
  private long round;

  /** When the newest round was sent that it answered, in whichever replication. */
  private long contact;

  private long answeredOrOpenedAt;

  /** When it was last known to be there; unlike {@link #contact}, never before it has answered. */
  private long heardAt = Long.MIN_VALUE;

  private long applied;
  private boolean isFull;
  private long sentBytes;

  /** Since when it has been well at each look, on this connection (protocol 29). */
  private long wellSince;

  FollowerProgress(Peer peer, int replication, long nextIndex, long now) {
    this.peer = peer;
    this.replication = replication;
    this.nextIndex = nextIndex;
    this.contact = now;
    this.wellSince = now;
    this.answeredOrOpenedAt = now;
  }

  /** A new replication; its first answer sets match, also lower (durability P2). */
  void open(int number, long behindLast, long now) {
    Invariant.REPLICATION_NUMBERS_GROW.require(number > replication, number, replication);
    replication = number;
    answered = false;
    patience.begin();
    round = 0;
    wellSince = now;
    window = new SendWindow();
    answeredOrOpenedAt = now;
    asked = 0;
    snapshot.interrupted();
    probeFrom(matchIndex == 0 ? behindLast : matchIndex + 1, State.PROBE);
    retryAt = Long.MIN_VALUE;
  }

  // ---- its name

  Peer peer() {
    return peer;
  }

  // ---- what it has

  int replication() {
    return replication;
  }

  State state() {
    return state;
  }

  long nextIndex() {
    return nextIndex;
  }

  long matchIndex() {
    return matchIndex;
  }

  // ---- what is sent

  /** Whether another message may go out now. */
  boolean maySend(long lastIndex, CoreConfig config, long now) {
    if (asked != 0 || now < retryAt || state == State.SNAPSHOT) {
      return false;
    }
    return state == State.REPLICATE
        ? nextIndex <= lastIndex
            && inflight.bytes() < window.bytes()
            && inflight.size() < config.maxInflightMessages()
            && inflight.bytes() < config.maxInflightBytes()
        : inflight.isEmpty();
  }

  /** How many bytes the next message may have. */
  long room(CoreConfig config) {
    long allowed = Math.min(config.maxBatchBytes(), config.maxInflightBytes() - inflight.bytes());
    return Math.min(allowed, window.room(inflight.bytes()));
  }

  SendWindow window() {
    return window;
  }

  long inflightBytes() {
    return inflight.bytes();
  }

  /** The range from the next index on is being cut. */
  void ask() {
    Invariant.ONE_RANGE_ASKED.require(asked == 0, nextIndex, asked);
    asked = nextIndex;
  }

  /** The entries that it needs next are gone: it gets none before it has a snapshot. */
  void lacksEntries() {
    state = State.SNAPSHOT;
    inflight.clear();
  }

  /** Whether it gets a snapshot: instead of entries, or beside them for it has asked. */
  boolean needsSnapshot(long now) {
    return state == State.SNAPSHOT || snapshot.isWanted(now);
  }

  SnapshotSendState snapshot() {
    return snapshot;
  }

  void sentProbe(long now) {
    enterWindow(nextIndex - 1, 0, now);
  }

  void sent(long lastIndex, long bytes, long now) {
    // a late answer may have moved it on since, and a refusal has taken it back
    boolean isWanted = state == State.REPLICATE ? nextIndex >= asked : nextIndex == asked;
    asked = 0;
    sentBytes += bytes;
    if (isWanted) {
      enterWindow(lastIndex, bytes, now);
      if (state == State.REPLICATE) {
        nextIndex = Math.max(nextIndex, lastIndex + 1);
      }
    }
  }

  private void enterWindow(long lastIndex, long bytes, long now) {
    if (inflight.isEmpty()) {
      windowMovedAt = now;
    }
    inflight.add(lastIndex, bytes);
  }

  /**
   * Not before then, and without entries: a peer that cannot be reached costs no look into the
   * file, and nothing at all until it answers or is connected anew.
   */
  void failed(long retryAtNanos) {
    asked = 0;
    retryAt = retryAtNanos;
    fallBack();
    state = State.PROBE_WITHOUT_ENTRIES;
  }

  /** What is in flight counts as lost. */
  void fallBack() {
    if (state == State.REPLICATE) {
      probeFrom(matchIndex + 1, State.PROBE);
    } else {
      probeFrom(nextIndex, state);
    }
  }

  /** Whether what was sent counts as lost. */
  boolean isStalled(long now, long firstPatience) {
    return !inflight.isEmpty() && patience.isOver(now - windowMovedAt, firstPatience);
  }

  /** It is asked whether the window has arrived, and has twice the time for that. */
  void windowDoubted(long now) {
    patience.lost();
    windowMovedAt = now;
  }

  void windowLost() {
    patience.lost();
    fallBack();
  }

  // ---- what it answers

  void matched(long index, long now) {
    matchIndex = answered ? Math.max(matchIndex, index) : index;
    heardAt = now;
    answered = true;
    patience.begin();
    if (inflight.answered(index)) {
      windowMovedAt = now;
    }
    if (state != State.REPLICATE) {
      inflight.clear();
      state = State.REPLICATE;
      nextIndex = matchIndex + 1;
    }
    nextIndex = Math.max(nextIndex, matchIndex + 1);
    Invariant.NEXT_ABOVE_MATCH.require(nextIndex > matchIndex, nextIndex, matchIndex);
  }

  /** Whether a refusal of {@code prevIndex} is news, and not the echo of an older message. */
  boolean isRefused(long prevIndex) {
    if (!answered) {
      answered = true;
      matchIndex = 0;
    }
    return prevIndex > matchIndex && (state == State.REPLICATE || prevIndex == nextIndex - 1);
  }

  /** Sends one message at a time from now on, the first one from that index. */
  void probeFrom(long index, State probe) {
    state = probe;
    nextIndex = Math.max(index, matchIndex + 1);
    inflight.clear();
  }

  /** The log ends there now: a goal that it has reached gives way to the next one. */
  void aims(long lastIndex, long now) {
    if (reached() >= goal) {
      tookToGoal = goal == 0 ? Long.MAX_VALUE : now - goalSetAt;
      goal = lastIndex;
      goalSetAt = now;
    }
  }

  /** What it has, and has applied: with a backlog it would answer nobody (protocol 24). */
  long reached() {
    return Math.min(matchIndex, applied);
  }

  /** Whether it has all, or has what there was so long ago, and is as fast as the log grows. */
  boolean isCaughtUp(long lastIndex, long now, long within) {
    return state == State.REPLICATE
        && !isFull
        && (reached() >= lastIndex || (tookToGoal <= within && now - goalSetAt <= within));
  }

  /** Of entries and snapshots, by this leader. */
  long sentBytes() {
    return sentBytes + snapshot.storedBytes();
  }

  /** What it says of itself with its answer to a heartbeat. */
  void says(long appliedIndex, boolean full) {
    applied = appliedIndex;
    isFull = full;
  }

  long applied() {
    return applied;
  }

  /** Whether it would campaign: it has room, and a state. */
  boolean canLead(long now) {
    return !isFull && !needsSnapshot(now);
  }

  /** For how long it has been well, if it is so now. */
  long wellFor(boolean isWell, long now) {
    wellSince = isWell ? wellSince : now;
    return now - wellSince;
  }

  /** Whether it was there less than so long ago. */
  boolean isAlive(long now, long within) {
    return heardAt > now - within;
  }

  CoreStatus.@Nullable Condition condition(long now) {
    return heardAt == Long.MIN_VALUE
        ? null
        : new CoreStatus.Condition(heardAt, applied, isFull, snapshot.isWanted(now));
  }

  // ---- rounds

  /** An answer of an older replication shows that it lives, and confirms nothing. */
  void answeredRound(long number, int ofReplication, long sentAt, long now) {
    contact = Math.max(contact, sentAt);
    heardAt = Math.max(heardAt, sentAt);
    answeredOrOpenedAt = now;
    if (ofReplication == replication) {
      round = Math.max(round, number);
    }
  }

  long round() {
    return round;
  }

  /** Check-quorum counts when a round was sent, not when its answer came (thesis §6.2). */
  long contact() {
    return contact;
  }

  /** Since then it owes an answer. */
  long answeredOrOpenedAt() {
    return answeredOrOpenedAt;
  }
}
