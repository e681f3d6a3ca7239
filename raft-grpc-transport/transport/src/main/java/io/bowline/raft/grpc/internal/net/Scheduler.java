package io.bowline.raft.grpc.internal.net;

/// The monotonic clock and timer behind the transport's reconnects, retries and rate limits. Tests
/// replace it to control time. Timeouts on Netty's event loops always use real time. Thread-safe.
public interface Scheduler extends AutoCloseable {
  /// Returns the time in nanoseconds since an arbitrary origin.
  long nanoTime();

  /// Runs a short task on the scheduler's thread after a delay. Does nothing once closed.
  void after(long nanos, Runnable task);

  /// Discards the pending tasks.
  @Override
  void close();
}
