package io.bowline.raft.runtime.apply;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.database.DatabaseScan;
import io.bowline.raft.runtime.database.DatabaseStore;
import io.bowline.raft.runtime.exec.Actor;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.HaltHandler;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.log.CommittedEntryReader;
import io.bowline.raft.runtime.log.TailCache;
import io.bowline.raft.runtime.observe.HealthState;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.request.AdmissionControl;
import io.bowline.raft.runtime.request.ApplyDelayEstimator;
import io.bowline.raft.runtime.request.CompletionBatch;
import io.bowline.raft.runtime.request.PendingProposals;
import io.bowline.raft.runtime.request.Proposal;
import io.bowline.raft.runtime.request.ViewReads;
import io.bowline.raft.runtime.request.WaitingReads;
import io.bowline.raft.runtime.request.WatchRegistry;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.runtime.state.ApplyStage;
import io.bowline.raft.runtime.state.CompatibilityLevels;
import io.bowline.raft.runtime.state.ReplicaCondition;
import io.bowline.raft.runtime.state.RestoreResult;
import io.bowline.raft.runtime.state.SnapshotPurpose;
import io.bowline.raft.runtime.state.StateContext;
import io.bowline.raft.runtime.state.StateStore;
import io.bowline.raft.runtime.state.UnstoredEntries;
import io.bowline.raft.storage.RaftStorage;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The apply stage. It passes committed entries to the state machine in batches, and answers each
/// read once its index is applied. On a leader, the entries may still be
/// [unstored][UnstoredEntries].
///
/// The Raft stage only advances a target index. This stage fetches the entries itself, so a slow
/// state machine retains no more than its current batch. The [StateStore] decides how the state is
/// saved, and what happens when its storage fails.
///
/// Owned by the apply stage, except where noted.
public final class ApplyPipeline extends Actor implements ApplyStage {
  private static final long READ_RETRY_NANOS = 200_000_000L;

  private final ReplicatedState state;
  private final StateStore store;
  private final ReplicaCondition condition;
  private final CompatibilityLevels levels;
  private final TailCache tail;
  private final CommittedEntryReader committed;
  private final PendingProposals pending;
  private final long maxApplyBytes;
  private final NodeMetrics metrics;
  private final GuardedEnvironment environment;
  private final ApplyDelayEstimator delayEstimator;
  private final ApplyMonitor monitor;
  private final Executor callbacks;
  private final Runnable onApplied;

  /// Called with true when the state machine cannot be rebuilt without a leader's snapshot, and
  /// with false once it has been (durability.md rule P6).
  private final Consumer<Boolean> onStateLost;

  private final BooleanSupplier isVoter;
  private final HaltHandler node; // stops this stage first
  private final WaitingReads reads;
  private final UnappliedTracker unapplied;
  private final UnstoredEntries unstored;
  private final boolean acceptsUnstored;
  private final ViewReads views;
  private final WatchRegistry watches;

  /// The index just before the first log entry at startup.
  private final long initialCompactedIndex;

  private @Nullable Consumer<EntryId> batchListener;
  private volatile long target; // written by the Raft stage
  private boolean wakeupPostponed; // owned by the Raft stage
  private boolean isBatching; // owned by the Raft stage
  private volatile long lastApplied;
  private volatile boolean stopped; // set by whichever thread stops or halts the node

  /// Set while applying pauses, because a log file could not be opened for lack of descriptors.
  /// Cleared by the timer's thread.
  private volatile boolean awaitsReadRetry;

  /// Collects request outcomes for delivery. Confined to the apply stage.
  private final CompletionBatch outcomes;

