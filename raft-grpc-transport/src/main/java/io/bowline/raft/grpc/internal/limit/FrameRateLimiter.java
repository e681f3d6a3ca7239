package io.bowline.raft.grpc.internal.limit;

import java.util.function.LongSupplier;

/**
 * Bounds the frames of HTTP/2 (RFC 9113 §6) that carry nothing: each costs this side more than its
 * sender. Those that follow from work are free, such as the end of a stream or the acknowledgement
 * of bytes; the others come out of a bucket. One connection's thread.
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
   * A message of gRPC has five bytes at least; a smaller frame is the rest of one, and is paid for
   * by the frames before it.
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

  /** False if it is one too many. */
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

  /** Bytes went one way or the other. */
  void flows() {
    flowFrames = Math.min(MOST_FLOW_FRAMES, flowFrames + 4);
  }

  /** A stream was worth its headers. */
  void refund() {
    idle.add(1);
  }

  /** A stream has ended on what cannot be read; false if that is one too many. */
  boolean fault() {
    return take(FAULT_FRAMES);
  }

  private boolean take(int tokens) {
    boolean has = idle.level(IDLE_RATE, clock.getAsLong()) >= tokens;
    idle.add(-tokens);
    return has;
  }
}
