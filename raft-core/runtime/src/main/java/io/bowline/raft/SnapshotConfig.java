package io.bowline.raft;

import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.model.internal.Problems;

/// Controls when and how fast a node takes snapshots of a [Snapshottable] state machine. Members
/// may use different values.
///
/// @param everyLogBytes the minimum log growth between two snapshots; 4 KiB to 1 PiB. Each node
///   adds up to 25% of jitter, and uses the size of its last snapshot instead if that is larger.
///   The disk holds at most two snapshots, two such intervals of log, and four recycled log
///   segments. A [SyncableState] that takes metadata snapshots ignores their size
/// @param bytesPerSecond the combined rate limit for writing, verifying, restoring and sending
///   snapshots; 64 KiB to 1 TiB. It applies to installing a snapshot only while the host serves
///   other groups
/// @param maxPinnedLogBytes how much log the leader retains for a member that is receiving a
///   snapshot, so that it can catch up afterwards; `everyLogBytes` to 1 PiB. Only log that would
///   otherwise be deleted counts, and twice the snapshot's size is always allowed. Beyond this
///   limit the transfer fails and is retried with exponential backoff
/// @param compression the compression for snapshots that this node writes; every node that restores
///   them must support it
/// @param absentLogPercent how much more log a leader with metadata snapshots retains for a member
///   that is absent or slow, in percent of the database's size; 0 to 1,000. A member that misses
///   more needs the whole database. All groups of a host together retain at most a quarter of the
///   volume's free space
public record SnapshotConfig(
    long everyLogBytes,
    long bytesPerSecond,
    long maxPinnedLogBytes,
    SnapshotCompression compression,
    int absentLogPercent) {
  private static final long MIN_LOG_BYTES = 4 << 10;
  private static final long MIN_BYTES_PER_SECOND = 64 << 10;
  private static final long MAX_LOG_BYTES = 1L << 50;
  private static final int DEFAULT_ABSENT_LOG_PERCENT = 25;

  /// Validates all settings.
  ///
  /// @param everyLogBytes see the record
  /// @param bytesPerSecond see the record
  /// @param maxPinnedLogBytes see the record
  /// @param compression see the record
  /// @param absentLogPercent see the record
  /// @throws io.bowline.raft.model.ConfigException if the settings are invalid; it lists every
  ///   problem
  public SnapshotConfig {
    Problems problems = new Problems("SnapshotConfig");
    problems.within("everyLogBytes", everyLogBytes, MIN_LOG_BYTES, MAX_LOG_BYTES);
    problems.within("bytesPerSecond", bytesPerSecond, MIN_BYTES_PER_SECOND, 1L << 40);
    problems.within("maxPinnedLogBytes", maxPinnedLogBytes, MIN_LOG_BYTES, MAX_LOG_BYTES);
    problems.within("absentLogPercent", absentLogPercent, 0, 1_000);
    problems.unless(
        maxPinnedLogBytes >= everyLogBytes,
        "maxPinnedLogBytes=%d is less than everyLogBytes=%d, so a member could not "
            + "catch up after"
            + " receiving a snapshot",
        maxPinnedLogBytes,
        everyLogBytes);
    problems.given(
        "compression", compression, "use SnapshotCompression.NONE to disable compression");
    if (compression != null && !SnapshotCompression.isBuiltIn(compression)) {
      int minCode = SnapshotCompression.LEAST_OWN_CODE;
      problems.within(
          "compression.code", compression.code(), minCode, SnapshotCompression.MAX_CODE);
    }
    problems.throwIfAny();
  }

  /// Returns the default configuration.
  ///
  /// @return an uncompressed snapshot every 256 MiB of log, at 64 MiB per second, with up to 4 GiB
  ///   of log retained during transfers
  public static SnapshotConfig defaults() {
    return new SnapshotConfig(
        256L << 20, 64L << 20, 4L << 30, SnapshotCompression.NONE, DEFAULT_ABSENT_LOG_PERCENT);
  }

  /// Changes the snapshot interval.
  ///
  /// @param bytes see [#everyLogBytes()]; a smaller `maxPinnedLogBytes` is raised to this value
  /// @return a modified copy
  public SnapshotConfig withEveryLogBytes(long bytes) {
    return new SnapshotConfig(
        bytes, bytesPerSecond, Math.max(bytes, maxPinnedLogBytes), compression, absentLogPercent);
  }

  /// Changes the rate limit.
  ///
  /// @param bytes see [#bytesPerSecond()]
  /// @return a modified copy
  public SnapshotConfig withBytesPerSecond(long bytes) {
    return new SnapshotConfig(
        everyLogBytes, bytes, maxPinnedLogBytes, compression, absentLogPercent);
  }

  /// Changes how much log is retained during snapshot transfers.
  ///
  /// @param bytes see [#maxPinnedLogBytes()]
  /// @return a modified copy
  public SnapshotConfig withMaxPinnedLogBytes(long bytes) {
    return new SnapshotConfig(everyLogBytes, bytesPerSecond, bytes, compression, absentLogPercent);
  }

  /// Changes the compression. Compression helps when the disk or network is the bottleneck rather
  /// than the CPU; see docs/operations/configuration.md.
  ///
  /// @param value see [#compression()]
  /// @return a modified copy
  public SnapshotConfig withCompression(SnapshotCompression value) {
    return new SnapshotConfig(
        everyLogBytes, bytesPerSecond, maxPinnedLogBytes, value, absentLogPercent);
  }

  /// Changes how much log is retained for an absent member.
  ///
  /// @param percent see [#absentLogPercent()]
  /// @return a modified copy
  public SnapshotConfig withAbsentLogPercent(int percent) {
    return new SnapshotConfig(
        everyLogBytes, bytesPerSecond, maxPinnedLogBytes, compression, percent);
  }
}