  public ApplyPipeline(
      StateContext context,
      ReplicatedState state,
      TailCache tail,
      PendingProposals pending,
      AdmissionControl admission,
      ApplyMonitor monitor,
      Runnable onApplied,
      Consumer<Boolean> onStateLost,
      BooleanSupplier isVoter)
      throws StorageException {
    super(task -> executorFor(context).execute(task));
    RaftStorage storage = context.storage();
    this.state = state;
    this.store = state.store();
    this.condition = context.condition();
    this.levels = context.levels();
    this.tail = tail;
    this.committed = new CommittedEntryReader(tail, storage);
    this.initialCompactedIndex = storage.log().before().index();
    this.pending = pending;
    this.maxApplyBytes = context.config().maxApplyBytes();
    this.metrics = context.metrics();
    this.environment = context.environment();
    this.delayEstimator = admission.delayEstimator();
    this.monitor = monitor;
    this.outcomes = new CompletionBatch(admission);
    this.views =
        new ViewReads(environment, admission, () -> read(new WaitingReads.Ready(List.of(), 0)));
    this.watches = new WatchRegistry(environment, metrics, admission.hostWatches);
    this.reads = new WaitingReads(environment, delayEstimator, outcomes, views);
    this.callbacks = environment.executor(Stage.CALLBACK);
    this.onApplied = onApplied;
    this.onStateLost = onStateLost;
    this.isVoter = isVoter;
    this.node = context.halt();
    this.unapplied = new UnappliedTracker(storage, environment.log(ApplyPipeline.class));
    this.unstored = context.unstored();
    this.acceptsUnstored = unstored.attach(context.applier());
  }

  /// A restore is slow, so the stage moves to another executor for it.
  private static Executor executorFor(StateContext context) {
    return context
        .environment()
        .executor(context.condition().mustRestore() ? Stage.RESTORE : Stage.APPLY);
  }

  /// Starts the stage, restoring the newest snapshot if needed. Must be called first, and only
  /// once.
  public void start(Membership bootstrapMembership) {
    unapplied.start();
    state.initialize(bootstrapMembership);
    if (!checkLevelsOrHalt(new MembershipAt(EntryId.ZERO, bootstrapMembership))) {
      return;
    }
    levels.update(state.settings());
    SnapshotMeta persisted = store.persistedPrefix();
    if (persisted != null) {
      onRestored(persisted);
    }
    wakeIfNeeded();
  }

  /// Sets a listener that receives each batch's last entry on this stage, before the batch's
  /// outcomes are delivered. Call it before [#start].
  public void setBatchListener(Consumer<EntryId> listener) {
    batchListener = listener;
  }

  private void wakeIfNeeded() {
    if (hasWork()) {
      wake();
    }
  }

  /// Signals that a leader's snapshot has been received and verified. Thread-safe.
  public void onSnapshotReceived() {
    boolean isReplacement = store.offerReplacement();
    if (condition.onSnapshotAvailable() || isReplacement) {
      wake();
    }
  }

  /// Requests a snapshot even if none is due, and passes the outcome to the receiver. Thread-safe.
  public void requestSnapshot(SnapshotPurpose purpose, Consumer<SnapshotOutcome> receiver) {
    store.requestSnapshot(purpose, receiver);
    wakeIfNeeded();
  }

  /// Whether [#scanDatabase] is supported. Thread-safe.
  public boolean isScannable() {
    return store instanceof DatabaseStore database && database.isScannable();
  }

  /// Starts a scan of the database, or returns null if it must be skipped. For the scrubber.
  public @Nullable DatabaseScan scanDatabase(long bytesPerSecond) {
    DatabaseScan scan =
        store instanceof DatabaseStore database ? database.requestScan(bytesPerSecond) : null;
    wakeIfNeeded();
    return scan;
  }

  /// Counts the database of this node's lost replica as lost too. Thread-safe.
  public void onReplacingLostVoter() {
    store.onReplacingLostVoter();
  }

  /// Whether the state is invalid, or older than it has been before. Thread-safe.
  public boolean isRecovering() {
    return store.isRecovering() || lastApplied < condition.replayIndex();
  }

  /// Whether the state machine may apply entries that the log has not stored. Thread-safe.
  public boolean acceptsUnstored() {
    return acceptsUnstored;
  }

  /// See [UnstoredEntries#setStoredIndex]. Call it before raising the target index.
  public void setStoredIndex(long index) {
    if (unstored.setStoredIndex(index) && unstored.hasWork()) {
      wake();
    }
  }

  /// Allows entries to be applied up to this index, which is committed. The node's event loop calls
  /// this in every iteration. The apply stage is woken only if the index has risen, because waking
  /// it every time would mask missed-wakeup bugs in simulation tests.
  ///
  /// @param diskFirst whether this node is a follower that has just started a log write. The leader
  ///   waits for that write but not for the follower's state machine, so applying is postponed by
  ///   one iteration, usually until the write completes.
  public void applyTo(long index, boolean diskFirst) {
    boolean advanced = raiseTarget(index) || isBatching;
    isBatching = false;
    if (wakeupPostponed) {
      wakeupPostponed = false;
      wake();
    } else if (advanced && diskFirst) {
      wakeupPostponed = true;
    } else if (advanced) {
      wake();
    }
  }

