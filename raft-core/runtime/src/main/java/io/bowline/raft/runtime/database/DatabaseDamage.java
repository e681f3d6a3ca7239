package io.bowline.raft.runtime.database;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.model.Membership;
import io.bowline.raft.runtime.database.DatabaseCondition.Event;
import io.bowline.raft.runtime.database.DatabaseCondition.State;
import io.bowline.raft.runtime.database.DatabaseContext.DamageListener;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.snapshot.SnapshotPolicy;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Classifies the storage errors of a durable state machine, and records the damage that they
/// reveal in the [DatabaseCondition] (durability.md rule P8). A storage error is a
/// [StorageException] anywhere in the cause chain. It is a fault of this replica, never of the
/// command or the query.
///
/// - After a failed read, the database is *damaged*. The replica keeps applying, avoids leading,
///   and asks for a snapshot if it may heal.
/// - After corruption or a bad sector has failed a batch or a sync, the database is also
///   *unusable*. The replica stops applying until it has healed, and halts if it may not.
///
/// A restore ends both states, and a successful retry makes an unusable database merely damaged.
/// Neither is stored, because a restarted node finds the same errors again. Thread-safe.
final class DatabaseDamage {
  static final String RUNBOOK = "docs/operations/damaged-database.md";

  private final boolean rebuildsFromPeers;
  private final Supplier<Membership> membership;
  private final UserCodeGuard guard;
  private final Predicate<StorageException> needsReopening;
  private final DamageListener listener;
  private final DatabaseCondition condition;

  /// Whether the device has failed a read of the current database. Set by any thread.
  private volatile boolean hasBadSector;

  /// Whether a checksum of the current database has failed. Set by any thread.
  private volatile boolean isCorrupt;

  DatabaseDamage(
      GuardedEnvironment environment,
      boolean rebuildsFromPeers,
      Supplier<Membership> membership,
      Predicate<StorageException> needsReopening,
      DamageListener listener) {
    this.rebuildsFromPeers = rebuildsFromPeers;
    this.membership = membership;
    this.guard = environment.guard();
    this.needsReopening = needsReopening;
    this.listener = listener;
    this.condition = new DatabaseCondition(environment::reportBug);
  }

  /// Returns the storage error behind an exception of the state machine, or null.
  static @Nullable StorageException storageError(Throwable thrown) {
    return CauseChain.find(thrown, StorageException.class);
  }

  /// Like [#storageError], but only for a shortage of space or file descriptors.
  static @Nullable StorageException shortage(Throwable thrown) {
    StorageException error = storageError(thrown);
    return error != null && error.retryable() ? error : null;
  }

  /// Returns the shortage that failed a sync without losing writes, or null. Only
  /// [StorageException#full] has no cause. An I/O error could be a failed fsync.
  static @Nullable StorageException syncShortage(Throwable thrown) {
    StorageException error = shortage(thrown);
    return error != null && error.getCause() == null ? error : null;
  }

  /// Returns the end of a halt reason if the exception is a storage error, and otherwise "".
  static String remedy(Throwable thrown) {
    StorageException error = storageError(thrown);
    if (error == null) {
      return "";
    }
    return isDataLoss(error)
        ? ". This replica's database is " + describe(error) + "; see " + RUNBOOK
        : ". Check the database's disk and restart; see docs/operations/health.md#failed-write";
  }

  /// Whether stored bytes are corrupt or unreadable, which a new database would repair.
  static boolean isDataLoss(Throwable thrown) {
    StorageException error = storageError(thrown);
    return error != null && (error.isUnreadable() || CorruptFileException.caused(error));
  }

  /// Names the damage that a storage error reveals.
  static String describe(Throwable error) {
    return CorruptFileException.caused(error) ? "corrupt" : "unreadable";
  }

