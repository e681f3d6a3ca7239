package io.bowline.raft.runtime.database;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.HaltHandler;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.runtime.snapshot.SnapshotRestorer;
import io.bowline.raft.runtime.snapshot.SnapshotStore;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.runtime.state.ApplyStage;
import io.bowline.raft.runtime.state.ReplicaCondition;
import io.bowline.raft.runtime.state.RestoreResult;
import io.bowline.raft.runtime.state.SnapshotPurpose;
import io.bowline.raft.runtime.state.StateContext;
import io.bowline.raft.runtime.state.StateStore;
import io.bowline.raft.runtime.state.UnstoredEntries;
import io.bowline.raft.storage.RaftStorage;
import java.io.InputStream;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Owns the database of a durable state machine: its records, syncs, scans, disk space and damage.
/// The thread that meets a failure records it in [DatabaseDamage], and the apply stage acts on it
/// in [#startRecovery] and [#restore].
///
/// - **A failed read**, by a query, a scan, a hash or a copy, changes no data. The replica keeps
///   applying and avoids leading. If it may heal, it asks for a snapshot, and heals once that has
///   arrived. Otherwise it waits for an operator. A shortage is no damage.
/// - **A full disk**, which [DatabaseSpaceMonitor] learns from the database, makes the node accept
///   no new entries. It answers reads, and applies the entries that it has until the database's
///   backlog is full. Syncs and restores that lacked space are repeated.
/// - **A failed batch, or any other failed sync,** may have lost writes, so applying stops. The
///   replica reopens the database if the state machine says that this cures the error. It heals if
///   data is corrupt or unreadable, and it may heal. Otherwise it halts, as after a failed fsync,
///   or a batch that throws for lack of space.
///
/// *Reopening* returns the database to what a restart would find, and needs no peer. *Healing*
/// replaces it by a snapshot, and needs `rebuildsFromPeers` and three voters. The old files stay
/// until that snapshot is verified. After either, the replica replays the log, and answers no read
/// below its [earlier index][ReplicaCondition#replayIndex]. Both need a storage with snapshots.
///
/// The proposals of a failed batch end as `Unknown`, although they are committed. Until the replay
/// has ended, new reads are refused, so that clients ask another member. A healing also reports the
/// state as lost: a leader steps down, and the replica only votes and stores entries.
///
/// A healing may need a leader, and there is none if all voters have stopped applying. A replica
/// without a leader therefore [retries][#retry] a database that was only unreadable.
///
/// [StateStore] gives each method's thread.
public final class DatabaseStore implements StateStore {
  private final GuardedEnvironment environment;
  private final Applier applier;
  private final Applier.Durable database;
  private final ReplicaCondition replica;
  private final UnstoredEntries unstored;
  private final HaltHandler node;
  private final long minSnapshotIndex;
  private final DatabaseDamage damage;
  private final DatabaseCondition condition;
  private final DurableStateRecords records;
  private final DatabaseSyncer syncer;
  private final DatabaseSpaceMonitor space;
  private final DatabaseMetricsSampler sampler;
  private final DatabaseRetryTimer retryTimer;
  private final DatabaseLossTracker lossTracker;

  /// A [SnapshotStore], or [#LOG_ONLY] for a state machine without snapshots.
  private final StateStore snapshots;

  /// The latest scan, which may have ended. Written by the scrubber's thread.
  private volatile @Nullable DatabaseScan scan;

  /// The end of the last batch that failed on lost data. Confined to the apply stage.
  private long corruptBatchEnd;

