package io.bowline.raft.client;

import org.jspecify.annotations.Nullable;

/**
 * The node that a client would rather read from, and when to try it again after it was left. The
 * reads stay where they are until a link to it, the scout, has been greeted: a node that is still
 * down or silent delays none of them.
 */
final class PreferredReadNode {
  /** The first absence, in attempt time-outs; it doubles until a read is served there again. */
  private static final int AWAY_ATTEMPTS = 2;

  private static final int MOST_DOUBLINGS = 4;

  final String address;

  private final long attemptTimeoutNanos;
  private int absences;
  private @Nullable Long returnAtNanos;
  private @Nullable NodeConnection scout;

  PreferredReadNode(String address, long attemptTimeoutNanos) {
    this.address = address;
    this.attemptTimeoutNanos = attemptTimeoutNanos;
  }

  /** Whether it is time for a scout; asked while the reads go elsewhere. */
  boolean isDue(long now) {
    if (scout != null) {
      return false;
    }
    if (returnAtNanos == null) {
      returnAtNanos = now + ((AWAY_ATTEMPTS * attemptTimeoutNanos) << absences);
      absences = Math.min(absences + 1, MOST_DOUBLINGS);
    }
    return returnAtNanos - now <= 0;
  }

  void send(NodeConnection link) {
    scout = link;
    returnAtNanos = null;
  }

  @Nullable NodeConnection scout() {
    return scout;
  }

  /** Whether this link, which was greeted, is the scout; it is none any more. */
  boolean arrived(NodeConnection link) {
    boolean isScout = link == scout;
    if (isScout) {
      scout = null;
    }
    return isScout;
  }

  /** A read was answered there. */
  void served() {
    absences = 0;
    returnAtNanos = null;
  }

  /** Until the scout has had its time. */
  long untilNextNanos(long now) {
    return scout == null ? Long.MAX_VALUE : scout.silentSinceNanos + attemptTimeoutNanos - now;
  }

  void dropScout() {
    NodeConnection link = scout;
    scout = null;
    if (link != null) {
      link.close();
    }
  }
}
