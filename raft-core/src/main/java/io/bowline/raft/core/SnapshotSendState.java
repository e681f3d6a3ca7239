package io.bowline.raft.core;

import io.bowline.raft.model.SnapshotId;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a snapshot transfer to one follower (protocol.md rule 22). One chunk is in flight
 * at a time, and each reply gives the next offset. Log replication may continue in parallel. The
 * follower keeps received chunks, so the transfer resumes after a reconnection.
 */
final class SnapshotSendState {
  private @Nullable SnapshotId id;
  private long offset;

  /** Total bytes that the follower has acknowledged, across all snapshots. */
  private long storedBytes;

  /** The snapshot to which the last sent chunk belongs. */
  private @Nullable SnapshotId lastSentId;

  /** Whether the runtime is still reading the requested chunk. */
  private boolean sendRequested;

  private boolean awaitingReply;
  private long sentAt;
  private final RetransmitBackoff backoff = new RetransmitBackoff();

  /**
   * Whether the last send failed. No more chunks are read until the follower replies or reconnects.
   */
  private boolean isUnreachable;

  private long retryAt = Long.MIN_VALUE;

  /**
   * The lowest last index that the snapshot may have, as requested by a follower that has lost its
   * state machine's data.
   */
  private long requiredIndex;

  private long requestExpiresAt = Long.MIN_VALUE;

  /** Returns the snapshot that the follower is receiving, or null. */
  @Nullable SnapshotId id() {
    return id;
  }

  /** Returns how many bytes of the snapshot the follower has stored. */
  long offset() {
    return offset;
  }

  long storedBytes() {
    return storedBytes;
  }

  // ---- snapshots requested by the follower

  /** Records a request for a snapshot. It expires unless the follower keeps repeating it. */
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

  boolean maySend(long now) {
    return !sendRequested && !awaitingReply && !isUnreachable && now >= retryAt;
  }

  void onSendRequested() {
    sendRequested = true;
  }

  void onSent(SnapshotId snapshotId, long now) {
    lastSentId = snapshotId;
    sendRequested = false;
    awaitingReply = true;
    sentAt = now;
  }

  void onSendFailed(long retryAtNanos) {
    sendRequested = false;
    isUnreachable = true;
    retryAt = retryAtNanos;
  }

  /**
   * Records how many snapshot bytes the follower reports as stored. If that number has not grown,
   * the follower is busy, so the chunk is resent only after a timeout. A reply about a different
   * snapshot is ignored as stale. Acting on it could make chunks of two snapshots alternate, and
   * the follower would start over with each.
   */
  void onReply(SnapshotId snapshotId, long upTo) {
    if (snapshotId.equals(lastSentId) && (!snapshotId.equals(id) || upTo != offset)) {
      storedBytes += snapshotId.equals(id) ? Math.max(0, upTo - offset) : upTo;
      id = snapshotId;
      offset = upTo;
      awaitingReply = false;
      backoff.reset();
    }
  }

  /**
   * Handles a heartbeat reply. A chunk that is still unacknowledged after the timeout counts as
   * lost.
   */
  void onFollowerAlive(long now, long baseTimeout) {
    isUnreachable = false;
    if (awaitingReply && backoff.hasExpired(now - sentAt, baseTimeout)) {
      awaitingReply = false;
      backoff.onTimeout();
    }
  }

  /** Forgets the in-flight chunk and all retry delays after a reconnection. */
  void onReconnected() {
    sendRequested = false;
    awaitingReply = false;
    isUnreachable = false;
    retryAt = Long.MIN_VALUE;
    backoff.reset();
  }
}