  /// Loads the database's records. `initial` is the membership before the first entry.
  ///
  /// @throws StorageException if they do not match the log, or are unreadable and cannot be healed,
  ///   or if the service does not declare a stored table
  public DatabaseStore(StateContext context, DatabaseContext host, Membership initial)
      throws StorageException {
    this.environment = context.environment();
    this.applier = context.applier();
    this.database = requireNonNull(applier.durable());
    this.replica = context.condition();
    this.unstored = context.unstored();
    this.node = context.halt();
    this.minSnapshotIndex = host.minSnapshotIndex();
    this.damage =
        new DatabaseDamage(
            environment,
            host.rebuildsFromPeers() && SnapshotStore.isSupported(context),
            host.membership(),
            error -> canRestore() && database.needsReopening(error),
            host.damageListener());
    this.condition = damage.condition();
    this.syncer =
        new DatabaseSyncer(
            applier.syncable(), host.syncLimiter(), environment, damage, context.wake(), node);
    this.space =
        new DatabaseSpaceMonitor(database, environment, context.wake(), host.onSpaceChanged());
    this.sampler = new DatabaseMetricsSampler(database, damage, environment, context.metrics());
    this.retryTimer = new DatabaseRetryTimer(environment, context.wake(), host.hasLeader());
    this.lossTracker = new DatabaseLossTracker(context, host.mayBeTemporary());
    this.records = loadRecords(context.storage(), initial);
    if (records.isRestoreIncomplete() || damage.isUnusable()) {
      replica.onContentInvalidated();
    }
    // Invalid content is about to be replaced, and is checked after that restore.
    String refusal = replica.isContentValid() ? database.checkStoredTables() : null;
    if (refusal != null) {
      throw new StorageException(refusal);
    }
    this.snapshots = SnapshotStore.isSupported(context) ? newSnapshots(context, host) : LOG_ONLY;
  }

  private SnapshotStore newSnapshots(StateContext context, DatabaseContext host) {
    context.storage().snapshots().keepFreeForDatabase(database::diskBytesToKeepFree);
    BooleanSupplier isAnyDiskFull = () -> host.isLogFull().getAsBoolean() || space.isFull();
    return new SnapshotStore(
        context,
        new DatabaseSnapshots(
            context, damage, syncer, lossTracker, isAnyDiskFull, () -> restorable().creator()));
  }

  /// For restores, healings and reopenings, which start only if [#canRestore].
  private SnapshotStore restorable() {
    return (SnapshotStore) snapshots;
  }

  // ---- startup

  private DurableStateRecords loadRecords(RaftStorage storage, Membership initial)
      throws StorageException {
    try {
      return new DurableStateRecords(database, storage, initial, /* isUnreadable= */ false);
    } catch (StorageException e) {
      Throwable thrown = e.getCause();
      if (thrown == null || !DatabaseDamage.isDataLoss(thrown)) {
        throw e;
      }
      // With the marker, the records are void anyway, and the replacement was already decided.
      boolean isMarked = storage.snapshots().marks().isRestoring();
      if (isMarked ? damage.markUnusable(thrown) : damage.tryHealAtStartup(thrown)) {
        return new DurableStateRecords(database, storage, initial, /* isUnreadable= */ true);
      }
      throw new StorageException(e.getMessage() + DatabaseDamage.remedy(thrown), thrown);
    }
  }

  /// Marks a durable state machine's content as invalid, so that the node restores the leader's
  /// snapshot over it. A rebuilt replica needs this because the content is ahead of its empty log.
  /// Call it before the node is constructed. Idempotent.
  public static void invalidate(Applier applier, RaftStorage storage) throws StorageException {
    Applier.Durable durable = applier.durable();
    if (durable != null) {
      // Even a state without records may be partly restored, and the marker that said so is lost
      // with the old directory. So the records are changed too.
      storage.snapshots().marks().setRestoring(true);
      if (applier.syncable() != null) {
        // The database may be the only local copy, so it stays usable with the old directory
        // until a verified snapshot has arrived.
        return;
      }
      try {
        DurableStateRecords.invalidate(durable);
      } catch (Exception e) {
        throw new StorageException(
            "the state machine failed to update its records for a rebuild: " + e, e);
      } finally {
        UserCodeGuard.clearInterrupt("the state machine's store()");
      }
    }
  }

  @Override
  public @Nullable SnapshotMeta persistedPrefix() {
    return records.persistedPrefix();
  }

  @Override
  public SessionTable initialSessions(GroupSettings settings) {
    return records.sessions();
  }

  @Override
  public void start(Membership bootstrap, @Nullable SnapshotMeta persistedPrefix) {
    sampler.sample();
    lossTracker.start();
    if (syncer.canSync() && replica.isContentValid()) {
      lossTracker.checkPosition(persistedPrefix == null ? 0 : persistedPrefix.last().index());
    }
    snapshots.start(bootstrap, persistedPrefix);
  }

  // ---- failures

  @Override
  public boolean onReadFailed(Throwable thrown) {
    return damage.onReadFailed(thrown);
  }

