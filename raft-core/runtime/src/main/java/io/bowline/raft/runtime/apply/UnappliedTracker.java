package io.bowline.raft.runtime.apply;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.ReplicaMarks;
import io.bowline.raft.storage.snapshot.UnappliedMarker;

/// Maintains the [UnappliedMarker], with which `disaster plan --stop-before` proves that it drops
/// no acknowledged command (identity.md rule 19).
///
/// A failure in `apply` alone proves nothing, because a new version of the application can throw
/// while it replays an acknowledged command. An entry is new to this replica only if it was
/// appended after the group opened, or if the preceding start left a marker that covers it. The
/// former also needs a term that no earlier start may have led. A leader can apply entries that it
/// never stores (durability.md rule O5), and its next start receives them again.
///
/// Invariant: a marker with the current boot ID is true. It is durably deleted before the state
/// machine receives an entry that it covers. Failing to write one only loses the proof.
///
/// Thread-safe.
final class UnappliedTracker {
  private static final long NONE = Long.MAX_VALUE;

  private final RaftStorage storage;
  private final ReplicaMarks marks;
  private final GuardedLogger log;

  /// No earlier start has applied an entry from this index and [#firstNewTerm] on.
  private long firstNewIndex = NONE; // guarded by this

  private long firstNewTerm; // guarded by this

  /// A lower bound for the terms of the new entries that the state machine has not received.
  private volatile long reachedTerm;

  /// Applying this index makes the stored marker false. Written under the lock.
  private volatile long markedIndex = NONE;

  UnappliedTracker(RaftStorage storage, GuardedLogger log) {
    this.storage = storage;
    this.marks = storage.snapshots().marks();
    this.log = log;
  }

  /// Takes over the preceding start's marker, if any. Called before anything is applied.
  synchronized void start() {
    EntryId last = storage.log().last();
    Ballot ballot = storage.ballot();
    Identity identity = storage.identity();
    firstNewIndex = last.index() + 1;
    firstNewTerm = ballot.isFor(identity.node()) ? ballot.term() + 1 : ballot.term();
    reachedTerm = last.term();
    UnappliedMarker found = marks.unappliedMarker();
    if (found == null) {
      return;
    }
    markedIndex = 0;
    // The counter is unchanged if a group is reopened in a host directory that stayed open.
    if (identity.holds(found.boot()) && identity.startCounter() - found.boot().counter() <= 1) {
      // The marker can lie beyond the log's end, if a leader had applied the entries in between.
      firstNewIndex = found.fromIndex();
      firstNewTerm = 0;
      mark(firstNewIndex);
    }
  }

  /// Deletes the marker if applying up to `last` would make it false.
  void beforeApply(EntryId last) throws StorageException {
    reachedTerm = Math.max(reachedTerm, last.term());
    if (last.index() >= markedIndex) {
      synchronized (this) {
        marks.setUnappliedMarker(null);
        markedIndex = NONE;
      }
    }
  }

  /// Stores a marker for a command that the state machine failed to apply, if it is new.
  void recordFailed(EntryId command) {
    record(command.index(), command.term(), command.index());
  }

  /// Stores a marker, if an entry up to `lastIndex` is provably unapplied. Blocks on the disk.
  ///
  /// @param fromIndex this start has not passed this index to the state machine, and never will
  void recordUncommitted(long fromIndex, long lastIndex) {
    record(fromIndex, reachedTerm, lastIndex);
  }

  private synchronized void record(long fromIndex, long lowestTerm, long lastIndex) {
    long proven = Math.max(fromIndex, firstNewIndex);
    if (lowestTerm >= firstNewTerm && proven <= lastIndex && proven != markedIndex) {
      mark(proven);
    }
  }

  private void mark(long index) {
    try {
      markedIndex = 0; // after a failure, either marker may exist
      marks.setUnappliedMarker(new UnappliedMarker(index, storage.identity().current()));
      markedIndex = index;
    } catch (StorageException e) {
      log.warn(e, "cannot record which entries are unapplied, for disaster plan --stop-before");
    }
  }
}
