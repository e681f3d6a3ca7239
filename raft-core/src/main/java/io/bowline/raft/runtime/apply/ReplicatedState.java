package io.bowline.raft.runtime.apply;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotOutcome.NotTaken;
import io.bowline.raft.model.SnapshotOutcome.Reason;
import io.bowline.raft.runtime.compare.ReplyHashes;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.HaltHandler;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.request.CompletionBatch;
import io.bowline.raft.runtime.request.Proposal;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The state that is identical on all replicas at a given index: the user's state machine and the
 * session table.
 *
 * <p>Both are snapshotted together, and restored when the log no longer reaches back far enough
 * (Raft paper, section 7). If the state machine or the storage does not support snapshots, the log
 * is never compacted.
 *
 * <p>Owned by the apply stage, except where noted.
 */
public final class ReplicatedState {
  private final GuardedEnvironment environment;
  private final Applier applier;
  private final CompatibilityLevels levels;
  private final IntConsumer sessionCount;
  private final @Nullable SnapshotCreator snapshotCreator;
  private final @Nullable SnapshotRestorer restorer;
  private final @Nullable DurableStateRecords stored;
  private final ReplyHashes replyHashes = new ReplyHashes();
  private final StateHasher stateHasher;
  private final @Nullable DatabaseSyncer syncer;
  private final Applier.@Nullable Durable durable;
  private final DatabaseDamage damage;
  private final ReplicaCondition condition;

  /** The scrubber's latest scan of the database, which may have ended. */
  private volatile @Nullable DatabaseScan scan;

  private final long initialCompactedIndex;
  private SessionTable sessions;
  private volatile boolean stopped;

  /** The replicated time of the last applied entry, minus the local time when it was applied. */
  private volatile long timeOffset;

  /**
   * Creates the replicated state. {@code compact} is called after each snapshot, with the highest
   * index up to which the log may be compacted, and whether to spare absent members' entries.
   */
  public ReplicatedState(
      GuardedEnvironment environment,
      RaftStorage storage,
      Applier applier,
      RuntimeConfig config,
      Membership initial,
      CompatibilityLevels levels,
      SnapshotThrottle throttle,
      SyncLimiter syncLimiter,
      SnapshotProgress progress,
      DatabaseDamage damage,
      NodeMetrics metrics,
      IntConsumer sessionCount,
      BiConsumer<Long, Boolean> compact)
      throws StorageException {
    this.environment = environment;
    this.applier = applier;
    this.levels = levels;
    this.sessionCount = sessionCount;
    this.stateHasher = new StateHasher(applier, environment, throttle, damage);
    this.damage = damage;
    this.condition = damage.condition();
    Applier.Syncable syncable = applier.syncable();
    this.syncer =
        syncable == null ? null : new DatabaseSyncer(syncable, syncLimiter, environment, damage);
    this.durable = applier.durable();
    if (durable != null && storage.snapshots() != null) {
      damage.reopenIf(durable::needsReopening);
    }
    this.stored = durable == null ? null : loadRecords(durable, storage, initial, damage);
    this.sessions = stored == null ? new SessionTable(initial.settings()) : stored.sessions();
    this.initialCompactedIndex = storage.log().before().index();
    SnapshotFiles files = storage.snapshots();
    if (files != null && durable != null) {
      files.keepFreeForDatabase(durable::diskBytesToKeepFree);
    }
    Applier.Snapshots machine = applier.snapshots();
    Applier.Snapshots source = machine == null ? null : new RestoreTrackingSnapshots(machine);
    condition.setContentValid(
        (stored == null || !stored.isRestoreIncomplete()) && !damage.isUnusable());
    if (files == null || source == null) {
      this.snapshotCreator = null;
      this.restorer = null;
    } else {
      this.snapshotCreator =
          new SnapshotCreator(
              files,
              source,
              syncer,
              storage,
              levels,
              environment,
              config,
              damage,
              progress,
              new SnapshotPublisher(
                  files,
                  environment,
                  config.compression(),
                  throttle,
                  progress,
                  damage,
                  compact,
                  metrics));
      this.restorer =
          new SnapshotRestorer(
              files, source, environment, throttle, progress, config.compression(), levels);
    }
  }

