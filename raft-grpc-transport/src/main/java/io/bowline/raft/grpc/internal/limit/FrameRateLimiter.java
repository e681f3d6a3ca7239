package io.bowline.raft.grpc.internal.limit;

import java.util.function.LongSupplier;

/**
 * Rate-limits HTTP/2 frames (RFC 9113 §6) that have no application payload, because they cost the
 * receiver more than the sender. Frames that result from real traffic, such as stream ends and
 * window updates, are free. All others take a token from a bucket. Confined to the connection's
 * event loop.
 */
public final class FrameRateLimiter {
  public static final int DATA = 0;
  public static final int HEADERS = 1;
  static final int CONTINUATION = 9;
  private static final int RST_STREAM = 3;
  private static final int PING = 6;
  private static final int WINDOW_UPDATE = 8;

  private static final int IDLE_FRAMES = 256;
  private static final int IDLE_RATE = 100;
  private static final int FAULT_FRAMES = 16;
  private static final int MOST_FLOW_FRAMES = 65_536;

  /**
   * Minimum size of a gRPC message. A smaller DATA frame is the tail of a message and uses credit
   * earned by earlier frames.
   */
  private static final int LEAST_DATA = 5;

  private final LongSupplier clock;
  private final TokenBucket idle;
  private long endings;
  private int flowFrames;

  FrameRateLimiter(LongSupplier clock) {
    this.clock = clock;
    this.idle = new TokenBucket(IDLE_FRAMES, clock.getAsLong());
  }

  /** Accounts for a received frame. Returns false if it exceeds the limit. */
  boolean frame(int type, int length) {
    if (type == DATA && length >= LEAST_DATA) {
      flows();
      return true;
    } else if ((type == PING || type == WINDOW_UPDATE || (type == DATA && length > 0))
        && flowFrames > 0) {
      flowFrames--;
      return true;
    } else if ((type == DATA || type == RST_STREAM) && endings > 0) {
      endings--;
      return true;
    }
    endings += type == HEADERS ? 2 : 0;
    return take(1);
  }

  /** Grants credit for flow-control frames after data was sent or received. */
  void flows() {
    flowFrames = Math.min(MOST_FLOW_FRAMES, flowFrames + 4);
  }

  /** Returns the token that a legitimate stream's HEADERS frame took. */
  void refund() {
    idle.add(1);
  }

  /** Charges the penalty for a malformed message. Returns false if it exceeds the limit. */
  boolean fault() {
    return take(FAULT_FRAMES);
  }

  private boolean take(int tokens) {
    boolean has = idle.level(IDLE_RATE, clock.getAsLong()) >= tokens;
    idle.add(-tokens);
    return has;
  }
}