  /// Handles an exception from a call that only reads the state. A shortage of space or descriptors
  /// passes, so it is no damage.
  ///
  /// @return whether it was a storage error
  boolean onReadFailed(Throwable thrown) {
    StorageException error = storageError(thrown);
    if (error != null && !error.retryable()) {
      update(readFailure());
      report(error);
    }
    return error != null;
  }

  /// Handles an exception from a call that may have changed the state. Errors other than lost data
  /// would recur in a new database on the same disk.
  ///
  /// @return whether the replica will heal; if not, the caller must halt the node
  boolean tryHeal(Throwable thrown) {
    return mayHeal() && markUnusable(thrown);
  }

  /// Like [#tryHeal], for the records that a node loads before it knows its voters. The node then
  /// proceeds as if its database had been lost.
  boolean tryHealAtStartup(Throwable thrown) {
    return rebuildsFromPeers && markUnusable(thrown);
  }

  /// Marks the database as unusable if the exception reports lost data, and returns whether.
  boolean markUnusable(Throwable thrown) {
    boolean isLost = isDataLoss(thrown);
    if (isLost) {
      synchronized (this) {
        condition.on(Event.CORRUPTED); // the apply stage reports the state as lost instead
      }
      report(thrown);
    }
    return isLost;
  }

  /// Asks the apply stage to reopen the database if that cures the error, and returns whether.
  boolean tryReopen(Throwable thrown) {
    StorageException error = storageError(thrown);
    boolean reopens = error != null && needsReopening.test(error);
    if (reopens) {
      condition.onReopeningNeeded();
      guard.reportFailure("the database has failed, and will be reopened", thrown);
    }
    return reopens;
  }

  /// Starts or stops asking for a snapshot, because the number of voters may have changed.
  synchronized void reconsiderHealing() {
    if (isDamaged() && !isUnusable()) {
      update(readFailure());
    }
  }

  /// Whether the data may be intact, because the device has failed reads but no checksum has
  /// failed.
  boolean mayBeIntact() {
    return hasBadSector && !isCorrupt;
  }

  void onRetried() {
    update(Event.RETRIED);
  }

  /// Records that a snapshot has replaced the damaged database.
  void onRecreated() {
    isCorrupt = false;
    hasBadSector = false;
    update(Event.REPLACED);
    // These read the old database, and no later attempt may come to clear them.
    List.of(Work.DATABASE_READ, Work.SNAPSHOT, Work.BACKUP, Work.COMPARISON)
        .forEach(guard.failures()::clear);
  }

  private boolean mayHeal() {
    return rebuildsFromPeers && SnapshotPolicy.hasEnoughVoters(membership.get());
  }

  private Event readFailure() {
    return mayHeal() ? Event.READ_FAILED_MAY_HEAL : Event.READ_FAILED;
  }

  private synchronized void update(Event event) {
    State before = condition.on(event);
    State after = condition.state();
    if (after != before) {
      listener.onChanged(after.isDamaged(), after.wantsSnapshot());
    }
  }

  private void report(Throwable error) {
    StorageException cause = requireNonNull(storageError(error));
    if (cause.isUnreadable()) {
      hasBadSector = true;
    }
    if (CorruptFileException.caused(cause)) {
      isCorrupt = true;
    }
    String text =
        "the database is "
            + describe(cause)
            + (isUnusable() || wantsSnapshot()
                ? ", and will be replaced by a snapshot; see "
                : ", and needs an operator; see ")
            + RUNBOOK;
    guard.failures().record(Work.DATABASE_READ, text + ": " + FailureTracker.describe(error));
    guard.reportFailure(text, error);
  }

  DatabaseCondition condition() {
    return condition;
  }

  boolean isDamaged() {
    return condition.state().isDamaged();
  }

  boolean wantsSnapshot() {
    return condition.state().wantsSnapshot();
  }

  boolean mustStopApplying() {
    return isUnusable() || condition.mustReopen();
  }

  boolean isUnusable() {
    return condition.state().isUnusable();
  }
}