  /// Like [#applyTo], but leaves the wakeup to a later call of that method. The stage still applies
  /// the entries first if something else wakes it, such as a request for a snapshot.
  public void applyLater(long index) {
    isBatching |= raiseTarget(index);
    if (wakeupPostponed) {
      applyTo(index, false);
    }
  }

  private boolean raiseTarget(long index) {
    if (index <= target) {
      return false;
    }
    target = index;
    delayEstimator.setTargetIndex(index);
    return true;
  }

  /// Whether [#applyLater] has left a wakeup outstanding. Called by the Raft stage.
  public boolean isBatching() {
    return isBatching;
  }

  /// Estimates how much longer the next batch takes because of its entries. Thread-safe.
  public double estimateBacklogNanos() {
    return delayEstimator.nanosPerEntry() * (target - lastApplied);
  }

  /// Queues reads to be answered once their index is applied (thesis §6.4). Called by the Raft
  /// stage.
  public void read(WaitingReads.Ready ready) {
    reads.add(ready);
    wake();
  }

  @Override
  public long lastApplied() {
    return lastApplied;
  }

  /// The index up to which every entry of the local log has been applied. This is less than
  /// [#lastApplied] while the log that a restored snapshot replaces still holds uncommitted
  /// entries. Thread-safe.
  public long lastAppliedInLog() {
    return Math.min(lastApplied, target);
  }

  /// Stops applying entries and answering reads.
  public void stop() {
    stopped = true;
    state.stop();
    watches.close();
  }

  /// The topics that watchers wait on. Thread-safe.
  public WatchRegistry watches() {
    return watches;
  }

  /// The reads that run on point-in-time views. Thread-safe.
  public ViewReads views() {
    return views;
  }

  /// Runs an action after recording, if that can be proven, that the uncommitted entries up to
  /// `lastIndex` were never applied here. Called by the Raft stage, after [#stop].
  public void recordUnapplied(long lastIndex, Runnable then) {
    long first = Math.max(target, lastApplied) + 1;
    if (first > lastIndex) {
      then.run();
      return;
    }
    environment
        .executor(Stage.LOG)
        .execute(() -> {
          try {
            unapplied.recordUncommitted(first, lastIndex);
          } finally {
            then.run();
          }
        });
  }

  /// Records whether this stage has work and advances. Called by the Raft stage.
  public void reportProgress(HealthState health, long nowNanos) {
    boolean isHealingPaused = store.isDamaged() && store.pausesRestoring();
    if (isRestoreBlocked() && !isHealingPaused) {
      // The stage looks idle and its iterations do nothing, but it waits for user code.
      health.recordApplyProgress(true, -1, nowNanos);
    } else {
      health.recordApplyProgress(isBatching ? isAwake() : !isIdle(), iterations(), nowNanos);
    }
  }

  /// Whether no snapshot is being written.
  public boolean isSnapshotWriterIdle() {
    return state.isIdle();
  }

  /// Whether a restore waits until the view of a snapshot or of a read is closed, or for space.
  private boolean isRestoreBlocked() {
    return views.isDraining()
        || (condition.mustRestore() && (!state.isIdle() || store.pausesRestoring()));
  }

  @Override
  public boolean hasWork() {
    if (store.isPollDue()) {
      return !stopped;
    }
    return !stopped
        && !awaitsReadRetry
        && !condition.isLost()
        && !isRestoreBlocked()
        && (condition.mustRestore()
            || mayApplyUpTo(target)
            || (unstored.hasWork() && !store.pausesApplying())
            || reads.hasWork()
            || store.hasWork());
  }

  private boolean mayApplyUpTo(long index) {
    return lastApplied < Math.min(index, unstored.applicableIndex()) && !store.pausesApplying();
  }

