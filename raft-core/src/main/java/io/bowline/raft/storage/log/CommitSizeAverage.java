package io.bowline.raft.storage.log;

/** The mean size of the latest group commits. One thread. */
final class CommitSizeAverage {
  /**
   * Where groups are larger in the mean, no zeros are written ahead of them: all bytes would be
   * written twice, which costs more from here on than the journal commit of a longer file.
   */
  private static final long LARGE = 16 << 10;

  private long mean;

  void add(long bytes) {
    mean += (bytes - mean) / 16;
  }

  boolean areLarge() {
    return mean > LARGE;
  }
}
