package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.StoredGroup;
import io.bowline.raft.storage.group.ExpectedLogBounds;
import io.bowline.raft.storage.group.LogRecoveryHints;
import io.bowline.raft.storage.group.TermVoteSlot;
import io.bowline.raft.storage.log.RecoverableLog;
import io.bowline.raft.storage.shared.offline.SalvagedReplica;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.storage.snapshot.ReplicaMarks;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The fully verified data in a stopped directory from which a group can continue.
///
/// @param ballot the term and vote, or `null` if they cannot be trusted (durability.md rule D-d)
/// @param commitHint the commit index stored with the term and vote, or 0
/// @param snapshot the newest intact snapshot, which may be a metadata snapshot, or `null`
/// @param fullSnapshot the last entry of the newest intact full snapshot, or `null`
/// @param marks the replica's marks, only for reading
/// @param corruptSnapshots corrupt snapshots that are newer than `snapshot`, newest first
record RecoverableState(
    @Nullable Ballot ballot,
    long commitHint,
    @Nullable SnapshotMeta snapshot,
    @Nullable EntryId fullSnapshot,
    ReplicaMarks marks,
    List<EntryId> corruptSnapshots,
    RecoverableLog log) {

  /// Reads the directory without changing it.
  static RecoverableState of(OfflineDirectory directory) throws IOException {
    SnapshotFiles snapshots = directory.snapshots();
    List<EntryId> corruptSnapshots = findCorrupt(snapshots);
    SnapshotMeta snapshot = snapshots.newest();
    TermVoteSlot ballot = directory.readTermVote();
    LogRecoveryHints hints = ballot == null ? LogRecoveryHints.NONE : ballot.hints();
    ExpectedLogBounds.requireNoRepair(hints, directory.path);
    EntryId base = snapshot == null ? EntryId.ZERO : snapshot.last();
    RecoverableLog log =
        directory.log().findIntactPrefix(directory.identity, hints.durableBlock(), base);
    return new RecoverableState(
        ballot == null ? null : ballot.ballot(),
        hints.commit(),
        snapshot,
        findFull(snapshots),
        snapshots.marks(),
        corruptSnapshots,
        log);
  }

  /// Reads one group of a verified host directory without changing it.
  static RecoverableState of(Disk disk, SharedLogInspection host, StoredGroup group)
      throws IOException {
    SnapshotFiles snapshots =
        new SnapshotFiles(disk, host.snapshotDirectory(group.identity().incarnation()), 0);
    List<EntryId> corruptSnapshots = findCorrupt(snapshots);
    SnapshotMeta snapshot = snapshots.newest();
    EntryId base = snapshot == null ? EntryId.ZERO : snapshot.last();
    LogShape shape = group.log();
    long last = shape.last().index();
    String gap =
        shape.before().index() > base.index()
            ? "no intact snapshot covers the compacted entries up to " + shape.before()
            : null;
    long highestTerm = Math.max(shape.last().term(), base.term());
    boolean isTorn = host.report(group).tornBytes() > 0;
    RecoverableLog log =
        new RecoverableLog(
            shape, gap == null ? last : 0, last, last, 0, highestTerm, gap, isTorn, null, 0);
    return new RecoverableState(
        group.ballot(), 0, snapshot, findFull(snapshots), snapshots.marks(), corruptSnapshots, log);
  }

  /// Reads one replica of a corrupt host directory.
  static RecoverableState of(Disk disk, SalvagedReplica replica) throws IOException {
    SnapshotFiles snapshots = new SnapshotFiles(disk, replica.snapshotDirectory(), 0);
    List<EntryId> corrupt = findCorrupt(snapshots);
    SnapshotMeta snapshot = snapshots.newest();
    LogShape shape = replica.logAround(snapshot);
    EntryId last = shape.last();
    EntryId named = corrupt.isEmpty() ? last : corrupt.getFirst();
    long lastSeen = Math.max(replica.lastSeen(), Math.max(last.index(), named.index()));
    long term = Math.max(replica.highestTerm(), Math.max(last.term(), named.term()));
    RecoverableLog log =
        new RecoverableLog(
            shape,
            last.index(),
            lastSeen,
            lastSeen,
            0,
            term,
            null,
            replica.mayHaveHeldMore(),
            null,
            0);
    return new RecoverableState(
        null, 0, snapshot, findFull(snapshots), snapshots.marks(), List.of(), log);
  }

  /// Marks and returns the corrupt snapshots that are newer than the newest intact one.
  private static List<EntryId> findCorrupt(SnapshotFiles snapshots) throws IOException {
    snapshots.close(); // A closed store can be read, but deletes no old file.
    List<EntryId> corruptSnapshots = new ArrayList<>();
    for (EntryId last : snapshots.kept()) {
      if (isIntact(snapshots, last)) {
        break;
      }
      snapshots.damaged(last);
      corruptSnapshots.add(last);
    }
    return corruptSnapshots;
  }

  private static @Nullable EntryId findFull(SnapshotFiles snapshots) throws IOException {
    for (EntryId last : snapshots.keptFull()) {
      if (isIntact(snapshots, last) && snapshots.keptFull().contains(last)) {
        return last;
      }
    }
    return null;
  }

  private static boolean isIntact(SnapshotFiles snapshots, EntryId last) throws IOException {
    try {
      snapshots.verify(last, SnapshotPace.FREE);
      return true;
    } catch (IOException e) {
      if (!CorruptFileException.caused(e)) {
        // A read error does not mean that the snapshot is corrupt, so it must not be discarded.
        throw e;
      }
      return false;
    }
  }

  /// Returns the last entry that the snapshot covers.
  EntryId base() {
    return snapshot == null ? EntryId.ZERO : snapshot.last();
  }

  /// Returns the replicated time of [#base].
  long baseTime() {
    return snapshot == null ? 0 : snapshot.replicatedTime();
  }

  /// Returns whether the log reaches the snapshot's last entry. That entry is committed, so log
  /// matching proves every earlier one, whatever later damage hides (Raft paper, section 5.3). Any
  /// other log may hold overwritten entries, and is discarded (durability.md rule D-i).
  boolean leadsToSnapshot() {
    EntryId base = base();
    return log.shape().before().index() <= base.index() && termAt(base.index()) == base.term();
  }

  /// Returns the entry just before the first one that a recovered replica keeps in its log.
  EntryId beforeKeptLog() {
    return leadsToSnapshot() ? log.shape().before() : base();
  }

  /// Returns the index after which a recovered replica can replay its log.
  long replayStart() {
    return beforeKeptLog().index();
  }

  /// Returns the snapshots to copy: the newest, and a full one that the kept log continues.
  List<EntryId> keptSnapshots() {
    return snapshot == null
        ? List.of()
        : Stream.of(base(), usableFullSnapshot()).filter(Objects::nonNull).distinct().toList();
  }

  /// Returns the full snapshot from which the log can be replayed, or `null`.
  @Nullable EntryId usableFullSnapshot() {
    return fullSnapshot != null && fullSnapshot.index() >= replayStart() ? fullSnapshot : null;
  }

  /// Returns whether the compacted entries exist only in the state machine's database.
  boolean needsDatabase() {
    return snapshot != null && replayStart() > 0 && usableFullSnapshot() == null;
  }

  /// Returns the last entry that can be recovered without a gap. If the log ends before the
  /// snapshot or conflicts with it, this is the snapshot's last entry (durability.md rule D-i).
  EntryId last() {
    EntryId base = base();
    boolean extendsSnapshot =
        log.intactUpTo() > base.index() && termAt(base.index()) == base.term();
    return extendsSnapshot ? new EntryId(log.intactUpTo(), termAt(log.intactUpTo())) : base;
  }

  /// Returns the term of the entry at `index`, or 0 if the log has no such entry.
  long termAt(long index) {
    LogShape shape = log.shape();
    for (TermRun run : shape.runs()) {
      if (run.first() <= index && index <= run.last()) {
        return run.term();
      }
    }
    return index == shape.before().index() ? shape.before().term() : 0;
  }

  /// Describes the data lost after [#last]; returns `null` if none was lost.
  @Nullable String damage() {
    if (log.damage() != null || corruptSnapshotIndex() <= last().index()) {
      return log.damage();
    }
    return "the snapshot at "
        + corruptSnapshots.getFirst()
        + " is corrupt, and the log ends before it";
  }

  long corruptSnapshotIndex() {
    return corruptSnapshots.isEmpty() ? 0 : corruptSnapshots.getFirst().index();
  }

  /// The highest index that the directory is known to have held.
  long lastSeen() {
    return Math.max(Math.max(log.lastSeen(), corruptSnapshotIndex()), commitHint());
  }

  /// Like [#lastSeen], but without the entries that the log has overwritten.
  long seenEnd() {
    return Math.max(Math.max(log.end(), corruptSnapshotIndex()), commitHint());
  }

  /// Returns the highest recoverable index that is known to be committed.
  long commit() {
    long known = Math.max(Math.max(commitHint(), log.commit()), corruptSnapshotIndex());
    return Math.max(base().index(), Math.min(known, last().index()));
  }

  /// Returns the highest term of any entry or snapshot in the directory.
  long highestTerm() {
    return Math.max(
        log.highestTerm(), corruptSnapshots.isEmpty() ? 0 : corruptSnapshots.getFirst().term());
  }

  /// Returns the membership at [#last], or the initial list of a replica without a log.
  Membership latestMembership(Identity owner) {
    Membership record = owner.founding().record();
    return membershipAt(last().index(), record == null ? owner.list() : record);
  }

  /// Returns the membership in effect at `index`.
  Membership membershipAt(long index, Membership founding) {
    return ExpectedLogBounds.membershipAt(index, founding, snapshot, log.shape());
  }
}