  @Override
  public void runIteration() {
    if (!stopped && store.isPollDue()) {
      store.poll();
      return;
    }
    if (stopped || awaitsReadRetry || isRestoreBlocked()) {
      return;
    }
    UserCodeGuard.clearInterrupt("a task that shares the apply stage's thread");
    if (store.startRecovery(this)) {
      return; // the restore runs on its own executor
    }
    boolean restores = condition.mustRestore();
    if (restores && views.openViews() > 0) {
      views.cancelAll(new Refusal.Unconfirmed("the node is restoring a snapshot"), this::wake);
      return;
    }
    BlockedCallDetector.Call call =
        restores
            ? environment.guard().watchSnapshotCall("the state machine's restore")
            : environment.guard().watch("the state machine");
    try {
      if (restores) {
        restore();
      } else {
        applyAndServeReads();
      }
      if (!stopped) {
        store.afterIteration();
      }
    } finally {
      call.end();
      outcomes.deliver(callbacks);
      watches.flush();
    }
  }

  private void restore() {
    switch (store.restore(this)) {
      case RestoreResult.Restored _ -> onRestoreEnded(false);
      case RestoreResult.NeedsPeer _ -> onRestoreEnded(true);
      // The restore stays due, and the store pauses it for a while.
      case RestoreResult.Retry _, RestoreResult.Reopen _ -> {}
      case RestoreResult.Halt halt -> {
        if (!stopped) {
          node.halt(halt.reason(), halt.cause());
        }
        onRestoreEnded(false);
      }
    }
  }

  private void onRestoreEnded(boolean isLost) {
    boolean isNews = condition.onRestoreEnded(isLost);
    if (isLost) {
      store.onLost(lastApplied);
    }
    if (isNews) {
      onStateLost.accept(isLost);
    }
  }

  @Override
  public boolean requestRestore() {
    if (store.canRestore()) {
      condition.onRestoreNeeded();
      state.abandonBackgroundWork(this::wake);
    }
    return condition.mustRestore();
  }

  @Override
  public void reportStateLost() {
    onStateLost.accept(true);
  }

  @Override
  public void load(SnapshotMeta meta, SessionTable sessions) {
    state.load(meta, sessions);
  }

  @Override
  public RestoreResult resumeFrom(@Nullable SnapshotMeta position) throws StorageException {
    if (position != null) {
      onRestored(position);
    }
    long needed = Math.max(target, initialCompactedIndex);
    return condition.needsSnapshot(lastApplied)
            || (lastApplied < needed && isMissingFromLog(lastApplied + 1))
        ? new RestoreResult.NeedsPeer()
        : new RestoreResult.Restored();
  }

  @Override
  public boolean isStopped() {
    return stopped;
  }

  @Override
  public boolean logReaches(long index) {
    try {
      return index >= Math.max(initialCompactedIndex, store.minSnapshotIndex())
          && (index >= Math.max(target, lastApplied) || !isMissingFromLog(index + 1));
    } catch (StorageException _) {
      return false; // the scrubber repairs the log
    }
  }

  private boolean isMissingFromLog(long index) throws StorageException {
    try {
      return committed.next(index, index, 1) == null;
    } catch (StorageException e) {
      if (e.retryable()) {
        return false; // the log has the entry, but cannot open its file just now
      }
      throw e;
    }
  }

  private void retryReadLater(StorageException cause) {
    environment.guard().failures().record(Work.LOG_READ, cause);
    awaitsReadRetry = true;
    Runnable _ =
        environment.schedule(
            environment.nanoTime() + READ_RETRY_NANOS,
            () -> {
              awaitsReadRetry = false;
              wake();
            });
  }

  private void onRestored(SnapshotMeta meta) {
    state.replyHashes().onRestored();
    levels.update(state.settings());
    pending.onSnapshotRestored(meta.last(), outcomes);
    lastApplied = meta.last().index();
    delayEstimator.onRestored(lastApplied);
    tail.setAppliedIndex(lastApplied);
    reads.onRestored();
    watches.notifyEveryone(); // the snapshot skips the commands that would have signalled
    publishMetrics();
    onApplied.run();
  }

  private void applyAndServeReads() {
    reads.drainIncoming();
    if (!condition.isContentValid()) {
      // A commit or a read wakes this stage even while it waits for the leader's snapshot. The
      // state is invalid until then, even if the log holds every entry.
      return;
    }
    long goal = target;
    if (!followLog()) {
      return;
    }
    if (mayApplyUpTo(goal)) {
      EntryBatch batch = fetch(lastApplied + 1, Math.min(goal, unstored.applicableIndex()));
      if (batch == null || !apply(state.stateHasher().cutAtCapture(batch))) {
        return; // never query a state machine that has failed
      }
    }
    reads.answer(lastApplied < condition.replayIndex() ? -1 : lastApplied);
    store.betweenBatches(this, state.sessions());
  }

