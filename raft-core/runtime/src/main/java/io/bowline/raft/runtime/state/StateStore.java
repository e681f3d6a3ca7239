package io.bowline.raft.runtime.state;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotOutcome.NotTaken;
import io.bowline.raft.model.SnapshotOutcome.Reason;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.session.SessionTable;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Keeps a replica's state across restarts, and recovers it after a failure. There are three kinds:
///
/// - [#LOG_ONLY] replays the whole log, and never compacts it. The default methods are its
///   behaviour.
/// - `SnapshotStore` saves a state in memory as snapshots.
/// - `DatabaseStore` serves a state machine that persists its own state. It wraps one of the other
///   two, because such a state machine need not support snapshots.
public interface StateStore {
  StateStore LOG_ONLY = new StateStore() {};

  /// How often a database was lost or healed since the start, and when last, on the node's clock.
  record Losses(int count, long lastNanos) {
    public static final Losses NONE = new Losses(0, 0);
  }

  // ---- called before the apply stage runs

  /// Describes the last entry that the state machine itself had persisted at startup, if any.
  default @Nullable SnapshotMeta persistedPrefix() {
    return null;
  }

  default SessionTable initialSessions(GroupSettings settings) {
    return new SessionTable(settings);
  }

  /// Schedules a restore, unless applying can continue after the [#persistedPrefix].
  default void start(Membership bootstrap, @Nullable SnapshotMeta persistedPrefix) {}

  // ---- called by the apply stage

  /// Gives the records that the state machine must store with a batch; null if it stores none.
  default @Nullable Function<EntryBatch, List<StateRecord>> records() {
    return null;
  }

  default void onApplied(EntryBatch batch, boolean hasCommands, boolean raisesLevel) {}

  /// Handles the entries from `first` to `last`, whose batch threw at this index. Returns false if
  /// the storage was not the cause.
  default boolean onBatchFailed(long first, long last, long index, Throwable thrown) {
    return false;
  }

  /// Starts the snapshots, syncs and scans that are due. The state is valid.
  default void betweenBatches(ApplyStage stage, SessionTable sessions) {}

  default void afterIteration() {}

  /// Checks whether a pause can end. Called if [#isPollDue], even while nothing else runs.
  default void poll() {}

  /// Acts on a failure that any thread has recorded. Returns whether the iteration must end.
  default boolean startRecovery(ApplyStage stage) {
    return false;
  }

  /// Makes one attempt, on the `RESTORE` executor, while no view is open.
  default RestoreResult restore(ApplyStage stage) {
    throw new IllegalStateException("a restore was started without snapshots");
  }

  /// Called after a restore has left the replica [lost][ReplicaCondition#isLost].
  default void onLost(long applied) {}

  /// Fails any snapshot write, and runs the action once it has ended. Also called after a stop.
  default void abandonSnapshot(Runnable then) {
    then.run();
  }

  /// Like [#abandonSnapshot], for the database's own work.
  default void abandonSyncAndScan(Runnable then) {
    then.run();
  }

  // ---- thread-safe

  default boolean canRestore() {
    return false;
  }

  /// Whether [#betweenBatches] or [#startRecovery] has something to do.
  default boolean hasWork() {
    return false;
  }

  default boolean isPollDue() {
    return false;
  }

  default boolean pausesApplying() {
    return false;
  }

  default boolean pausesRestoring() {
    return false;
  }

  /// Whether no view of the state is open, and no sync is pending.
  default boolean isIdle() {
    return true;
  }

  /// Handles an exception from a call that only reads. Runs on the thread that read. Returns
  /// whether it was a storage error; a query is then refused as `Unconfirmed`, so that its client
  /// asks another member.
  default boolean onReadFailed(Throwable thrown) {
    return false;
  }

  default boolean isDamaged() {
    return false;
  }

  default Losses losses() {
    return Losses.NONE;
  }

  /// Whether a failed database is being replaced or reopened.
  default boolean isRecovering() {
    return false;
  }

  /// The lowest index of a snapshot that may replace the state.
  default long minSnapshotIndex() {
    return 0;
  }

  /// Notes a verified snapshot from the leader. Returns whether it may replace a damaged state.
  default boolean offerReplacement() {
    return false;
  }

  /// Requests a snapshot. The caller must then wake the apply stage.
  default void requestSnapshot(SnapshotPurpose purpose, Consumer<SnapshotOutcome> receiver) {
    receiver.accept(
        new NotTaken(
            Reason.NOT_SUPPORTED, "the state machine or the storage does not support snapshots"));
  }

  /// The bytes of entries between the snapshot at this index and the one that compacts the log.
  default long logBytesAfter(long index) {
    return 0;
  }

  /// Notes that this replica replaces a voter whose data was lost.
  default void onReplacingLostVoter() {}

  /// Reports what a hash has found in the tables. Called on the hashing thread.
  default void onHashed() {}

  /// Cancels the timers, and fails pending and future snapshot requests.
  default void stop() {}
}
