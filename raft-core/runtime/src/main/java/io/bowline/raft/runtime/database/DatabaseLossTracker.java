package io.bowline.raft.runtime.database;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.state.StateContext;
import io.bowline.raft.runtime.state.StateStore;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.util.List;
import java.util.OptionalLong;

/// Counts how often the database was lost or healed since the replica started. Both repairs are
/// automatic, and would otherwise hide a missing mount or a failing disk until every copy is gone.
///
/// Nothing is stored. A database counts as lost only if it lacks writes that it must have synced,
/// or if the log was lost with it. A new member, a restored backup and the replay after a crash do
/// not count.
///
/// Owned by the apply stage, except where noted.
final class DatabaseLossTracker {
  /// Far longer than a command waits for its periodic sync, even among many groups.
  private static final long MAX_UNSYNCED_NANOS = 3_600_000_000_000L;

  private final GuardedEnvironment environment;
  private final RaftStorage storage;
  private final NodeMetrics metrics;
  private volatile StateStore.Losses losses = StateStore.Losses.NONE;

  /// The log's end at startup, if the database was empty and no snapshot existed; otherwise 0.
  private long replayEnd;

  private OptionalLong firstCommandTime = OptionalLong.empty();

  /// Whether the replica started with an empty log, and has counted no loss. Guarded by this.
  private boolean isNewReplica;

  private boolean mayBeTemporary;

  DatabaseLossTracker(StateContext context, boolean mayBeTemporary) {
    this.mayBeTemporary = mayBeTemporary;
    this.environment = context.environment();
    this.storage = context.storage();
    this.metrics = context.metrics();
    this.isNewReplica = storage.log().last().index() == 0;
  }

  void start() {
    metrics.setDatabaseLosses(0, 0);
  }

  /// Checks the index at which a database that can sync was found at startup.
  void checkPosition(long index) {
    SnapshotFiles files = storage.snapshots();
    List<EntryId> kept = files.kept();
    if (kept.isEmpty()) {
      replayEnd = index == 0 ? storage.log().last().index() : 0;
      return;
    }
    // The database is synced before each of its snapshots (durability.md rule F8). But the newest
    // full one may come from a leader or a backup, and still await its restore.
    int unproven = files.keptFull().contains(kept.getFirst()) ? 1 : 0;
    if (kept.stream().skip(unproven).anyMatch(snapshot -> snapshot.index() > index)) {
      onLost(index);
    }
    // A database that is lost again soon after its refill leaves no such proof, because the only
    // snapshot is the leader's. A restored backup looks alike, but only at its first start, which
    // the counter shows as 2.
    mayBeTemporary |= index == 0 && storage.identity().startCounter() > 2;
  }

  /// Whether no compaction may rely on the database, because of its mount or because it was lost.
  boolean mayBeTemporary() {
    return mayBeTemporary;
  }

  /// Without a snapshot, only the age of the replayed commands shows that they had been synced.
  void onApplied(EntryBatch batch) {
    if (batch.firstIndex() > replayEnd) {
      return;
    }
    for (EntryBatch.Cursor entry = batch.cursor(); entry.next() && entry.index() <= replayEnd; ) {
      if (entry.time() - firstCommandTime.orElse(entry.time()) > MAX_UNSYNCED_NANOS) {
        replayEnd = 0;
        onLost(0);
      } else if (firstCommandTime.isEmpty()
          && (entry.type() == EntryType.COMMAND || entry.type() == EntryType.SESSION_COMMAND)) {
        firstCommandTime = OptionalLong.of(entry.time());
      }
    }
  }

  private void onLost(long index) {
    mayBeTemporary = true;
    environment
        .log(DatabaseStore.class)
        .warn(
            null,
            "the database lacks writes that it had synced, and will be refilled. Until the next start, each compaction copies it. Unless you replaced it, check that its volume is mounted and persistent; see "
                + DatabaseDamage.RUNBOOK
                + "#lost-databases",
            "index",
            index);
    count();
  }

  /// Ignores a restarted replica, which may be replaying its own replacement. Thread-safe.
  synchronized void onReplacingLostVoter() {
    if (isNewReplica) {
      count();
    }
  }

  synchronized void count() {
    isNewReplica = false;
    StateStore.Losses next = new StateStore.Losses(losses.count() + 1, environment.nanoTime());
    losses = next;
    metrics.setDatabaseLosses(next.count(), environment.currentTimeMillis() / 1_000);
  }

  /// Thread-safe.
  StateStore.Losses losses() {
    return losses;
  }
}
