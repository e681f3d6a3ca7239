package io.bowline.raft.runtime.exec;

import io.bowline.raft.storage.snapshot.SnapshotPace;
import java.io.IOException;
import java.util.function.BooleanSupplier;

/// Limits the combined rate of a node's snapshot I/O, and aborts that I/O when the node stops.
/// Thread-safe.
public final class SnapshotThrottle implements SnapshotPace {
  private static final long MIN_PAUSE_NANOS = 5_000_000L;

  /// A shorter gap between two calls is time spent on the I/O, which counts towards the pause.
  private static final long MAX_WORK_NANOS = 50_000_000L;

  private static final double SECOND = 1e9;

  private final NodeEnvironment environment;
  private final long bytesPerSecond;
  private final BooleanSupplier hostServesOthers;
  private volatile boolean stopped;
  private long nextFreeNanos;

  public SnapshotThrottle(
      NodeEnvironment environment, long bytesPerSecond, BooleanSupplier hostServesOthers) {
    this.hostServesOthers = hostServesOthers;
    this.environment = environment;
    this.bytesPerSecond = bytesPerSecond;
    this.nextFreeNanos = environment.nanoTime();
  }

  @Override
  public void moved(int bytes) throws IOException {
    requireRunning();
    long pause = pauseNanos(bytes);
    if (pause > 0) {
      environment.pause(pause);
    }
  }

  /// Counts the bytes against the rate limit and returns how long the caller must pause. A pause
  /// under 5 ms is skipped and added to a later one.
  public synchronized long pauseNanos(int bytes) {
    long now = environment.nanoTime();
    long start = now - nextFreeNanos > MAX_WORK_NANOS ? now : nextFreeNanos;
    nextFreeNanos = start + (long) (bytes * SECOND / bytesPerSecond);
    long pause = nextFreeNanos - now;
    return pause < MIN_PAUSE_NANOS ? 0 : pause;
  }

  /// Returns a throttle that never pauses but still aborts I/O when the node stops.
  public SnapshotPace unthrottled() {
    return _ -> requireRunning();
  }

  /// For a replica that cannot serve yet. It pauses only for the host's other groups.
  public SnapshotPace forRecovery() {
    return bytes -> (hostServesOthers.getAsBoolean() ? this : unthrottled()).moved(bytes);
  }

  /// Records that a snapshot task has made progress, and throws if the node is stopping.
  public void requireRunning() throws IOException {
    environment.blockedCalls().onProgress();
    if (stopped) {
      throw new IOException("the node is stopping");
    }
  }

  public boolean isStopped() {
    return stopped;
  }

  /// Makes all further throttled I/O fail.
  public void stop() {
    stopped = true;
  }
}