  private static DurableStateRecords loadRecords(
      Applier.Durable durable, RaftStorage storage, Membership initial, DatabaseDamage damage)
      throws StorageException {
    try {
      return new DurableStateRecords(durable, storage, initial, /* isUnreadable= */ false);
    } catch (StorageException e) {
      SnapshotFiles files = storage.snapshots();
      Throwable thrown = e.getCause();
      if (files == null || thrown == null || !damage.isDataLoss(thrown)) {
        throw e;
      }
      // With the marker, the records are void anyway, and the replacement was already decided.
      if (files.isRestoring() ? damage.markUnusable(thrown) : damage.tryHealAtStartup(thrown)) {
        return new DurableStateRecords(durable, storage, initial, /* isUnreadable= */ true);
      }
      throw new StorageException(
          e.getMessage() + ApplyFailureMessages.databaseRemedy(damage, thrown), thrown);
    }
  }

  /**
   * Returns the executor on which the apply stage runs. While a snapshot must be restored, which is
   * slow, this is the executor for restores ({@code RESTORE}).
   */
  Executor executor() {
    return task ->
        environment
            .executor(
                condition.mustRestore()
                    ? NodeEnvironment.Stage.RESTORE
                    : NodeEnvironment.Stage.APPLY)
            .execute(task);
  }

