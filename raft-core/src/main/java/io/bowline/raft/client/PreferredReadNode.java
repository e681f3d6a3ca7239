package io.bowline.raft.client;

import org.jspecify.annotations.Nullable;

/**
 * Decides when to return to the {@code readFrom} node after reads have failed over.
 *
 * <p>The node is retried after 2 attempt timeouts, doubling up to 32. Reads move back only after a
 * probe connection completes its handshake, so a node that is still down delays no read. Owned by
 * the client loop.
 */
final class PreferredReadNode {
  /** The first retry delay, in attempt timeouts. It doubles until the node serves a read again. */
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

  /** Whether a probe connection should be opened now. Called while reads go to another node. */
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

  /**
   * Ends the probe and returns true if this connection, whose handshake completed, is the probe.
   */
  boolean arrived(NodeConnection link) {
    boolean isScout = link == scout;
    if (isScout) {
      scout = null;
    }
    return isScout;
  }

  /** Resets the retry delay after the node has served a read. */
  void served() {
    absences = 0;
    returnAtNanos = null;
  }

  /**
   * Returns nanoseconds until the probe times out, or {@code Long.MAX_VALUE} if there is no probe.
   */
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
