package io.bowline.raft.grpc.internal.net;

/// The time allowed for connecting and the handshake. It grows so that slow links can connect.
public final class DialTimeout {
  public static final int INITIAL_SECONDS = 2;

  /// A longer attempt would delay reconnecting after a partition, because TCP backs off too.
  private static final int MAX_SECONDS = 10;

  private DialTimeout() {}

  /// Returns the timeout to use after an attempt has timed out.
  public static int next(int seconds) {
    return Math.min(2 * seconds, MAX_SECONDS);
  }
}