  /// Lets the database write the held batches that are stored. Returns false if that has failed.
  private boolean followLog() {
    try {
      if (!store.pausesApplying() && unstored.followLog()) {
        store.afterIteration(); // the writes may have filled the backlog of a full database
      }
      return true;
    } catch (Exception | Error e) {
      if (!store.onBatchFailed(lastApplied, lastApplied, lastApplied, e)) {
        node.halt("the state machine's holdWritesAfter threw " + e, e);
      }
      return false;
    }
  }

  /// Called after this stage has retired, like the next two methods.
  public boolean holdsWrites() {
    return unstored.holdsWrites();
  }

  /// Lets the database write the held batches that the log has stored, and discards the others.
  public void releaseHeldWrites(boolean hasStoredAll) {
    try {
      if (!store.pausesApplying() && !store.isRecovering()) {
        unstored.followClosedLog(hasStoredAll);
      }
    } catch (Exception e) {
      environment.guard().reportFailure("the next start replays writes that have failed", e);
    } finally {
      discardHeldWrites();
    }
  }

  public void discardHeldWrites() {
    environment.guard().call("the state machine's discardHeldWrites", unstored::discard);
  }

  private @Nullable EntryBatch fetch(long first, long last) {
    long batchEnd =
        Math.min(last, first + Math.min(delayEstimator.maxBatchEntries(), last - first + 1) - 1);
    try {
      EntryBatch next = committed.next(first, batchEnd, maxApplyBytes);
      if (next == null && !requestRestore()) {
        throw new StorageException("the entry is in neither the log nor a snapshot");
      }
      EntryBatch applicable = next == null ? null : prefixWithoutOldCommands(next);
      return applicable == null ? null : supportedPrefix(applicable);
    } catch (StorageException e) {
      if (e.retryable()) {
        retryReadLater(e);
        return null;
      }
      node.halt(
          "the committed entry at index "
              + first
              + " cannot be read: "
              + e.getMessage()
              + "; see docs/operations/damaged-log.md",
          e);
      return null;
    }
  }

  /// Returns the entries before the first command of a level that the state machine has dropped, or
  /// null if the batch starts with such a command (protocol.md rule 44).
  private @Nullable EntryBatch prefixWithoutOldCommands(EntryBatch batch) {
    if (!levels.isTooOld(state.settings())) {
      return batch;
    }
    for (EntryBatch.Cursor entry = batch.cursor(); entry.next(); ) {
      if (entry.type() == EntryType.MEMBERSHIP) { // it may raise the level
        return batch.range(batch.firstIndex(), entry.index());
      } else if (entry.type() == EntryType.COMMAND || entry.type() == EntryType.SESSION_COMMAND) {
        if (entry.index() > batch.firstIndex()) {
          return batch.range(batch.firstIndex(), entry.index() - 1);
        }
        awaitSnapshotOrHalt(entry.index());
        return null;
      }
    }
    return batch;
  }

  /// A voter halts, because voters that all waited for a snapshot would never elect a leader.
  private void awaitSnapshotOrHalt(long index) {
    String reason = levels.describeTooOld(state.settings(), "the command at index " + index);
    if (isVoter.getAsBoolean() || !requestRestore()) {
      node.halt(reason + levels.remedyForTooOld(), null);
    } else if (condition.onCommandTooOld(index)) {
      environment
          .log(ApplyPipeline.class)
          .warn(null, reason + ": this learner needs a snapshot from after the level was raised");
    }
  }

  /// Returns the leading entries of the batch that this node's software can apply. It stops before
  /// any entry that upgrades the group to an unsupported feature or application level (version). If
  /// that is the first entry, halts the node and returns null.
  private @Nullable EntryBatch supportedPrefix(EntryBatch batch) {
    for (MembershipAt entry : batch.memberships()) {
      long index = entry.id().index();
      if (index > batch.firstIndex() && levels.describeUnsupported(entry) != null) {
        return batch.range(batch.firstIndex(), index - 1);
      } else if (!checkLevelsOrHalt(entry)) {
        return null;
      }
    }
    return batch;
  }

