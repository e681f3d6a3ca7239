package io.bowline.raft.testkit.cluster.settings;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.testkit.engine.Prng;

/// How long a simulated cluster has been in service when its run begins. Each number starts just
/// below a power of two, so that a short run crosses a boundary that takes weeks or years to reach.
/// Session IDs are log indexes, so they cross it too.
///
/// @param last the last entry, which a snapshot covers; [EntryId#ZERO] for a new cluster
/// @param replicatedNanos the replicated time of that entry
/// @param starts the boot counter of each initial member
/// @param requests the number of requests that each process has already passed to its core
/// @param clockNanos the reading that the monotonic clock of each machine passes during the run
public record ClusterAge(
    EntryId last, long replicatedNanos, long starts, long requests, long clockNanos) {
  /// A cluster that has yet to bootstrap.
  public static final ClusterAge NEW = new ClusterAge(EntryId.ZERO, 0, 0, 0, 0);

  private static final int AGED_ONE_IN = 6;
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;
  private static final long[] BOUNDARIES = {1L << 15, 1L << 16, 1L << 31, 1L << 32};

  /// Terms stay below 2^32, because an empty replica rejects a term that far ahead of its own.
  private static final int TERM_BOUNDARIES = 3;

  private static final long[] CLOCK_BOUNDARIES = {
    Long.MAX_VALUE, Long.MAX_VALUE, 0, MILLI << 31, MILLI << 32, SECOND << 31
  };

  /// Returns the age of a seed's cluster. It depends on nothing else, so shrinking keeps it.
  public static ClusterAge ofSeed(long seed) {
    Prng random = new Prng(seed).split("age");
    if (random.nextInt(AGED_ONE_IN) != 0) {
      return NEW;
    }
    long term = BOUNDARIES[random.nextInt(TERM_BOUNDARIES)] - random.nextLong(1, 4);
    return new ClusterAge(
        new EntryId(justBelow(random, 300), term),
        justBelow(random, 10_000) * MILLI,
        justBelow(random, 4),
        justBelow(random, 100),
        CLOCK_BOUNDARIES[random.nextInt(CLOCK_BOUNDARIES.length)]);
  }

  private static long justBelow(Prng random, long maxDistance) {
    return BOUNDARIES[random.nextInt(BOUNDARIES.length)] - random.logUniform(1, maxDistance);
  }

  /// Returns whether the cluster starts with empty disks.
  public boolean isNew() {
    return last.index() == 0;
  }

  /// Returns the first reading of a clock that would otherwise start at `usual`.
  public long clockStart(long usual) {
    return isNew() ? usual : clockNanos - usual % (10 * SECOND);
  }

  /// Like [#clockStart], but in the range that a host requires. Only clients' clocks wrap.
  public long hostClockStart(long usual) {
    long start = clockStart(usual);
    return start >= 0 && start < 1L << 61 ? start : 0;
  }
}
