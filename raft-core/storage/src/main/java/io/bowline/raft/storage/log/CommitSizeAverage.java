package io.bowline.raft.storage.log;

/// A moving average of the bytes that the log writes per fsync. It decides whether filling the log
/// file with zeros in advance is worthwhile. Owned by the log stage, which performs the node's disk
/// writes.
final class CommitSizeAverage {
  /// If the average write is larger than this, the log file is not filled with zeros in advance.
  /// Writing every byte twice would cost more than the file system journal commit that extending
  /// the file requires.
  private static final long LARGE_COMMIT_BYTES = 16 << 10;

  private long mean;

  void add(long bytes) {
    mean += (bytes - mean) / 16;
  }

  boolean isLarge() {
    return mean > LARGE_COMMIT_BYTES;
  }
}
