package io.bowline.raft.grpc.internal.peer;

import java.util.concurrent.TimeUnit;

/// Detects an outbound peer stream that has stopped delivering, although its connection still
/// answers HTTP/2 pings. It watches all traffic on the stream, and thus every role and message
/// type.
///
/// Raft leaves some requests unanswered on purpose, such as a pre-vote under a live leader. The
/// watchdog therefore waits for a [StreamAck], not for a reply.
///
/// Silence is counted in checks, not in elapsed time, so that a pause of this process is not blamed
/// on the peer. Thread-safe.
final class StreamWatchdog {
  static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
  static final int MAX_SILENT_CHECKS = 5;

  /// A message may take one further check for each of this many bytes, in case the link is slow.
  private static final int BYTES_PER_CHECK = 64 << 10;

  private long sent;

  /// The messages that the peer has acknowledged.
  private long acknowledged;

  private boolean receivedSinceLastCheck;
  private int silentChecks;

  /// The allowance for the largest recent message. It runs out while the stream works.
  private int extraChecks;

  synchronized void onSent(int bytes) {
    sent++;
    extraChecks = Math.max(extraChecks, bytes / BYTES_PER_CHECK);
  }

  synchronized void onReceived() {
    receivedSinceLastCheck = true;
  }

  synchronized void onAcknowledged(long messages) {
    acknowledged = messages;
  }

  /// Returns whether the stream must be reopened. Call it every [#CHECK_NANOS].
  synchronized boolean checkStalled() {
    if (receivedSinceLastCheck) {
      silentChecks = 0;
      extraChecks = Math.max(0, extraChecks - 1);
    } else if (sent > acknowledged) {
      silentChecks++;
    }
    receivedSinceLastCheck = false;
    return silentChecks >= MAX_SILENT_CHECKS + extraChecks;
  }
}
