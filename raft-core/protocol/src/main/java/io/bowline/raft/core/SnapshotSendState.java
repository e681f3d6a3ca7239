package io.bowline.raft.core;

import io.bowline.raft.protocol.SnapshotId;
import org.jspecify.annotations.Nullable;

/// The progress of a snapshot transfer to one follower (protocol.md rule 22). Log replication may
/// continue in parallel. The follower keeps received chunks, so the transfer resumes after a
/// reconnection.
///
/// 1. The leader sends one chunk. The reply gives the next offset and the follower's window.
/// 2. The leader pipelines chunks up to that window and its own [SendWindow]. If a custom transport
///    omits the window, the leader sends one chunk at a time.
/// 3. If the acknowledged offset stands still, the leader sends an empty chunk as a probe. The
///    follower answers in order, so a reply without progress shows that chunks were lost, and the
///    leader returns to step 1. A follower that is merely slow receives no duplicates.
final class SnapshotSendState {
  /// The state of the probe for chunks that have gone unacknowledged for too long.
  private enum Probe {
    NONE,
    DUE,
    SENT
  }

  private static final int MAX_RESTARTS = 3;
  private static final long MAX_STALL_NANOS = 30_000_000_000L;

  private @Nullable SnapshotId id;

  /// The bytes of snapshot [#id] that the follower has stored.
  private long offset;

  /// Where the next chunk starts. The bytes from [#offset] up to here are in flight.
  private long nextOffset;

  /// The size of snapshot [#lastSentId].
  private long size;

  /// The unacknowledged bytes that the follower accepts. While 0, chunks go one at a time.
  private long followerWindow;

  private Probe probe = Probe.NONE;

  /// Total bytes that the follower has acknowledged, across all snapshots.
  private long storedBytes;

  /// The snapshot to which the last sent chunk belongs.
  private @Nullable SnapshotId lastSentId;

  /// Whether the runtime is still reading the requested chunk.
  private boolean sendRequested;

  /// The offset of the chunk that was last requested from the runtime.
  private long requestedOffset;

  private boolean awaitingReply;

  /// When the retransmission timer last restarted.
  private long waitingSince;

  /// When the follower last acknowledged bytes, or the bytes in flight were given up.
  private long settledAt = Long.MIN_VALUE;

  private final RetransmitBackoff backoff = new RetransmitBackoff();

  /// Whether the last send failed. No more chunks are read until the follower replies or
  /// reconnects.
  private boolean isUnreachable;

  private long retryAt = Long.MIN_VALUE;

  /// Whether the latest request for a chunk was served, which shows that a snapshot exists.
  private boolean isServed;

  /// How often the follower has discarded bytes that it had stored.
  private int restarts;

  /// How long the follower has answered heartbeats without storing any of the missing bytes.
  private long stalledNanos;

  private long aliveAt;

  /// The lowest last index that the snapshot may have, as requested by a follower that has lost its
  /// state machine's data.
  private long requiredIndex;

  private long requestExpiresAt = Long.MIN_VALUE;

  /// Returns the snapshot that the follower is receiving, or null.
  @Nullable SnapshotId id() {
    return id;
  }

  long nextOffset() {
    return nextOffset;
  }

  long inflightBytes() {
    return nextOffset - offset;
  }

  /// Returns whether no bytes have been in flight since the given time.
  boolean isIdleSince(long time) {
    return inflightBytes() == 0 && settledAt <= time;
  }

  long storedBytes() {
    return storedBytes;
  }

  boolean isServed() {
    return isServed;
  }

  /// Returns whether the transfer gets nowhere although the follower is reachable.
  boolean keepsFailing() {
    return restarts >= MAX_RESTARTS || stalledNanos >= MAX_STALL_NANOS;
  }

  // ---- snapshots requested by the follower

  /// Records a request for a snapshot. It expires unless the follower keeps repeating it.
  void requireIndex(long atLeast, long untilNanos) {
    requiredIndex = atLeast;
    requestExpiresAt = untilNanos;
  }

  boolean isRequestedByFollower(long now) {
    return now < requestExpiresAt;
  }

