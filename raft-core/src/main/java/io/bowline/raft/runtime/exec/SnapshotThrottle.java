package io.bowline.raft.runtime.exec;

import io.bowline.raft.storage.snapshot.SnapshotPace;
import java.io.IOException;

/**
 * Limits the combined rate of a node's snapshot I/O, and aborts that I/O when the node stops.
 * Thread-safe.
 */
public final class SnapshotThrottle implements SnapshotPace {
  private static final long MIN_PAUSE_NANOS = 5_000_000L;
  private static final double SECOND = 1e9;

  private final NodeEnvironment environment;
  private final long bytesPerSecond;
  private volatile boolean stopped;
  private long nextFreeNanos;

  public SnapshotThrottle(NodeEnvironment environment, long bytesPerSecond) {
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

  /**
   * Counts the bytes against the rate limit and returns how long the caller must pause. A pause
   * under 5 ms is skipped and added to a later one.
   */
  public synchronized long pauseNanos(int bytes) {
    long now = environment.nanoTime();
    nextFreeNanos = Math.max(nextFreeNanos, now) + (long) (bytes * SECOND / bytesPerSecond);
    long pause = nextFreeNanos - now;
    return pause < MIN_PAUSE_NANOS ? 0 : pause;
  }

  /** Returns a throttle that never pauses but still aborts I/O when the node stops. */
  public SnapshotPace unthrottled() {
    return bytes -> requireRunning();
  }

  /** Records that a snapshot task has made progress, and throws if the node is stopping. */
  public void requireRunning() throws IOException {
    environment.blockedCalls().onProgress();
    if (stopped) {
      throw new IOException("the node is stopping");
    }
  }

  public boolean isStopped() {
    return stopped;
  }

  /** Makes all further throttled I/O fail. */
  public void stop() {
    stopped = true;
  }
}
