package io.bowline.raft.testkit.checks.resources;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.coverage.ReplicationCoverage;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.ArrayDeque;

/// Checks that a node stays within its limits on uncommitted bytes, cached entries and timers, and
/// that none of its executors has a lasting backlog. A single batch of entries may be larger than a
/// byte limit.
public final class ResourceLimitChecks {
  /// Maximum number of timers that a node may have scheduled. Its executors, disk and transport
  /// need only a few each, regardless of load.
  static final int MAX_TIMERS = 24;

  /// A queue may exceed this length for at most [#MAX_BACKLOG_NANOS].
  static final int SHORT_QUEUE = 64;

  static final long MAX_BACKLOG_NANOS = 30_000_000_000L;

  private final Simulation simulation;
  private final ConfiguredNodeLimits[] settings;
  private final ArrayDeque<long[]>[] uncommitted;
  private final long[] uncommittedBytes;
  private final long[] drainedAt;
  private long appendedBytes;

  @SuppressWarnings({"unchecked", "rawtypes"}) // Java cannot create an array of a generic type.
  public ResourceLimitChecks(Simulation simulation, ConfiguredNodeLimits[] settings) {
    this.simulation = simulation;
    this.settings = settings;
    this.uncommitted = new ArrayDeque[settings.length];
    for (int slot = 0; slot < settings.length; slot++) {
      uncommitted[slot] = new ArrayDeque<>();
    }
    this.uncommittedBytes = new long[settings.length];
    this.drainedAt = new long[settings.length];
  }

  private SimulationFailure fail(String check, int slot, String what) {
    return simulation.failure(check, Names.id(slot) + " " + what);
  }

  /// Returns the bytes of requests that all leaders have appended, including each retry.
  public long appendedBytes() {
    return appendedBytes;
  }

  /// Checks the limit on uncommitted bytes when a leader appends a batch.
  public void appended(int leader, EntryBatch batch, long committed) {
    committed(leader, committed);
    if (isInternalEntry(batch)) {
      return; // No-op and membership entries do not count against the limit.
    }
    long bytes = batch.byteLength();
    appendedBytes += bytes;
    long before = uncommittedBytes[leader];
    if (before > 0 && before + bytes > settings[leader].maxUncommittedBytes()) {
      throw fail(
          "UNCOMMITTED_BOUND",
          leader,
          "exceeded its limit by appending "
              + bytes
              + " bytes with "
              + before
              + " bytes uncommitted");
    }
    boolean wide = bytes > settings[leader].maxInflightBytes();
    simulation.marks().hitIf(wide, ReplicationCoverage.WINDOW_SMALLER_THAN_BATCH);
    uncommitted[leader].add(new long[] {batch.lastIndex(), bytes});
    uncommittedBytes[leader] += bytes;
  }

  private static boolean isInternalEntry(EntryBatch batch) {
    EntryBatch.Cursor cursor = batch.cursor();
    return cursor.next()
        && (cursor.type() == EntryType.NO_OP || cursor.type() == EntryType.MEMBERSHIP);
  }

  private void committed(int leader, long index) {
    ArrayDeque<long[]> waiting = uncommitted[leader];
    for (long[] oldest = waiting.peek();
        oldest != null && oldest[0] <= index;
        oldest = waiting.peek()) {
      waiting.remove();
      uncommittedBytes[leader] -= oldest[1];
    }
  }

  /// Resets the node's uncommitted bytes after a leadership change or restart.
  public void resetUncommitted(int slot) {
    uncommitted[slot].clear();
    uncommittedBytes[slot] = 0;
  }

  /// Checks the size of a node's in-memory cache of recent entries. The node must have stored and
  /// applied all its entries, so that they can be evicted.
  ///
  /// @param largest bytes of the largest batch that the node has written
  public void checkTailCache(int slot, long bytes, long largest) {
    if (bytes > Math.max(settings[slot].tailCacheBytes(), largest)) {
      throw fail(
          "TAIL_BOUND",
          slot,
          "caches "
              + bytes
              + " bytes, more than its limit and its largest batch of "
              + largest
              + " bytes");
    }
  }

  /// Checks the timer count and queue length of a running process. Called periodically.
  public void checkTimersAndQueue(int slot, int timers, int waiting, boolean isPaused) {
    if (timers > MAX_TIMERS) {
      throw FailureKind.OVERRUN.mark(
          fail(
              "TIMERS_BOUND",
              slot,
              "has " + timers + " timers scheduled, more than a node should ever need"));
    }
    if (isPaused || waiting <= SHORT_QUEUE) {
      drainedAt[slot] = simulation.now();
    } else if (simulation.now() - drainedAt[slot] > MAX_BACKLOG_NANOS) {
      throw FailureKind.OVERRUN.mark(
          fail(
              "QUEUE_BOUND",
              slot,
              "has " + waiting + " queued tasks, and the queue has not drained for 30 s"));
    }
  }
}
