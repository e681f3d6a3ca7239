package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.LogShape;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.model.TermRun;
import io.bowline.raft.storage.log.RecoverableLog;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The fully verified data in a stopped directory from which a group can continue.
 *
 * @param ballot the term and vote, or {@code null} if they cannot be trusted (durability.md rule
 *     D-d)
 * @param snapshot the newest intact snapshot, or {@code null}
 * @param corruptSnapshots corrupt snapshots that are newer than {@code snapshot}, newest first
 */
record RecoverableState(
    @Nullable TermVoteSlot ballot,
    @Nullable SnapshotMeta snapshot,
    List<EntryId> corruptSnapshots,
    RecoverableLog log) {

  /** Reads the directory without changing it. */
  static RecoverableState of(OfflineDirectory directory) throws IOException {
    SnapshotFiles snapshots = directory.snapshots();
    List<EntryId> corruptSnapshots = new ArrayList<>();
    for (EntryId last : snapshots.kept()) {
      if (isIntact(snapshots, last)) {
        break;
      }
      snapshots.damaged(last);
      corruptSnapshots.add(last);
    }
    SnapshotMeta snapshot = snapshots.newest();
    TermVoteSlot ballot = directory.readTermVote();
    LogRecoveryHints hints = ballot == null ? LogRecoveryHints.NONE : ballot.hints();
    ExpectedLogBounds.requireNoRepair(hints, directory.path);
    EntryId base = snapshot == null ? EntryId.ZERO : snapshot.last();
    RecoverableLog log =
        directory.log().findIntactPrefix(directory.identity, hints.durableBlock(), base);
    return new RecoverableState(ballot, snapshot, corruptSnapshots, log);
  }

  private static boolean isIntact(SnapshotFiles snapshots, EntryId last) throws IOException {
    try {
      snapshots.verify(last, SnapshotPace.FREE);
      return true;
    } catch (IOException e) {
      if (StorageException.isRetryable(e)
          || StorageException.isForbidden(e)
          || NewerFormatException.caused(e)) {
        // These errors do not mean that the snapshot is corrupt, so it must not be discarded.
        throw e;
      }
      return false;
    }
  }

  /** Returns the last entry that the snapshot covers. */
  EntryId base() {
    return snapshot == null ? EntryId.ZERO : snapshot.last();
  }

  /**
   * Returns the last entry that can be recovered without a gap. If the log ends before the snapshot
   * or conflicts with it, this is the snapshot's last entry (durability.md rule D-i).
   */
  EntryId last() {
    EntryId base = base();
    boolean extendsSnapshot =
        log.intactUpTo() > base.index() && termAt(base.index()) == base.term();
    return extendsSnapshot ? new EntryId(log.intactUpTo(), termAt(log.intactUpTo())) : base;
  }

  /** Returns the term of the entry at {@code index}, or 0 if the log has no such entry. */
  private long termAt(long index) {
    LogShape shape = log.shape();
    for (TermRun run : shape.runs()) {
      if (run.first() <= index && index <= run.last()) {
        return run.term();
      }
    }
    return index == shape.before().index() ? shape.before().term() : 0;
  }

  /** Describes the data lost after {@link #last}; returns {@code null} if none was lost. */
  @Nullable String damage() {
    if (log.damage() != null || corruptSnapshotIndex() <= last().index()) {
      return log.damage();
    }
    return "the snapshot at " + corruptSnapshots.get(0) + " is corrupt, and the log ends before it";
  }

  private long corruptSnapshotIndex() {
    return corruptSnapshots.isEmpty() ? 0 : corruptSnapshots.get(0).index();
  }

  /** The highest index that the directory is known to have held. */
  long lastSeen() {
    return Math.max(Math.max(log.lastSeen(), corruptSnapshotIndex()), commitHint());
  }

  private long commitHint() {
    return ballot == null ? 0 : ballot.hints().commit();
  }

  /** Returns the highest recoverable index that is known to be committed. */
  long commit() {
    long known = Math.max(Math.max(commitHint(), log.commit()), corruptSnapshotIndex());
    return Math.max(base().index(), Math.min(known, last().index()));
  }

  /** Returns the highest term of any entry or snapshot in the directory. */
  long highestTerm() {
    return Math.max(
        log.highestTerm(), corruptSnapshots.isEmpty() ? 0 : corruptSnapshots.get(0).term());
  }

  /** Returns the membership in effect at {@code index}. */
  Membership membershipAt(long index, Membership founding) {
    return ExpectedLogBounds.membershipAt(index, founding, snapshot, log.shape());
  }
}
