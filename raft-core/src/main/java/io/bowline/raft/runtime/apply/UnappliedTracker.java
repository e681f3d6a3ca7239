package io.bowline.raft.runtime.apply;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.UnappliedMarker;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the {@link UnappliedMarker}, with which {@code recover --stop-before} proves that it
 * drops no acknowledged command (identity.md rule 19).
 *
 * <p>A failure in {@code apply} alone proves nothing, because a new version of the application can
 * throw while it replays an acknowledged command. An entry is new to this replica only if it was
 * appended after the group opened, or if the preceding start left a marker that covers it.
 *
 * <p>Invariant: a marker with the current boot ID is true. It is durably deleted before the state
 * machine receives an entry that it covers. Failing to write one only loses the proof.
 *
 * <p>There is one exception. A leader that stops without a marker, and without having stored the
 * entries that it applied, leaves no trace of them (durability.md rule O5). Its next start receives
 * them again, and takes them for new.
 *
 * <p>Thread-safe.
 */
final class UnappliedTracker {
  private static final long NONE = Long.MAX_VALUE;

  private final RaftStorage storage;
  private final @Nullable SnapshotFiles files;
  private final GuardedLogger log;

  /** No earlier start has applied this index or a higher one. */
  private long firstNewIndex = NONE; // guarded by this

  /** Applying this index makes the stored marker false. Written under the lock. */
  private volatile long markedIndex = NONE;

  UnappliedTracker(RaftStorage storage, GuardedLogger log) {
    this.storage = storage;
    this.files = storage.snapshots();
    this.log = log;
  }

  /** Takes over the preceding start's marker, if any. Called before anything is applied. */
  synchronized void start() {
    firstNewIndex = storage.log().last().index() + 1;
    UnappliedMarker found = files == null ? null : files.unappliedMarker();
    if (found == null) {
      return;
    }
    markedIndex = 0;
    Identity identity = storage.identity();
    // The counter is unchanged if a group is reopened in a host directory that stayed open.
    if (identity.holds(found.boot()) && identity.startCounter() - found.boot().counter() <= 1) {
      // The marker can lie beyond the log's end, if a leader had applied the entries in between.
      firstNewIndex = found.fromIndex();
      mark(firstNewIndex);
    }
  }

  /** Deletes the marker if applying up to {@code lastIndex} would make it false. */
  void beforeApply(long lastIndex) throws StorageException {
    if (lastIndex >= markedIndex && files != null) {
      synchronized (this) {
        files.setUnappliedMarker(null);
        markedIndex = NONE;
      }
    }
  }

  /**
   * Stores a marker, if an entry up to {@code lastIndex} is provably unapplied. Blocks on the disk.
   *
   * @param fromIndex this start has not applied this index or a higher one, and never will
   */
  synchronized void record(long fromIndex, long lastIndex) {
    long proven = Math.max(fromIndex, firstNewIndex);
    if (proven <= lastIndex && proven != markedIndex) {
      mark(proven);
    }
  }

  private void mark(long index) {
    if (files != null) {
      try {
        markedIndex = 0; // after a failure, either marker may exist
        files.setUnappliedMarker(new UnappliedMarker(index, storage.identity().current()));
        markedIndex = index;
      } catch (StorageException e) {
        log.warn(e, "cannot record which entries are unapplied, for recover --stop-before");
      }
    }
  }
}
