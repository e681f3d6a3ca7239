package io.bowline.raft.core;

import io.bowline.raft.model.SnapshotId;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a snapshot transfer to one follower (protocol 22). One chunk is in flight at a
 * time, and each reply gives the next offset. Log replication may continue in parallel. The
 * follower keeps received chunks, so the transfer resumes after a reconnection.
 */
final class SnapshotSendState {
  private @Nullable SnapshotId id;
  private long offset;

  /** Total bytes that the follower has acknowledged, across all snapshots. */
  private long storedBytes;

  /** The snapshot to which the last sent chunk belongs. */
  private @Nullable SnapshotId sent;

  /** Whether the runtime is still reading the requested chunk. */
  private boolean asked;

  private boolean waits;
  private long waitsSince;
  private final RetransmitBackoff patience = new RetransmitBackoff();

  /**
   * Whether the last send failed. No more chunks are read until the follower replies or reconnects.
   */
  private boolean unreached;

  private long retryAt = Long.MIN_VALUE;

  /** The index that the snapshot must cover, for a follower that has lost its state. */
  private long wanted;

  private long wantedUntil = Long.MIN_VALUE;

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
  void wanted(long atLeast, long untilNanos) {
    wanted = atLeast;
    wantedUntil = untilNanos;
  }

  boolean isWanted(long now) {
    return now < wantedUntil;
  }

  long wanted() {
    return wanted;
  }

  // ---- chunks

  boolean maySend(long now) {
    return !asked && !waits && !unreached && now >= retryAt;
  }

  void ask() {
    asked = true;
  }

  void sent(SnapshotId of, long now) {
    sent = of;
    asked = false;
    waits = true;
    waitsSince = now;
  }

  void failed(long retryAtNanos) {
    asked = false;
    unreached = true;
    retryAt = retryAtNanos;
  }

  /**
   * Records the offset in a follower's reply. A reply without progress means that the follower is
   * busy, so the retry waits for the timeout. A reply about a different snapshot is stale and
   * ignored. Otherwise chunks of two snapshots could alternate, and the follower would start over
   * with each.
   */
  void has(SnapshotId of, long upTo) {
    if (of.equals(sent) && (!of.equals(id) || upTo != offset)) {
      storedBytes += of.equals(id) ? Math.max(0, upTo - offset) : upTo;
      id = of;
      offset = upTo;
      waits = false;
      patience.begin();
    }
  }

  /**
   * Handles a heartbeat reply. A chunk that is still unacknowledged after the timeout counts as
   * lost.
   */
  void alive(long now, long firstPatience) {
    unreached = false;
    if (waits && patience.isOver(now - waitsSince, firstPatience)) {
      waits = false;
      patience.lost();
    }
  }

  /** Forgets the in-flight chunk and all retry delays after a reconnection. */
  void interrupted() {
    asked = false;
    waits = false;
    unreached = false;
    retryAt = Long.MIN_VALUE;
    patience.begin();
  }
}
