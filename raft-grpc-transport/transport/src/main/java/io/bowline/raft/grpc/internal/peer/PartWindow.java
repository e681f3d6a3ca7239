package io.bowline.raft.grpc.internal.peer;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/// Limits the unacknowledged parts of an [EntrySplitter], so that they fill the link but not its
/// queue, in which heartbeats would wait too. The limit doubles per round trip, and shrinks while
/// round trips are longer than on the idle link. Not thread-safe.
final class PartWindow {
  private static final long MAX_QUEUE_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /// The window and the idle round trip are measured anew after this long, as the link may change.
  private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(2);

  /// A new measurement raises the idle round trip to at most this value. Otherwise streams that
  /// share a link could take each other's queue for the route, and lengthen it without end.
  private static final long MAX_REMEASURED_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /// Above this round trip, an idle link keeps up to [#MAX_KEPT_PARTS] of its window.
  private static final long DISTANT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private static final int MAX_KEPT_PARTS = 10;
  private static final int MAX_PARTS = 512;

  /// An unacknowledged part, and the number of such parts once it was sent.
  private record Part(long sentNanos, int inFlight) {}

  private final ArrayDeque<Part> inFlight = new ArrayDeque<>();

  private int limit = 1;
  private long acknowledged;
  private long lastAckNanos;
  private long idleRoundTripNanos = Long.MAX_VALUE;
  private long measuredNanos;
  private boolean measuring;

  boolean isFull() {
    return inFlight.size() >= limit;
  }

  void onSent(long now) {
    if (inFlight.isEmpty() && acknowledged > 0) {
      measuring = now - measuredNanos > EXPIRY_NANOS;
      // A slow link has a long round trip too, and even its first part raises the limit to two.
      boolean isFastAndDistant = limit > 2 && idleRoundTripNanos > DISTANT_NANOS;
      int kept = isFastAndDistant ? Math.min(limit, MAX_KEPT_PARTS) : 1;
      limit = now - lastAckNanos > EXPIRY_NANOS ? kept : limit;
    }
    inFlight.add(new Part(now, inFlight.size() + 1));
  }

  /// Records that the peer has read this many parts since the stream opened.
  void onAcknowledged(long parts, long now) {
    for (; acknowledged < parts && !inFlight.isEmpty(); acknowledged++) {
      boolean wasFull = isFull();
      Part part = inFlight.remove();
      long roundTrip = now - part.sentNanos();
      if (measuring || acknowledged == 0) {
        idleRoundTripNanos = Math.max(idleRoundTripNanos, MAX_REMEASURED_NANOS);
        measuredNanos = now;
        measuring = false;
      }
      idleRoundTripNanos = Math.min(idleRoundTripNanos, roundTrip);
      if (roundTrip - idleRoundTripNanos > MAX_QUEUE_DELAY_NANOS) {
        // At the rate that this part saw, this many parts would have kept the queue short.
        long fitting = part.inFlight() * (idleRoundTripNanos + MAX_QUEUE_DELAY_NANOS) / roundTrip;
        limit = (int) Math.max(1, Math.min(limit, fitting));
      } else if (wasFull) {
        limit = Math.min(MAX_PARTS, limit + 1);
      }
      lastAckNanos = now;
    }
  }
}
