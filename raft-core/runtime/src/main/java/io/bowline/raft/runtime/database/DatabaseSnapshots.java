package io.bowline.raft.runtime.database;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.snapshot.SnapshotCreator;
import io.bowline.raft.runtime.snapshot.SnapshotDatabase;
import io.bowline.raft.runtime.snapshot.SnapshotDatabase.SyncFailure;
import io.bowline.raft.runtime.snapshot.SnapshotPolicy;
import io.bowline.raft.runtime.state.ReplicaCondition;
import io.bowline.raft.runtime.state.SnapshotPurpose;
import io.bowline.raft.runtime.state.StateContext;
import io.bowline.raft.runtime.state.UnstoredEntries;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Fits snapshots around a database. It syncs the database before each one, deletes full copies
/// when they expire or space is short, and postpones snapshots during a healing (durability.md
/// rules F8 and F10). [SnapshotDatabase] gives each method's thread.
final class DatabaseSnapshots implements SnapshotDatabase {
  private final GuardedEnvironment environment;
  private final SnapshotFiles files;
  private final SnapshotProgress progress;
  private final ReplicaCondition replica;
  private final UnstoredEntries unstored;
  private final long maxPinnedLogBytes;
  private final DatabaseDamage damage;
  private final DatabaseSyncer syncer;
  private final DatabaseLossTracker lossTracker;
  private final BooleanSupplier isAnyDiskFull;
  private final Supplier<SnapshotCreator> creator;

  DatabaseSnapshots(
      StateContext context,
      DatabaseDamage damage,
      DatabaseSyncer syncer,
      DatabaseLossTracker lossTracker,
      BooleanSupplier isAnyDiskFull,
      Supplier<SnapshotCreator> creator) {
    this.environment = context.environment();
    this.files = context.storage().snapshots();
    this.progress = context.progress();
    this.replica = context.condition();
    this.unstored = context.unstored();
    this.maxPinnedLogBytes = context.config().maxPinnedLogBytes();
    this.damage = damage;
    this.syncer = syncer;
    this.lossTracker = lossTracker;
    this.isAnyDiskFull = isAnyDiskFull;
    this.creator = creator;
  }

  @Override
  public @Nullable Callable<?> beginSync() throws SyncFailure {
    if (!syncer.canSync()) {
      return null;
    }
    Callable<?> task;
    try {
      task = syncer.beginSync();
    } catch (Exception | Error e) {
      throw new SyncFailure(syncer.onFailed(e));
    }
    progress.setDatabaseBytes(syncer.estimatedSnapshotBytes());
    return () -> {
      if (damage.isUnusable()) {
        throw new IOException("the database awaits its replacement");
      }
      try {
        return task.call();
      } catch (Exception | Error e) {
        StorageException shortage = DatabaseDamage.syncShortage(e);
        throw shortage != null ? shortage : new SyncFailure(syncer.onFailed(e));
      }
    };
  }

  @Override
  public void onCopyFailed(Throwable thrown) {
    damage.onReadFailed(thrown);
  }

  @Override
  public boolean mayBeTemporary() {
    return lossTracker.mayBeTemporary();
  }

  @Override
  public boolean hasFailed() {
    return damage.mustStopApplying();
  }

  @Override
  public void onRestored() {
    environment.guard().failures().clear(Work.HEALING);
    measureDatabase();
  }

  @Override
  public void makeRoomForCopy(LongPredicate logReaches) {
    if (files.keptFull().stream().anyMatch(old -> files.bytesOf(old) > files.freeBytes())) {
      releaseCopies(logReaches);
    }
  }

  @Override
  public void reviewCopies(boolean haveExpired, long applied, LongPredicate logReaches) {
    if (!haveExpired && !isShortOfSpace()) {
      return;
    }
    if (damage.wantsSnapshot()) { // the replica's own copy can replace the database too
      damage.condition().offerReplacement();
      replica.onSnapshotAvailable();
    } else if (releaseCopies(logReaches) && !files.unreadFullBefore(applied + 1).isEmpty()) {
      if (!unstored.isStored(applied) && isAnyDiskFull.getAsBoolean()) {
        // A new snapshot would wait for the log, which waits for the space of the copy.
        creator.get().publisher().reduceNewestToMetadata(creator.get().policy().syncedIndex());
      }
      creator.get().request(SnapshotPurpose.EXPIRY, _ -> {});
    }
  }

  /// The free space ends first, and also for an idle group. But it may not show a quota.
  private boolean isShortOfSpace() {
    return files.freeBytes() <= files.bytesToReceive() || isAnyDiskFull.getAsBoolean();
  }

  /// Deletes the full snapshots that nobody reads, and the log that was kept for them. This writes
  /// nothing, but needs a metadata snapshot that the log reaches and the synced database covers.
  ///
  /// @return false if the copies are still needed
  private boolean releaseCopies(LongPredicate logReaches) {
    SnapshotPolicy policy = creator.get().policy();
    if (damage.isDamaged() || policy.awaitsReader(environment.nanoTime())) {
      return false;
    }
    long synced = policy.syncedIndex();
    List<EntryId> full = files.keptFull();
    if (files.kept().stream()
        .anyMatch(
            at -> !full.contains(at) && at.index() <= synced && logReaches.test(at.index()))) {
      creator.get().publisher().release(synced);
    }
    return true;
  }

  /// Postpones a due snapshot of a damaged database, because it would discard the replacement or
  /// outdate it. No replacement may ever come, so until one does, the log is bounded like the log
  /// that a leader pins for a transfer.
  @Override
  public boolean postponeSnapshot() {
    if (!damage.wantsSnapshot()) {
      return false;
    }
    SnapshotPolicy policy = creator.get().policy();
    measureDatabase();
    long incoming = files.bytesToReceive();
    long missing = incoming + policy.marginBytes() - files.freeBytes();
    long maxBytes = Math.max(maxPinnedLogBytes, 2 * progress.databaseBytes().orElse(0));
    if (missing <= 0 && policy.postpone(incoming > 0 ? Long.MAX_VALUE : maxBytes)) {
      return true;
    }
    String problem =
        missing > 0
            ? "the damaged database stays until its replacement is verified, and the disk has no"
                + (" room for both and the log: at least " + missing + " bytes are missing")
            : "no replacement has arrived during " + maxBytes + " bytes of entries";
    problem += ". The healing starts again; see " + DatabaseDamage.RUNBOOK;
    environment.guard().failures().record(Work.HEALING, problem);
    SnapshotCreator.logger(environment).warn(null, problem);
    return false;
  }

  private void measureDatabase() {
    try {
      if (syncer.canSync()) {
        progress.setDatabaseBytes(syncer.estimatedSnapshotBytes());
      }
    } catch (RuntimeException e) { // a damaged database may not know; the last estimate stays
      environment.guard().reportException("the state machine's estimatedSnapshotBytes", e);
    }
  }
}