  @Override
  public boolean onBatchFailed(long first, long last, long index, Throwable thrown) {
    if (DatabaseDamage.storageError(thrown) == null) {
      return false;
    } else if (damage.tryReopen(thrown)) {
      return true;
    }
    // If the same entries fail in a new database, another healing would not help either.
    if (first > corruptBatchEnd && damage.tryHeal(thrown)) {
      corruptBatchEnd = last;
    } else {
      String error = ExceptionRedactor.redact(thrown) + DatabaseDamage.remedy(thrown);
      node.halt(
          "the database failed while applying the entry at index " + index + ": " + error, thrown);
    }
    return true;
  }

  @Override
  public boolean startRecovery(ApplyStage stage) {
    if (mayStartHealing() && decidesToHeal(stage)) {
      startHealing(stage);
      return true;
    } else if (!replica.mustRestore() && condition.mustReopen()) {
      // The state is not reported as lost, because the log has every write and no peer is needed.
      stage.requestRestore();
      space.backOff();
      return true;
    }
    return false;
  }

  private boolean mayStartHealing() {
    return canRestore()
        && replica.isContentValid()
        && (condition.hasReplacement() || damage.isUnusable());
  }

  /// A usable database keeps serving until a snapshot that can replace it is on disk.
  private boolean decidesToHeal(ApplyStage stage) {
    condition.onReplacementTried();
    return damage.isUnusable()
        || (damage.isDamaged() && restorable().restorer().hasSnapshot(stage::logReaches));
  }

  /// Stops using the database, and changes nothing on disk. A replica that still serves gets here
  /// only with a snapshot, so some peer was intact.
  private void startHealing(ApplyStage stage) {
    replica.onHealingStarted(stage.lastApplied());
    stage.requestRestore();
    unstored.discard();
    stage.reportStateLost();
    if (damage.mayBeIntact() && database.reopensAfterReadError()) {
      retryTimer.start();
    }
  }

  @Override
  public boolean offerReplacement() {
    return condition.offerReplacement();
  }

  @Override
  public boolean isDamaged() {
    return damage.isDamaged();
  }

  @Override
  public boolean isRecovering() {
    return (!replica.isContentValid() && damage.isDamaged()) || condition.mustReopen();
  }

  /// Reports that this replica is replacing a lost voter of the same node. Thread-safe.
  @Override
  public void onReplacingLostVoter() {
    lossTracker.onReplacingLostVoter();
  }

  @Override
  public Losses losses() {
    return lossTracker.losses();
  }

  // ---- reopening and restoring

  @Override
  public RestoreResult restore(ApplyStage stage) {
    try {
      SnapshotMeta position = null;
      if (condition.mustReopen()) {
        replica.onRewinding(stage.lastApplied());
        unstored.discard();
        position = damage.isUnusable() ? null : reopen(stage);
        condition.onReopeningEnded();
      } else if (!condition.hasReplacement() && retryTimer.takeRetry() && damage.mayBeIntact()) {
        position = retry(stage);
      }
      return position != null ? stage.resumeFrom(position) : restoreAndCheckTables(stage);
    } catch (Exception | Error e) {
      return onRestoreFailed(stage, e);
    }
  }

  /// A refused replica halts before it reports the snapshot as applied, so it is not promoted. Its
  /// restore is complete, so it needs no other snapshot, whichever version starts next.
  private RestoreResult restoreAndCheckTables(ApplyStage stage) throws Exception {
    SnapshotMeta restored = restoreSnapshot(stage);
    if (restored != null) {
      String refusal = database.checkStoredTables();
      if (refusal != null) {
        return new RestoreResult.Halt(/* wasReopening= */ false, new StorageException(refusal), "");
      }
      sampler.reportTableProblem();
    }
    return stage.resumeFrom(restored);
  }

  private RestoreResult onRestoreFailed(ApplyStage stage, Throwable thrown) {
    boolean isShortage = DatabaseDamage.shortage(thrown) != null && !syncer.lostWritesIn(thrown);
    if ((damage.tryReopen(thrown) || (isShortage && condition.mustReopen()))
        && !stage.isStopped()) {
      space.backOff();
      return new RestoreResult.Reopen();
    } else if (isShortage && !replica.isContentValid() && !stage.isStopped()) {
      space.onRestoreFailed(thrown);
      return new RestoreResult.Retry();
    } else if (mayRepeatHealing(thrown) && !stage.isStopped() && retryTimer.tryPauseRestoring()) {
      damage.markUnusable(thrown);
      return new RestoreResult.Retry();
    }
    // Until the database is touched, the error comes from the snapshot's file or from the log.
    String remedy =
        replica.isContentValid() && !condition.mustReopen() ? "" : DatabaseDamage.remedy(thrown);
    return new RestoreResult.Halt(condition.mustReopen(), thrown, remedy);
  }

