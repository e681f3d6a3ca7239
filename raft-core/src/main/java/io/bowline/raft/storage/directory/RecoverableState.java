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
 * The part of a stopped directory that a group can go on from, every byte of it read.
 *
 * @param ballot {@code null} if it cannot be trusted (durability D-d)
 * @param snapshot the newest one that is whole; {@code null} if none is
 * @param spoilt the newer ones, which are not; newest first
 */
record RecoverableState(
    @Nullable TermVoteSlot ballot,
    @Nullable SnapshotMeta snapshot,
    List<EntryId> spoilt,
    RecoverableLog log) {

  /** Changes nothing. */
  static RecoverableState of(OfflineDirectory directory) throws IOException {
    SnapshotFiles snapshots = directory.snapshots();
    List<EntryId> spoilt = new ArrayList<>();
    for (EntryId last : snapshots.kept()) {
      if (isWhole(snapshots, last)) {
        break;
      }
      snapshots.damaged(last);
      spoilt.add(last);
    }
    SnapshotMeta snapshot = snapshots.newest();
    TermVoteSlot ballot = directory.ballot();
    LogRecoveryHints hints = ballot == null ? LogRecoveryHints.NONE : ballot.hints();
    ExpectedLogBounds.requireNoRepair(hints, directory.path);
    EntryId base = snapshot == null ? EntryId.ZERO : snapshot.last();
    RecoverableLog log = directory.log().survey(directory.identity, hints.durableBlock(), base);
    return new RecoverableState(ballot, snapshot, spoilt, log);
  }

  private static boolean isWhole(SnapshotFiles snapshots, EntryId last) throws IOException {
    try {
      snapshots.verify(last, SnapshotPace.FREE);
      return true;
    } catch (IOException e) {
      if (StorageException.isRetryable(e)
          || StorageException.isForbidden(e)
          || NewerFormatException.caused(e)) {
        throw e; // says nothing of what the file holds
      }
      return false;
    }
  }

  /** The last entry that the snapshot stands for. */
  EntryId base() {
    return snapshot == null ? EntryId.ZERO : snapshot.last();
  }

  /** The last entry up to which nothing is missing. */
  EntryId last() {
    EntryId base = base();
    boolean goesOn = log.wholeUpTo() > base.index() && termAt(base.index()) == base.term();
    return goesOn ? new EntryId(log.wholeUpTo(), termAt(log.wholeUpTo())) : base; // durability D-i
  }

  /** 0 where the log has no entry. */
  private long termAt(long index) {
    LogShape shape = log.shape();
    for (TermRun run : shape.runs()) {
      if (run.first() <= index && index <= run.last()) {
        return run.term();
      }
    }
    return index == shape.before().index() ? shape.before().term() : 0;
  }

  /** What is lost behind {@link #last}, in words; {@code null} if nothing is. */
  @Nullable String damage() {
    if (log.damage() != null || spoiltIndex() <= last().index()) {
      return log.damage();
    }
    return "the snapshot at " + spoilt.get(0) + " is not whole, and the log ends before it";
  }

  private long spoiltIndex() {
    return spoilt.isEmpty() ? 0 : spoilt.get(0).index();
  }

  /** The highest index that the directory is known to have held. */
  long lastSeen() {
    return Math.max(Math.max(log.lastSeen(), spoiltIndex()), commitHint());
  }

  private long commitHint() {
    return ballot == null ? 0 : ballot.hints().commit();
  }

  /** Up to there what is kept is known to be committed; more of it may be. */
  long commit() {
    long known = Math.max(Math.max(commitHint(), log.commit()), spoiltIndex());
    return Math.max(base().index(), Math.min(known, last().index()));
  }

  /** No entry here, and no snapshot, is of a later one. */
  long highestTerm() {
    return Math.max(log.highestTerm(), spoilt.isEmpty() ? 0 : spoilt.get(0).term());
  }

  /** The one that is in force at that index. */
  Membership membershipAt(long index, Membership founding) {
    return ExpectedLogBounds.membershipAt(index, founding, snapshot, log.shape());
  }
}
