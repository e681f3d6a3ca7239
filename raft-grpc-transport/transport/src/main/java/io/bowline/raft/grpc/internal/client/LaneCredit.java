package io.bowline.raft.grpc.internal.client;

/// Decides how much credit the node returns to one lane, and so sizes its [LaneWindow].
///
/// The window follows the bytes that the lane has delivered recently. It therefore doubles per
/// round trip while it limits a far client, and stays small for a client that sends little or has a
/// slow link, where it would only lengthen the queue. Not thread-safe.
final class LaneCredit {
  static final int MAX_WINDOW_BYTES = 16 << 20;

  private static final double MIN_HORIZON_NANOS = 600e6;
  private static final double MAX_HORIZON_NANOS = 4e9;

  /// The window stops growing if a round trip, with its waits for a CPU, reaches the horizon.
  private static final int HORIZON_ROUND_TRIPS = 7;

  /// The window holds the deliveries of about this time. 0 until the first batch arrives.
  private double horizonNanos;

  private long windowBytes = LaneWindow.INITIAL_BYTES;

  /// The delivered bytes, decaying exponentially over [#horizonNanos].
  private double recentBytes;

  private long updatedAt;

  LaneCredit(long now) {
    this.updatedAt = now;
  }

  /// The first batch answers the node's hello, so its delay is at least the round trip.
  void onReceived(long now) {
    if (horizonNanos == 0) {
      double wanted = (double) HORIZON_ROUND_TRIPS * (now - updatedAt);
      horizonNanos = Math.clamp(wanted, MIN_HORIZON_NANOS, MAX_HORIZON_NANOS);
    }
  }

  /// Returns the credit for newly delivered bytes: more than those to widen the window, or fewer to
  /// narrow it.
  ///
  /// @param shareBytes the largest window that the host's memory budget allows this lane
  int onDelivered(int bytes, long shareBytes, long now) {
    recentBytes = recentBytes * Math.exp((updatedAt - now) / horizonNanos) + bytes;
    updatedAt = now;
    long wanted = Math.min((long) recentBytes, Math.min(shareBytes, MAX_WINDOW_BYTES));
    long change = Math.max(-bytes, Math.max(wanted, LaneWindow.INITIAL_BYTES) - windowBytes);
    windowBytes += change;
    return (int) (bytes + change);
  }
}