  /// An outage of the storage also fails the reads of the new database. Another attempt is safe,
  /// because it discards that database too.
  private boolean mayRepeatHealing(Throwable thrown) {
    StorageException error = DatabaseDamage.storageError(thrown);
    return error != null
        && error.isUnreadable()
        && damage.isDamaged()
        && !replica.isContentValid()
        && !condition.mustReopen()
        && database.reopensAfterReadError();
  }

  /// Reopens the database (durability.md rule D-e). Returns its position, or null if it needs a
  /// snapshot, because it has turned out corrupt or the error had interrupted a restore.
  private @Nullable SnapshotMeta reopen(ApplyStage stage) throws Exception {
    SnapshotRestorer.Restored reloaded;
    try {
      database.reopen();
      if (!replica.isContentValid()) {
        return null;
      }
      reloaded = records.reload();
    } catch (Exception e) {
      if (damage.tryHeal(e)) {
        return null;
      }
      throw e;
    }
    return continueFrom(reloaded, stage);
  }

  /// Reopens a database that was given up after a failed read, and returns its position, or null if
  /// it still fails (durability.md rule P10). It stays damaged, and heals once a leader can help.
  private @Nullable SnapshotMeta retry(ApplyStage stage) {
    SnapshotRestorer.Restored reloaded;
    try {
      database.reopen();
      reloaded = records.reload();
    } catch (Exception e) {
      environment.guard().reportFailure("the unreadable database cannot be reopened", e);
      damage.markUnusable(e); // a failed checksum rules out the next retry
      retryTimer.start();
      return null;
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's reopenDatabase");
    }
    environment
        .log(DatabaseStore.class)
        .info("reopened the unreadable database, because no leader can replace it");
    corruptBatchEnd = 0; // this is no new database, so the same batch may fail again
    replica.onContentRestored();
    damage.onRetried();
    return continueFrom(reloaded, stage);
  }

  private SnapshotMeta continueFrom(SnapshotRestorer.Restored reloaded, ApplyStage stage) {
    syncer.onReopened();
    stage.load(reloaded.meta(), reloaded.sessions());
    restorable().creator().onRestored(reloaded.meta());
    return reloaded.meta();
  }

  /// Restores the newest intact snapshot beyond the applied index, or returns null if there is
  /// none. A damaged database accepts an older one too, if the log holds the entries after it.
  private @Nullable SnapshotMeta restoreSnapshot(ApplyStage stage) throws Exception {
    condition.onReplacementTried();
    if (!damage.isDamaged()) {
      try {
        return restoreNewest(stage, index -> index > stage.lastApplied());
      } catch (Exception e) {
        if (replica.isContentValid() || !damage.markUnusable(e)) {
          throw e;
        }
      }
    }
    return restoreNewest(stage, stage::logReaches);
  }

  /// Takes the steps that [DurableStateRecords] lists.
  private @Nullable SnapshotMeta restoreNewest(ApplyStage stage, LongPredicate isRecentEnough)
      throws Exception {
    SnapshotRestorer restorer = restorable().restorer();
    SnapshotRestorer.Restored restored = restorer.restore(isRecentEnough, this::overwrite);
    if (restored == null) {
      return null;
    }
    stage.load(restored.meta(), restored.sessions());
    try {
      if (syncer.canSync()) {
        syncer.syncRestored();
        records.storeRestored(restored.meta(), restored.sessions());
      } else {
        records.markIncomplete();
        records.onRestored(restored.meta(), restored.sessions());
      }
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's store()");
    }
    restorer.setMarker(false);
    retryTimer.onRestored();
    replica.onContentRestored();
    if (damage.isDamaged()) {
      lossTracker.count();
      damage.onRecreated();
    }
    restorable().creator().onRestored(restored.meta());
    return restored.meta();
  }