  private boolean checkLevelsOrHalt(MembershipAt committed) {
    String unsupported = levels.describeUnsupported(committed);
    if (unsupported != null) {
      node.halt(unsupported, null);
    }
    return unsupported == null;
  }

  private boolean deleteMarkerOrHalt(EntryBatch batch) {
    try {
      unapplied.beforeApply(batch.last());
      environment.guard().failures().clear(Work.LOG_READ);
      return true;
    } catch (StorageException e) {
      if (e.retryable()) {
        retryReadLater(e);
      } else {
        node.halt(e.getMessage() + "; see docs/operations/health.md#failed-write", e);
      }
      return false;
    }
  }

  private boolean apply(EntryBatch batch) {
    if (!deleteMarkerOrHalt(batch)) {
      return false;
    }
    @Nullable Proposal @Nullable [] proposals = pending.claim(batch, outcomes);
    // The state machine may end a batch early. The rest follows at once, unless it must wait for
    // the log. Its proposals are then claimed again.
    EntryBatch rest = batch;
    while (applyPrefix(rest, proposals) && followLog()) {
      if (!mayApplyUpTo(batch.lastIndex()) || batch.lastIndex() > unstored.applicableIndex()) {
        return true;
      }
      rest = batch.range(lastApplied + 1, batch.lastIndex());
      if (proposals != null) {
        proposals =
            Arrays.copyOfRange(proposals, proposals.length - rest.count(), proposals.length);
      }
    }
    return false;
  }

  private boolean applyPrefix(EntryBatch offered, @Nullable Proposal @Nullable [] proposals) {
    ApplyCursor cursor = state.cursor(offered, proposals, outcomes);
    cursor.sendSignalsTo(watches);
    long began = environment.nanoTime();
    delayEstimator.onCallStarted(began);
    monitor.onBatchStarted(began);
    try {
      state.apply(cursor);
    } catch (Exception | Error e) {
      completeAsUnknown(proposals);
      if (!store.onBatchFailed(offered.firstIndex(), offered.lastIndex(), cursor.failedAt(), e)) {
        haltAtFailedCommand(cursor, e);
      }
      return false;
    }
    EntryBatch batch = cursor.batch();
    monitor.onBatchApplied(batch, cursor, proposals, environment.nanoTime());
    boolean raisesLevel = state.settings().applicationLevel() > levels.application();
    levels.update(state.settings());
    cursor.completeProposals();
    pending.onApplied(batch.last(), outcomes);
    lastApplied = batch.lastIndex();
    delayEstimator.onApplied(batch.count(), lastApplied, environment.nanoTime());
    tail.setAppliedIndex(lastApplied);
    state.onApplied(batch, cursor.hasCommands(), raisesLevel);
    cursor.publishMetrics(metrics);
    publishMetrics();
    if (batchListener != null) {
      batchListener.accept(batch.last());
    }
    onApplied.run();
    return true;
  }

  /// Skipping an entry could make the replicas diverge permanently.
  private void haltAtFailedCommand(ApplyCursor cursor, Throwable thrown) {
    stop();
    EntryId command = cursor.unansweredCommand();
    // A command that is replayed after a healing was applied before, and may be acknowledged.
    if (command != null && command.index() > condition.replayIndex()) {
      unapplied.recordFailed(command); // before the halt closes the storage
    }
    node.halt(ApplyFailureMessages.reason(cursor, thrown), thrown);
  }

  private void publishMetrics() {
    state.publishMetrics(metrics);
    metrics.setCacheBytes(tail.bytes());
    // Publish the applied index last, so that anyone who sees it also sees the other metrics up to
    // date.
    metrics.setApplyIndex(lastApplied);
  }

  private void completeAsUnknown(@Nullable Proposal @Nullable [] proposals) {
    if (proposals != null) {
      for (Proposal proposal : proposals) {
        if (proposal != null) {
          outcomes.unknown(
              proposal,
              "the state machine threw while applying the batch that contains this command");
        }
      }
    }
  }

  /// A node that was stuck in a query or a snapshot is healthy again, with no entry applied.
  @Override
  protected void afterIteration() {
    onApplied.run();
  }

  @Override
  public void onFailure(Throwable cause) {
    stop(); // even if describing the cause fails
    node.halt(ApplyFailureMessages.reason(lastApplied, cause), cause);
  }
}
