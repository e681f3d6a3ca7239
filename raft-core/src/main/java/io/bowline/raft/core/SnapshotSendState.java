package io.bowline.raft.core;

import io.bowline.raft.model.SnapshotId;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot on its way to one peer (protocol 22): one part at a time, and the next one begins
 * where the peer says. Entries go on beside it. What has arrived stays there, so this outlives
 * connections.
 */
final class SnapshotSendState {
  private @Nullable SnapshotId id;
  private long offset;

  /** Of all snapshots that went to this peer. */
  private long storedBytes;

  /** Whose part went out last. */
  private @Nullable SnapshotId sent;

  /** The part is being read; then it is sent, and not answered. */
  private boolean asked;

  private boolean waits;
  private long waitsSince;
  private final RetransmitBackoff patience = new RetransmitBackoff();

  /** The last part did not leave: a peer that cannot be reached costs no look into a file. */
  private boolean unreached;

  private long retryAt = Long.MIN_VALUE;

  /** The peer has lost its state: it needs one that holds at least that index. */
  private long wanted;

  private long wantedUntil = Long.MIN_VALUE;

  /** Which one the peer has begun to take; null if none. */
  @Nullable SnapshotId id() {
    return id;
  }

  /** So much of it is there. */
  long offset() {
    return offset;
  }

  long storedBytes() {
    return storedBytes;
  }

  // ---- whether the peer has asked for one

  /** It says so again and again, as long as it needs it. */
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

  // ---- parts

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
   * An answer that brings no news is one of a peer that is busy: it is asked again later. One of
   * another snapshot than was sent last is late: if it counted, parts of both would go out, and the
   * peer, which keeps one of them, would begin anew with each.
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

  /** The peer is alive: what it has not answered for so long did not arrive. */
  void alive(long now, long firstPatience) {
    unreached = false;
    if (waits && patience.isOver(now - waitsSince, firstPatience)) {
      waits = false;
      patience.lost();
    }
  }

  /** What is on its way belongs to a connection that is gone. */
  void interrupted() {
    asked = false;
    waits = false;
    unreached = false;
    retryAt = Long.MIN_VALUE;
    patience.begin();
  }
}
