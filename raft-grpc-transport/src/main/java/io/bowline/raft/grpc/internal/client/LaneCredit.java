package io.bowline.raft.grpc.internal.client;

/**
 * Decides how much credit the node returns to one lane, and so sizes its {@link LaneWindow}.
 *
 * <p>The window follows the bytes that the lane has delivered recently. It therefore doubles per
 * round trip while it limits a far client, and stays small for a client that sends little or has a
 * slow link, where it would only lengthen the queue. Not thread-safe.
 */
final class LaneCredit {
  static final int MAX_WINDOW_BYTES = 16 << 20;

  /** The window holds the deliveries of about this time. It cannot fill a longer round trip. */
  private static final double HORIZON_NANOS = 600e6;

  private long windowBytes = LaneWindow.INITIAL_BYTES;

  /** The delivered bytes, decaying exponentially over {@link #HORIZON_NANOS}. */
  private double recentBytes;

  private long updatedAt;

  LaneCredit(long now) {
    this.updatedAt = now;
  }

  /**
   * Returns the credit for newly delivered bytes: more than those to widen the window, or fewer to
   * narrow it.
   *
   * @param shareBytes the largest window that the host's memory budget allows this lane
   */
  int onDelivered(int bytes, long shareBytes, long now) {
    recentBytes = recentBytes * Math.exp((updatedAt - now) / HORIZON_NANOS) + bytes;
    updatedAt = now;
    long wanted = Math.min((long) recentBytes, Math.min(shareBytes, MAX_WINDOW_BYTES));
    long change = Math.max(-bytes, Math.max(wanted, LaneWindow.INITIAL_BYTES) - windowBytes);
    windowBytes += change;
    return (int) (bytes + change);
  }
}
