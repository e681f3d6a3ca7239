package io.bowline.raft;

import io.bowline.raft.model.Problems;
import io.bowline.raft.model.SnapshotCompression;

/**
 * When a node takes snapshots of a {@link Snapshottable} state machine, and how fast. A node's own:
 * members may differ.
 *
 * @param everyLogBytes of log that lie between two snapshots, at least; 4 KiB to 1 PiB. Each node
 *     adds up to a quarter each time, and waits until as much log has come as the last snapshot had
 *     bytes, if that is more. On the disk are at most two snapshots, twice as much log, and four
 *     log files that are written again
 * @param bytesPerSecond at which snapshots are written, read back, restored and sent, all of them
 *     together; 64 KiB to 1 TiB
 * @param maxPinnedLogBytes of log that are kept for a member which is being sent a snapshot, so
 *     that it can go on from there; at least {@code everyLogBytes}, at most 1 PiB. Above it the
 *     transfer fails, and is tried again after a pause that doubles
 * @param compression of the state in those that this node writes; who restores one needs it, too
 */
public record SnapshotConfig(
    long everyLogBytes,
    long bytesPerSecond,
    long maxPinnedLogBytes,
    SnapshotCompression compression) {
  private static final long LEAST_LOG = 4 << 10;
  private static final long LEAST_SPEED = 64 << 10;
  private static final long MOST = 1L << 50;

  /**
   * Checks all of it.
   *
   * @param everyLogBytes see the record
   * @param bytesPerSecond see the record
   * @param maxPinnedLogBytes see the record
   * @param compression see the record
   * @throws io.bowline.raft.model.ConfigException naming every problem at once
   */
  public SnapshotConfig {
    Problems problems = new Problems("SnapshotConfig");
    problems.within("everyLogBytes", everyLogBytes, LEAST_LOG, MOST);
    problems.within("bytesPerSecond", bytesPerSecond, LEAST_SPEED, 1L << 40);
    problems.within("maxPinnedLogBytes", maxPinnedLogBytes, LEAST_LOG, MOST);
    problems.unless(
        maxPinnedLogBytes >= everyLogBytes,
        "maxPinnedLogBytes=%d is under everyLogBytes=%d: no member could go on behind a snapshot",
        maxPinnedLogBytes,
        everyLogBytes);
    problems.given("compression", compression, "for none there is SnapshotCompression.NONE");
    if (compression != null && !SnapshotCompression.isBuiltIn(compression)) {
      int least = SnapshotCompression.LEAST_OWN_CODE;
      problems.within("compression.code", compression.code(), least, SnapshotCompression.MOST_CODE);
    }
    problems.throwIfAny();
  }

  /**
   * The defaults.
   *
   * @return a snapshot every 256 MiB of log, at 64 MiB a second, with 4 GiB of log for who needs
   *     it, not compressed
   */
  public static SnapshotConfig defaults() {
    return new SnapshotConfig(256L << 20, 64L << 20, 4L << 30, SnapshotCompression.NONE);
  }

  /**
   * With other intervals.
   *
   * @param bytes see {@link #everyLogBytes()}; {@code maxPinnedLogBytes} is raised to it if it is
   *     less
   * @return the changed settings
   */
  public SnapshotConfig withEveryLogBytes(long bytes) {
    return new SnapshotConfig(
        bytes, bytesPerSecond, Math.max(bytes, maxPinnedLogBytes), compression);
  }

  /**
   * With another speed.
   *
   * @param bytes see {@link #bytesPerSecond()}
   * @return the changed settings
   */
  public SnapshotConfig withBytesPerSecond(long bytes) {
    return new SnapshotConfig(everyLogBytes, bytes, maxPinnedLogBytes, compression);
  }

  /**
   * With another bound on what is kept for others.
   *
   * @param bytes see {@link #maxPinnedLogBytes()}
   * @return the changed settings
   */
  public SnapshotConfig withMaxPinnedLogBytes(long bytes) {
    return new SnapshotConfig(everyLogBytes, bytesPerSecond, bytes, compression);
  }

  /**
   * With compressed snapshots. It pays where the disk or the network is slower than the processor,
   * see docs/operations/configuration.md.
   *
   * @param value see {@link #compression()}
   * @return the changed settings
   */
  public SnapshotConfig withCompression(SnapshotCompression value) {
    return new SnapshotConfig(everyLogBytes, bytesPerSecond, maxPinnedLogBytes, value);
  }
}