  /**
   * Marks a durable state machine's content as invalid, so that the node restores the leader's
   * snapshot over it. A rebuilt replica needs this because the content is ahead of its empty log.
   * Call it before the node is constructed. Idempotent.
   */
  public static void invalidateDurableState(Applier applier, RaftStorage storage)
      throws StorageException {
    Applier.Durable durable = applier.durable();
    if (durable != null) {
      // Even a state without records may be partly restored, and the marker that said so is lost
      // with the old directory. The records are changed too, because older releases read only them.
      SnapshotFiles files = storage.snapshots();
      if (files != null) {
        files.setRestoring(true);
        if (applier.syncable() != null) {
          // The database may be the only local copy, so it stays usable with the old directory
          // until a verified snapshot has arrived.
          return;
        }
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

  Applier.@Nullable Durable database() {
    return applier.durable();
  }

  // ---- applying entries

  ApplyCursor cursor(
      EntryBatch batch, @Nullable Proposal @Nullable [] owners, CompletionBatch outcomes) {
    return new ApplyCursor(batch, owners, sessions, applier, outcomes, replyHashes, stored);
  }

  /** Applies the whole batch, and propagates any exception from the state machine. */
  void apply(ApplyCursor cursor) throws Exception {
    try {
      applier.apply(cursor);
      cursor.requireExhausted();
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's apply");
    }
  }

  /** Records that the batch has been fully applied. */
  void onApplied(EntryBatch batch, boolean hasCommands, boolean raisesLevel) {
    setTime(batch.lastTime());
    replyHashes.onBatchApplied();
    stateHasher.onApplied(batch.lastIndex());
    if (snapshotCreator != null) {
      snapshotCreator.onApplied(batch);
    }
    if (syncer != null && hasCommands) { // other entries would make an idle group sync for ever
      syncer.onCommandsApplied();
    }
    if (raisesLevel && syncer != null) {
      syncer.onLevelRaised();
    } else if (raisesLevel && snapshotCreator != null) {
      snapshotCreator.onLevelRaised();
    }
  }

  private void setTime(long replicatedTime) {
    timeOffset = replicatedTime - environment.nanoTime();
  }

  /** Estimates the current replicated time. Thread-safe. */
  public long estimateTime() {
    return timeOffset + environment.nanoTime();
  }

  /** The hashes of the recent replies. Thread-safe. */
  public ReplyHashes replyHashes() {
    return replyHashes;
  }

  /** Hashes the whole state on request. Thread-safe. */
  public StateHasher stateHasher() {
    return stateHasher;
  }

  void publishMetrics(NodeMetrics metrics) {
    sessionCount.accept(sessions.size());
    metrics.setSessions(sessions.size(), sessions.hash());
  }

  // ---- restoring snapshots

  /** Whether the state machine and the storage support snapshots. Thread-safe. */
  public boolean canRestore() {
    return restorer != null;
  }

  /**
   * Selects the initial state: the newest snapshot, or the state machine's own persisted state if
   * that is more recent. Called once, before anything is applied.
   *
   * @param wake wakes the apply stage
   * @param halt stops the apply stage and halts the node; called from any thread
   */
  void initialize(Membership bootstrap, Runnable wake, HaltHandler halt) {
    SnapshotMeta persistedPrefix = persistedPrefix();
    if (persistedPrefix == null) {
      // Set the limits on client sessions now, because a node that joins an existing group did not
      // know them when it was constructed.
      sessions.settings(bootstrap.settings());
    }
    setTime(persistedPrefix == null ? 0 : persistedPrefix.replicatedTime());
    long index = persistedPrefix == null ? 0 : persistedPrefix.last().index();
    if (restorer != null
        && (initialCompactedIndex > index
            || restorer.hasSnapshotAfter(index)
            || !condition.isContentValid())) {
      condition.onRestoreNeeded();
    }
    if (syncer != null) {
      syncer.start(wake, halt);
    }
    if (snapshotCreator != null) {
      snapshotCreator.start(bootstrap, wake, halt, /* isFirstState= */ persistedPrefix == null);
    }
    if (persistedPrefix != null && snapshotCreator != null) {
      snapshotCreator.onRestored(persistedPrefix);
    }
  }

  /**
   * Describes the last entry that the state machine had applied and persisted by itself when the
   * node started, or returns null if there was none.
   */
  @Nullable SnapshotMeta persistedPrefix() {
    return stored == null ? null : stored.persistedPrefix();
  }

  /**
   * Returns the log prefix known to be committed at startup, from the newest snapshot or the
   * durable state machine, or null if there is none.
   *
   * @throws StorageException if that prefix or the bootstrap membership needs an unsupported level
   */
  public @Nullable SnapshotMeta committedAtStartup(RaftStorage storage) throws StorageException {
    SnapshotFiles snapshots = storage.snapshots();
    SnapshotMeta newest = snapshots == null ? null : snapshots.newest();
    SnapshotMeta persistedPrefix = persistedPrefix();
    boolean persistedIsNewer =
        persistedPrefix != null
            && (newest == null || persistedPrefix.last().index() > newest.last().index());
    SnapshotMeta latest = persistedIsNewer ? persistedPrefix : newest;
    Founding bootstrap = storage.identity().founding();
    if (latest != null) {
      levels.requireSupported(latest.membership());
      requireRecentLevel(latest, storage);
    } else if (bootstrap.isComplete() && bootstrap.record() != null) {
      levels.requireSupported(new MembershipAt(EntryId.ZERO, bootstrap.record()));
    }
    return latest;
  }

  /**
   * Stops a rollout of code that has dropped the stored state's level at its first host. A learner
   * may start, because it will ask for a snapshot (protocol.md rule 44).
   */
  private void requireRecentLevel(SnapshotMeta stored, RaftStorage storage)
      throws StorageException {
    GroupSettings settings = stored.membership().membership().settings();
    List<MembershipAt> logged = storage.log().memberships();
    MembershipAt newest = logged.isEmpty() ? stored.membership() : logged.get(logged.size() - 1);
    if (levels.isTooOld(settings) && isVoter(newest.membership(), storage)) {
      throw new StorageException(
          levels.describeTooOld(settings, "the state stored at index " + stored.last().index())
              + levels.remedyForTooOld());
    }
  }

  /** Whether the replica in this storage votes. A predecessor with its node ID does not count. */
  public static boolean isVoter(Membership membership, RaftStorage storage) {
    Identity identity = storage.identity();
    Member self = membership.member(new Peer(identity.node(), identity.incarnation()));
    return self != null && self.role().votes();
  }

  /** The settings of the last applied membership. */
  GroupSettings settings() {
    return sessions.settings();
  }

  /** Wraps the snapshot operations to mark the state as incomplete when a restore starts. */
  private final class RestoreTrackingSnapshots implements Applier.Snapshots {
    private final Applier.Snapshots machine;

    RestoreTrackingSnapshots(Applier.Snapshots machine) {
      this.machine = machine;
    }

    @Override
    public Applier.Captured capture() throws Exception {
      return machine.capture();
    }

    @Override
    public void restore(InputStream state) throws Exception {
      condition.setContentValid(false);
      if (stored != null) {
        requireNonNull(restorer).setMarker(true);
        if (damage.isDamaged()) {
          // Only now is the replacement verified, and certain to be restored after a crash
          // (durability.md rule P8).
          requireNonNull(durable).recreate();
        }
        stored.markIncomplete();
      }
      machine.restore(state);
    }
  }

  /** Whether a restore must wait until the view of an abandoned snapshot is closed. Thread-safe. */
  boolean isRestoreBlocked() {
    return condition.mustRestore() && !isIdle();
  }

  /**
   * Requests a restore because the log lacks the next entry. Returns false if snapshots are
   * unsupported. {@code onUnblocked} runs once the restore can start.
   */
  boolean requestRestore(Runnable onUnblocked) {
    if (restorer != null) {
      condition.onRestoreNeeded();
      afterSnapshotWrite(onUnblocked);
    }
    return condition.mustRestore();
  }

  /**
   * Restores the newest intact snapshot beyond {@code applied}. A damaged database accepts an older
   * one too, if the log holds the entries after it. A database that only had to be reopened returns
   * its own position instead.
   *
   * @return its metadata, or null if there is no such snapshot
   * @throws Exception if the state machine or the storage fails
   */
  @Nullable SnapshotMeta restore(long applied, LongPredicate logReaches) throws Exception {
    if (condition.mustReopen()) {
      condition.onRewinding(applied);
      SnapshotMeta position = damage.isUnusable() ? null : reopen();
      condition.setMustReopen(false);
      if (position != null) {
        return position;
      }
    }
    condition.onReplacementTried();
    if (!damage.isDamaged()) {
      try {
        return restoreNewest(index -> index > applied);
      } catch (Exception e) {
        if (condition.isContentValid() || !damage.markUnusable(e)) {
          throw e;
        }
      }
    }
    return restoreNewest(logReaches);
  }

  /**
   * Reopens the database (durability.md rule D-e). Returns its position, or null if it needs a
   * snapshot, because it has turned out corrupt or the error had interrupted a restore.
   */
  private @Nullable SnapshotMeta reopen() throws Exception {
    SnapshotRestorer.Restored reloaded;
    try {
      requireNonNull(durable).reopen();
      if (!condition.isContentValid()) {
        return null;
      }
      reloaded = requireNonNull(stored).reload();
    } catch (Exception e) {
      if (damage.tryHeal(e)) {
        return null;
      }
      throw e;
    }
    if (syncer != null) {
      syncer.onReopened();
    }
    setTime(reloaded.meta().replicatedTime());
    sessions = reloaded.sessions();
    requireNonNull(snapshotCreator).onRestored(reloaded.meta());
    return reloaded.meta();
  }

  private @Nullable SnapshotMeta restoreNewest(LongPredicate isRecentEnough) throws Exception {
    SnapshotRestorer.Restored restored = restorer == null ? null : restorer.restore(isRecentEnough);
    if (restored == null) {
      return null;
    }
    setTime(restored.meta().replicatedTime());
    sessions = restored.sessions();
    sessionCount.accept(sessions.size());
    if (stored != null) {
      try {
        if (syncer == null) {
          stored.markIncomplete();
          stored.onRestored(restored.meta(), sessions);
        } else {
          syncer.syncRestored();
          stored.storeRestored(restored.meta(), sessions);
        }
      } finally {
        UserCodeGuard.clearInterrupt("the state machine's store()");
      }
      requireNonNull(restorer).setMarker(false);
    }
    condition.setContentValid(true);
    damage.onRecreated();
    if (snapshotCreator != null) {
      snapshotCreator.onRestored(restored.meta());
    }
    return restored.meta();
  }

  /**
   * Records the result of an attempt to restore a snapshot. {@code isLost} means that the state
   * could not be rebuilt locally, so applying must wait for a snapshot from the leader.
   *
   * @return whether {@code isLost} differs from the previous attempt
   */
  boolean finishRestore(long applied, boolean isLost) {
    boolean changed = condition.onRestoreEnded(isLost);
    if (isLost
        && restorer != null
        && (damage.isDamaged() ? condition.hasReplacement() : restorer.hasSnapshotAfter(applied))) {
      condition.onRestoreNeeded(); // a leader's snapshot arrived during the attempt
    }
    refuseSnapshotsIfLost();
    return changed;
  }

  /** The index just before the first log entry at startup. */
  long initialCompactedIndex() {
    return initialCompactedIndex;
  }

  // ---- finding and healing damage

  /** Thread-safe. */
  public DatabaseDamage damage() {
    return damage;
  }

  /** Whether {@link #takeHealingDecision} has something to decide. Thread-safe. */
  boolean mayStartHealing() {
    return restorer != null && condition.mayStartHealing();
  }

  /**
   * Returns whether to give up the damaged state now. A usable one keeps serving until a snapshot
   * that can replace it is on disk.
   */
  boolean takeHealingDecision(LongPredicate logReaches) {
    condition.onReplacementTried();
    return damage.isUnusable()
        || (damage.isDamaged() && requireNonNull(restorer).hasSnapshot(logReaches));
  }

  /** Stops using the state until a snapshot has replaced it. Nothing changes on disk. */
  void invalidate(long applied, Runnable onUnblocked) {
    condition.onHealingStarted(applied);
    afterSnapshotWrite(onUnblocked);
  }

  /**
   * Prepares a scan, which begins when the apply stage next runs. Returns null if the state is not
   * a database that can be scanned now. Called by the scrubber.
   */
  @Nullable DatabaseScan requestScan(long bytesPerSecond) {
    damage.reconsiderHealing();
    DatabaseScan previous = scan;
    if (!condition.isContentValid()
        || damage.isDamaged()
        || (previous != null && !previous.hasEnded())) {
      return null;
    }
    DatabaseScan next = new DatabaseScan(environment, damage, bytesPerSecond);
    scan = next;
    return next;
  }

  /** Whether the state is in a database that can list its whole content. Thread-safe. */
  boolean isScannable() {
    return durable != null && applier.isComparable();
  }

  /** Thread-safe. */
  boolean isScanRequested() {
    DatabaseScan latest = scan;
    return latest != null && latest.isWaiting();
  }

  /** Called between batches. */
  void scanIfRequested() {
    DatabaseScan latest = scan;
    if (latest != null) {
      latest.begin(applier, requireNonNull(durable));
    }
  }

  // ---- taking snapshots

  /** Requests a snapshot. The caller must then wake the apply stage. Thread-safe. */
  void requestSnapshot(SnapshotPurpose purpose, Consumer<SnapshotOutcome> receiver) {
    if (snapshotCreator == null) {
      receiver.accept(
          new NotTaken(
              Reason.NOT_SUPPORTED, "the state machine or the storage does not support snapshots"));
      return;
    }
    snapshotCreator.request(purpose, receiver);
    if (stopped) {
      snapshotCreator.stop();
    }
    refuseSnapshotsIfLost();
  }

  private void refuseSnapshotsIfLost() {
    if (condition.isLost() && snapshotCreator != null) {
      snapshotCreator.completeRequests(
          new NotTaken(
              Reason.STATE_LOST,
              "this node has no intact state and is waiting for a snapshot from the leader: "
                  + "use another member"));
    }
  }

  /** Sets the source that tells, on any thread, whether the log waits for disk space. */
  public void watchLogSpace(BooleanSupplier isFull) {
    if (snapshotCreator != null) {
      snapshotCreator.watchLogSpace(isFull);
    }
  }

  /** Whether a snapshot request can be handled now. Thread-safe. */
  boolean isSnapshotRequested() {
    return snapshotCreator != null && snapshotCreator.isRequested();
  }

  /** Takes a snapshot if one is due or requested. Called between batches. */
  void snapshotIfDue(LongPredicate logReaches) {
    if (snapshotCreator != null) {
      snapshotCreator.takeIfDue(sessions, logReaches);
    }
  }

  /** Thread-safe. */
  boolean isSyncDue() {
    return syncer != null && syncer.isDue();
  }

  /** Starts a periodic sync of the database if one is due. Called between batches. */
  void syncIfDue() {
    if (syncer != null) {
      syncer.syncIfDue();
    }
  }

  /** The bytes of entries between the snapshot at this index and the one that compacts the log. */
  public long logBytesAfter(long index) {
    return snapshotCreator == null ? 0 : snapshotCreator.logBytesAfter(index);
  }

  /** Fails pending and future snapshot requests. Thread-safe. */
  void stop() {
    stopped = true;
    stateHasher.stop();
    if (syncer != null) {
      syncer.stop();
    }
    if (snapshotCreator != null) {
      snapshotCreator.stop();
    }
  }

  /** Whether no view of the state is open, and no sync is pending. Thread-safe. */
  boolean isIdle() {
    DatabaseScan latest = scan;
    return (snapshotCreator == null || snapshotCreator.isIdle())
        && (syncer == null || syncer.isIdle())
        && stateHasher.isIdle()
        && (latest == null || !latest.hasOpenView());
  }

  /** Abandons any snapshot write, sync, state hash or scan, and runs the action once all end. */
  public void afterSnapshotWrite(Runnable then) {
    DatabaseScan latest = scan;
    Runnable afterSync = latest == null ? then : () -> latest.abandon(then);
    Runnable action = syncer == null ? afterSync : () -> syncer.abandon(afterSync);
    if (snapshotCreator == null) {
      stateHasher.abandon(action);
    } else {
      snapshotCreator.abandonWrite(() -> stateHasher.abandon(action));
    }
  }
}
