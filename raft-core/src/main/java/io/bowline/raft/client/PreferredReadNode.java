package io.bowline.raft.client;

import org.jspecify.annotations.Nullable;

/**
 * Decides when reads return to the node configured with {@code RaftClientBuilder.readFrom}, after
 * they have failed over to another node.
 *
 * <p>The client tests the preferred node with a separate "probe" connection. The delay between
 * probes starts at 2 times {@code attemptTimeout} and doubles up to 32 times. Reads move back only
 * after a probe completes its handshake, so a node that is still down delays no read. Accessed only
 * from the client's event loop.
 */
final class PreferredReadNode {
  /**
   * How long to wait before first reconnecting to the preferred node after it fails, in multiples
   * of the client's {@code attemptTimeout}. The delay doubles with each try until the node serves a
   * read again.
   */
  private static final int INITIAL_RETRY_TIMEOUTS = 2;

  private static final int MAX_DOUBLINGS = 4;

  final String address;

  private final long attemptTimeoutNanos;
  private int doublings;
  private @Nullable Long retryAtNanos;
  private @Nullable NodeConnection probe;

  PreferredReadNode(String address, long attemptTimeoutNanos) {
    this.address = address;
    this.attemptTimeoutNanos = attemptTimeoutNanos;
  }

  /**
   * Whether it is time to open a connection that tests if the preferred node has recovered. Called
   * while reads go to another node.
   */
  boolean isDue(long now) {
    if (probe != null) {
      return false;
    }
    if (retryAtNanos == null) {
      retryAtNanos = now + ((INITIAL_RETRY_TIMEOUTS * attemptTimeoutNanos) << doublings);
      doublings = Math.min(doublings + 1, MAX_DOUBLINGS);
    }
    return retryAtNanos - now <= 0;
  }

  void startProbe(NodeConnection link) {
    probe = link;
    retryAtNanos = null;
  }

  @Nullable NodeConnection probe() {
    return probe;
  }

  /**
   * Called when a connection completes its handshake. If that connection was opened to test whether
   * the preferred node has recovered, ends the test and returns true.
   */
  boolean completeProbe(NodeConnection link) {
    boolean isProbe = link == probe;
    if (isProbe) {
      probe = null;
    }
    return isProbe;
  }

  /** Resets the retry delay after the node has served a read. */
  void served() {
    doublings = 0;
    retryAtNanos = null;
  }

  /**
   * Returns nanoseconds until the trial connection to the preferred node times out, or {@code
   * Long.MAX_VALUE} if there is no such connection.
   */
  long untilNextNanos(long now) {
    return probe == null ? Long.MAX_VALUE : probe.silentSinceNanos + attemptTimeoutNanos - now;
  }

  void closeProbe() {
    NodeConnection link = probe;
    probe = null;
    if (link != null) {
      link.close();
    }
  }
}