  long requiredIndex() {
    return requiredIndex;
  }

  // ---- chunks

  /// Returns whether another chunk may be sent under the leader's limit on bytes in flight.
  boolean maySend(long now, long limitBytes) {
    if (sendRequested || isUnreachable || now < retryAt) {
      return false;
    }
    boolean mayPipeline = nextOffset < size && inflightBytes() < followerWindow;
    return isProbeDue() || (inflightBytes() < limitBytes && (!awaitingReply || mayPipeline));
  }

  boolean isProbeDue() {
    return probe == Probe.DUE;
  }

  void onSendRequested() {
    sendRequested = true;
    requestedOffset = nextOffset;
    probe = isProbeDue() ? Probe.SENT : probe;
  }

  void onSent(SnapshotId snapshotId, long chunkBytes, long snapshotBytes, long now) {
    lastSentId = snapshotId;
    size = snapshotBytes;
    isServed = true;
    sendRequested = false;
    if (!snapshotId.equals(id)) {
      rewind(now); // only the follower's reply tells where this snapshot continues
    } else if (requestedOffset == nextOffset) {
      nextOffset += chunkBytes;
    } else {
      return; // a reply or a timeout moved the next offset while the chunk was being read
    }
    waitingSince = awaitingReply ? waitingSince : now;
    awaitingReply = true;
  }

  void onSendFailed(long retryAtNanos) {
    isServed = false;
    sendRequested = false;
    isUnreachable = true;
    retryAt = retryAtNanos;
    probe = probe == Probe.SENT ? Probe.DUE : probe;
  }

  /// Records how many snapshot bytes the follower reports as stored. If that number has not grown,
  /// nothing is resent before a timeout, because the reply may answer a duplicate. A reply about a
  /// different snapshot is ignored as stale. Acting on it could make chunks of two snapshots
  /// alternate, and the follower would start over with each.
  void onReply(SnapshotId snapshotId, long upTo, long window, long now) {
    if (!snapshotId.equals(lastSentId)) {
      return;
    }
    boolean continues = snapshotId.equals(id);
    if (continues && upTo == offset) {
      if (probe == Probe.SENT) {
        rewind(now);
      }
      return;
    }
    restarts += continues && upTo < offset ? 1 : 0;
    stalledNanos = 0;
    storedBytes += continues ? Math.max(0, upTo - offset) : upTo;
    nextOffset = continues && upTo > offset ? Math.max(nextOffset, upTo) : upTo;
    id = snapshotId;
    offset = upTo;
    followerWindow = window;
    probe = Probe.NONE;
    awaitingReply = nextOffset > upTo;
    waitingSince = now;
    settledAt = now;
    backoff.reset();
  }

  /// Handles a heartbeat reply. The timeout runs until that heartbeat was sent, not until now, so
  /// that a long round trip is not mistaken for a loss.
  void onFollowerAlive(long heartbeatSentAt, long now, long baseTimeout) {
    isUnreachable = false;
    // Neither the follower's downtime nor its verification of a complete snapshot is a stall.
    stalledNanos += isServed && offset < size ? Math.min(now - aliveAt, baseTimeout) : 0;
    aliveAt = now;
    if (awaitingReply && backoff.hasExpired(heartbeatSentAt - waitingSince, baseTimeout)) {
      backoff.onTimeout();
      waitingSince = now;
      // A probe that is still due could not be sent, or the follower no longer needs the snapshot.
      if (followerWindow > 0 && inflightBytes() > 0 && !isProbeDue()) {
        probe = Probe.DUE;
      } else {
        rewind(now);
      }
    }
  }

  /// Treats the chunks in flight as lost, and sends one at a time until the follower stores one.
  private void rewind(long now) {
    nextOffset = offset;
    followerWindow = 0;
    probe = Probe.NONE;
    awaitingReply = false;
    settledAt = now;
  }

  /// Forgets the chunks in flight and all retry delays after a reconnection.
  void onReconnected(long now) {
    rewind(now);
    sendRequested = false;
    isUnreachable = false;
    retryAt = Long.MIN_VALUE;
    backoff.reset();
  }
}
