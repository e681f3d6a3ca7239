package io.bowline.raft.grpc.internal.limit;

import java.util.function.LongSupplier;

/// Rate-limits HTTP/2 frames (RFC 9113 §6) that have no application payload, because they cost the
/// receiver more than the sender. Frames that result from real traffic, such as stream ends and
/// window updates, are free. All others take a token from a bucket. Confined to the connection's
/// event loop.
public final class FrameRateLimiter {
  public static final int DATA = 0;
  public static final int HEADERS = 1;
  static final int CONTINUATION = 9;
  private static final int RST_STREAM = 3;
  static final int PING = 6;
  private static final int WINDOW_UPDATE = 8;

  private static final int BUCKET_CAPACITY = 256;
  private static final int TOKENS_PER_SECOND = 100;
  private static final int MALFORMED_PENALTY_TOKENS = 16;
  private static final int MAX_FLOW_CREDITS = 65_536;

  /// Minimum size of a gRPC message. A smaller DATA frame is legitimate only as the end of a longer
  /// message, so it is exempt from the rate limit only if real traffic preceded it.
  private static final int MIN_MESSAGE_BYTES = 5;

  private final LongSupplier clock;
  private final TokenBucket bucket;
  private long streamEndCredits;
  private int flowCredits;

  FrameRateLimiter(LongSupplier clock) {
    this.clock = clock;
    this.bucket = new TokenBucket(BUCKET_CAPACITY, clock.getAsLong());
  }

  /// Accounts for a received frame. Returns false if it exceeds the limit.
  boolean allowFrame(int type, int length) {
    if (type == DATA && length >= MIN_MESSAGE_BYTES) {
      recordTraffic();
      return true;
    } else if ((type == PING || type == WINDOW_UPDATE || (type == DATA && length > 0))
        && flowCredits > 0) {
      flowCredits--;
      return true;
    } else if ((type == DATA || type == RST_STREAM) && streamEndCredits > 0) {
      streamEndCredits--;
      return true;
    }
    streamEndCredits += type == HEADERS ? 2 : 0;
    return take(1);
  }

  /// Records that application data was sent or received. This exempts a few more flow-control
  /// frames from the rate limit, because real traffic causes such frames.
  void recordTraffic() {
    flowCredits = Math.min(MAX_FLOW_CREDITS, flowCredits + 4);
  }

  /// Gives back the rate-limit token that opening a stream cost, once the stream has been
  /// authenticated.
  void refund() {
    bucket.add(1);
  }

  /// Takes tokens from the connection's bucket as a penalty for a malformed message. Returns false
  /// if the bucket cannot pay for another one. If a penalty could empty the bucket, the next
  /// ordinary frame would close the connection instead, and the address would escape its ban.
  boolean allowMalformedMessage() {
    return take(MALFORMED_PENALTY_TOKENS)
        && bucket.refill(TOKENS_PER_SECOND, clock.getAsLong()) >= MALFORMED_PENALTY_TOKENS;
  }

  private boolean take(int tokens) {
    boolean has = bucket.refill(TOKENS_PER_SECOND, clock.getAsLong()) >= tokens;
    bucket.add(-tokens);
    return has;
  }

  /// Charges for a stream that ended without a message, which limits rapid resets.
  void chargeUnusedStream() {
    bucket.add(-1);
  }
}
