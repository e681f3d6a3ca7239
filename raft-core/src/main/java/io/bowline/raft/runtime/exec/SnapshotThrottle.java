package io.bowline.raft.runtime.exec;

import io.bowline.raft.storage.snapshot.SnapshotPace;
import java.io.IOException;

/**
 * Holds a node to so many bytes of snapshots a second, whatever it does with them, and ends that
 * when the node does. Safe from any thread.
 */
public final class SnapshotThrottle implements SnapshotPace {
  private static final long LEAST_PAUSE_NANOS = 5_000_000L;
  private static final double SECOND = 1e9;

  private final NodeEnvironment environment;
  private final long bytesPerSecond;
  private volatile boolean over;
  private long freeAt;

  public SnapshotThrottle(NodeEnvironment environment, long bytesPerSecond) {
    this.environment = environment;
    this.bytesPerSecond = bytesPerSecond;
    this.freeAt = environment.nanoTime();
  }

  @Override
  public void moved(int bytes) throws IOException {
    requireRunning();
    long pause = pauseNanos(bytes);
    if (pause > 0) {
      environment.pause(pause);
    }
  }

  /** So many bytes more are moved: for how long to rest; short pauses add up first. */
  public synchronized long pauseNanos(int bytes) {
    long now = environment.nanoTime();
    freeAt = Math.max(freeAt, now) + (long) (bytes * SECOND / bytesPerSecond);
    long pause = freeAt - now;
    return pause < LEAST_PAUSE_NANOS ? 0 : pause;
  }

  /** For what nobody may have to wait for longer than for the disk; it ends with the node, too. */
  public SnapshotPace unslowed() {
    return bytes -> requireRunning();
  }

  private void requireRunning() throws IOException {
    if (over) {
      throw new IOException("the node ends");
    }
  }

  public boolean isOver() {
    return over;
  }

  /** The node ends. */
  public void end() {
    over = true;
  }
}
