package io.bowline.raft.client;

import org.jspecify.annotations.Nullable;

/// Decides when reads return to the node configured with `RaftClientBuilder.readFrom`, after they
/// have failed over to another node.
///
/// The client tests the preferred node with a separate trial connection. The delay between trials
/// starts at 2 times `attemptTimeout` and doubles up to 32 times. Reads move back only after a
/// trial completes its handshake, so a node that is still down delays no read. Accessed only from
/// the client's event loop.
final class PreferredReadNode {
  /// How long to wait before first reconnecting to the preferred node after it fails, in multiples
  /// of the client's `attemptTimeout`. The delay doubles with each try until the node serves a read
  /// again.
  private static final int INITIAL_RETRY_TIMEOUTS = 2;

  private static final int MAX_DOUBLINGS = 4;

  final String address;

  private final long attemptTimeoutNanos;
  private int doublings;
  private @Nullable Long retryAtNanos;

  PreferredReadNode(String address, long attemptTimeoutNanos) {
    this.address = address;
    this.attemptTimeoutNanos = attemptTimeoutNanos;
  }

  /// Returns whether it is time for a trial, which the caller must then start. Called while reads
  /// go to another node and no trial is under way.
  boolean tryStartTrial(long now) {
    if (retryAtNanos == null) {
      retryAtNanos = now + ((INITIAL_RETRY_TIMEOUTS * attemptTimeoutNanos) << doublings);
      doublings = Math.min(doublings + 1, MAX_DOUBLINGS);
    }
    if (retryAtNanos - now > 0) {
      return false;
    }
    retryAtNanos = null;
    return true;
  }

  /// Resets the retry delay after the node has served a read.
  void served() {
    doublings = 0;
    retryAtNanos = null;
  }
}
