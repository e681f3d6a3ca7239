package io.bowline.raft.storage.log;

/** A moving average of group commit sizes. Owned by the log stage. */
final class CommitSizeAverage {
  /**
   * Above this average, preallocation is skipped: writing every byte twice would cost more than the
   * file system journal commit needed to extend the file.
   */
  private static final long LARGE_COMMIT_BYTES = 16 << 10;

  private long mean;

  void add(long bytes) {
    mean += (bytes - mean) / 16;
  }

  boolean isLarge() {
    return mean > LARGE_COMMIT_BYTES;
  }
}
