package io.bowline.raft.runtime.database;

import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/// Lets the databases of one host take turns at their periodic syncs (durability.md rule F9). Each
/// sync writes files and hastens a compaction, so a thousand databases could otherwise swamp the
/// disk.
///
/// A turn consists of one sync and a pause nine times as long. Turns are also limited in length, so
/// that one hung database cannot stop the syncs of the others. Thread-safe.
public final class SyncLimiter {
  private static final int PAUSE_FACTOR = 9;
  private static final long MAX_TURN_NANOS = 10_000_000_000L;

  private final NodeEnvironment environment;

  // Guarded by this. The queue holds at most one element for each open database.
  private final SequencedSet<Runnable> queue = new LinkedHashSet<>();
  private @Nullable Runnable current;
  private long nextTurnAt = Long.MIN_VALUE;
  private Runnable cancelTimer = () -> {};

  public SyncLimiter(NodeEnvironment environment) {
    this.environment = environment;
  }

  /// Queues an action that starts a sync without blocking. Call [#finish] after the sync.
  void add(Runnable start) {
    synchronized (this) {
      queue.add(start);
    }
    advance();
  }

  /// Ends or withdraws the sync that the action starts. `nanos` is how long it ran.
  void finish(Runnable start, long nanos) {
    synchronized (this) {
      queue.remove(start);
      if (start.equals(current)) {
        current = null;
        nextTurnAt = Math.min(nextTurnAt, environment.nanoTime() + PAUSE_FACTOR * nanos);
      }
    }
    advance();
  }

  private void advance() {
    Runnable start = null;
    synchronized (this) {
      cancelTimer.run();
      long now = environment.nanoTime();
      if (!queue.isEmpty() && now >= nextTurnAt) {
        start = queue.getFirst();
        queue.remove(start);
        current = start;
        nextTurnAt = now + MAX_TURN_NANOS;
      }
      cancelTimer = queue.isEmpty() ? () -> {} : environment.schedule(nextTurnAt, this::advance);
    }
    if (start != null) {
      start.run();
    }
  }
}
