package io.bowline.raft.runtime.snapshot;

import java.util.concurrent.Callable;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// A database's part in taking snapshots. The default methods serve a state in memory. Called by
/// the apply stage, except where noted.
public interface SnapshotDatabase {
  SnapshotDatabase NONE = new SnapshotDatabase() {};

  /// A sync that may have lost writes, unlike a failed snapshot. The message is the reason.
  final class SyncFailure extends Exception {
    private static final long serialVersionUID = 1L;

    public SyncFailure(String reason) {
      super(reason);
    }
  }

  /// Returns the task that syncs the database, or null if it cannot sync. This method and the task
  /// throw [SyncFailure] only after the database has handled the failure.
  default @Nullable Callable<?> beginSync() throws SyncFailure {
    return null;
  }

  /// Reports an exception from capturing or writing the state. Thread-safe.
  default void onCopyFailed(Throwable thrown) {}

  /// Whether the database has not outlasted the last stop, and so may not outlast the next.
  default boolean mayBeTemporary() {
    return false;
  }

  /// Whether a failure waits for the apply stage. Thread-safe.
  default boolean hasFailed() {
    return false;
  }

  /// Called when the state has moved to a restored or stored position.
  default void onRestored() {}

  /// Postpones a due snapshot if it would disturb a healing, and returns whether it did.
  default boolean postponeSnapshot() {
    return false;
  }

  /// Called before the database is copied into a full snapshot.
  default void makeRoomForCopy(LongPredicate logReaches) {}

  /// Called at each tick while copies exist, and no snapshot is being written.
  default void reviewCopies(boolean haveExpired, long applied, LongPredicate logReaches) {}
}
