package io.bowline.raft.disk;

import java.io.Closeable;

/** A result of {@link Disk#lock} that its holder can lose. A node checks it while it writes. */
public interface LosableLock extends Closeable {
  /**
   * Returns whether another process has taken the lock. Thread-safe.
   *
   * @return true if so; false if not, or if that cannot be determined now
   */
  boolean isTaken();
}