  private void overwrite(InputStream state) throws Exception {
    retryTimer.reset();
    restorable().restorer().setMarker(true);
    unstored.discard();
    if (damage.isDamaged()) {
      // Only now is the replacement verified, and certain to be restored after a crash
      // (durability.md rule P8).
      database.recreate();
    }
    records.markIncomplete();
    requireNonNull(applier.snapshots()).restore(state);
  }

  @Override
  public void onLost(long applied) {
    if (damage.isDamaged()) {
      restorable().awaitSnapshot(condition.hasReplacement());
    } else {
      snapshots.onLost(applied);
    }
  }

  @Override
  public boolean canRestore() {
    return snapshots.canRestore();
  }

  @Override
  public long minSnapshotIndex() {
    return minSnapshotIndex;
  }

  // ---- waiting for disk space or a retry

  @Override
  public void afterIteration() {
    space.afterIteration();
  }

  @Override
  public boolean isPollDue() {
    return space.isPollDue() || retryTimer.isPollDue();
  }

  @Override
  public void poll() {
    if (space.isPollDue()) {
      space.poll();
    }
    if (retryTimer.poll()) {
      replica.onRestoreNeeded();
    }
  }

  @Override
  public boolean pausesApplying() {
    return space.pausesApplying();
  }

  @Override
  public boolean pausesRestoring() {
    return space.isFull() || retryTimer.pausesRestoring();
  }

  // ---- records, snapshots, syncs and scans

  @Override
  public Function<EntryBatch, List<StateRecord>> records() {
    return records::recordsFor;
  }

  @Override
  public void onApplied(EntryBatch batch, boolean hasCommands, boolean raisesLevel) {
    lossTracker.onApplied(batch);
    // After a raise, a sync does the job of a snapshot (durability.md rule F9).
    snapshots.onApplied(batch, hasCommands, raisesLevel && !syncer.canSync());
    if (syncer.canSync() && hasCommands) { // other entries would make an idle group sync for ever
      syncer.onCommandsApplied();
    }
    if (syncer.canSync() && raisesLevel) {
      syncer.onLevelRaised();
    }
  }

  @Override
  public boolean hasWork() {
    DatabaseScan latest = scan;
    return condition.mustReopen()
        || snapshots.hasWork()
        || syncer.isDue()
        || (latest != null && latest.isWaiting())
        || mayStartHealing();
  }

  @Override
  public void betweenBatches(ApplyStage stage, SessionTable sessions) {
    snapshots.betweenBatches(stage, sessions);
    syncer.syncIfDue(start -> unstored.afterStored(stage.lastApplied(), start));
    DatabaseScan latest = scan;
    if (latest != null) {
      latest.begin(applier, database);
    }
  }

  /// Whether the database can list its whole content. Thread-safe.
  public boolean isScannable() {
    return applier.isComparable();
  }

  /// Prepares a scan, which begins when the apply stage next runs. Returns null if the database
  /// cannot be scanned now. Called by the scrubber.
  public @Nullable DatabaseScan requestScan(long bytesPerSecond) {
    damage.reconsiderHealing();
    DatabaseScan previous = scan;
    if (!replica.isContentValid()
        || damage.isDamaged()
        || (previous != null && !previous.hasEnded())) {
      return null;
    }
    DatabaseScan next = new DatabaseScan(environment, damage, bytesPerSecond);
    scan = next;
    return next;
  }

  @Override
  public void requestSnapshot(SnapshotPurpose purpose, Consumer<SnapshotOutcome> receiver) {
    snapshots.requestSnapshot(purpose, receiver);
  }

  @Override
  public long logBytesAfter(long index) {
    return snapshots.logBytesAfter(index);
  }

  @Override
  public boolean isIdle() {
    DatabaseScan latest = scan;
    return snapshots.isIdle() && syncer.isIdle() && (latest == null || !latest.hasOpenView());
  }

  @Override
  public void abandonSnapshot(Runnable then) {
    snapshots.abandonSnapshot(then);
  }

  @Override
  public void abandonSyncAndScan(Runnable then) {
    DatabaseScan latest = scan;
    syncer.abandon(latest == null ? then : () -> latest.abandon(then));
  }

  @Override
  public void onHashed() {
    sampler.reportTableProblem();
  }

  @Override
  public void stop() {
    syncer.stop();
    snapshots.stop();
    space.stop();
    retryTimer.stop();
    sampler.stop();
  }
}
