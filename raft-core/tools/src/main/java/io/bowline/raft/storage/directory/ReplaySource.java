package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.common.StoredGroup;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.directory.archive.ArchivedBackup;
import io.bowline.raft.storage.directory.archive.DatedEntries;
import io.bowline.raft.storage.directory.archive.RestoreSpace;
import io.bowline.raft.storage.log.ReadOnlyLog;
import io.bowline.raft.storage.shared.offline.SharedLogEditor.EntrySource;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.storage.snapshot.BackupFormat;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// A backup and the committed entries that a restore replays after it.
///
/// @param bootstrapId identifies the group that wrote the entries
/// @param lastIndex the last entry to replay
/// @param highestTerm the highest term that the source has seen, even after `lastIndex`
/// @param dropped describes the entries that a member's log held after `lastIndex`; null if there
///   were none, or if the source is an archive
/// @param space null unless the source is an archive
/// @param files releases the source's files and lock
record ReplaySource(
    Disk disk,
    Path backup,
    FoundingId bootstrapId,
    long lastIndex,
    long highestTerm,
    @Nullable String dropped,
    EntrySource entries,
    @Nullable RestoreSpace space,
    Closeable files) {
  static final int READ_BYTES = 1 << 20;

  /// See [Restoration#fromArchive].
  static ReplaySource ofArchive(Disk disk, Path directory, Path backup, long lastIndex)
      throws IOException {
    for (Path path : Archive.folderPaths(disk, directory)) {
      if (!backup.toAbsolutePath().startsWith(path.toAbsolutePath())) {
        continue;
      }
      Archive folder = Archive.find(disk, path).getFirst();
      for (ArchivedBackup found : folder.backups()) {
        if (found.file().toAbsolutePath().equals(backup.toAbsolutePath())) {
          // The group's other folders hold the terms of earlier restores and recoveries.
          long term = folder.highestTermOfAnyHistory();
          RestoreSpace space = new RestoreSpace(folder, found, lastIndex);
          EntrySource entries = entriesOf(folder, found.last().index() + 1, lastIndex);
          return new ReplaySource(
              disk, backup, folder.bootstrapId(), lastIndex, term, null, entries, space, () -> {});
        }
      }
    }
    throw new StorageException(backup + " is not a backup in " + directory);
  }

  /// Reads in order, and starts over if the restore is repeated.
  static EntrySource entriesOf(Archive folder, long firstIndex, long lastIndex) {
    Archive.Cursor[] cursor = {folder.read(firstIndex, lastIndex)};
    return next -> {
      if (next == firstIndex) {
        cursor[0] = folder.read(firstIndex, lastIndex);
      }
      try {
        DatedEntries dated = cursor[0].next();
        return dated == null ? EntryBatch.EMPTY : dated.entries();
      } catch (IOException e) {
        throw StorageException.of("the archive cannot be read", e);
      }
    };
  }

  /// Locks and verifies a stopped member's directory. See [Restoration#fromLog].
  static ReplaySource ofLog(
      Disk disk, Path backup, Path directory, @Nullable EntryId before, long applied)
      throws IOException {
    SnapshotMeta meta = BackupFormat.verify(disk, backup);
    FoundingId id = FoundingId.of(meta.founding());
    boolean isHost = SharedLogInspection.isHostDirectory(disk, directory);
    OfflineDirectory own = isHost ? null : OfflineDirectory.open(disk, directory, "restore");
    Closeable lock = own == null ? OfflineDirectory.lockHost(disk, directory) : own;
    try {
      StoppedLog log = own == null ? readHost(disk, directory, id, lock) : readOwn(own, id);
      long last = lastIndexToReplay(log.state(), directory, meta.last(), before, applied);
      long voted = log.state().ballot() == null ? 0 : log.state().ballot().term();
      long term = Math.max(voted, log.state().highestTerm());
      String dropped = describeEntriesAfter(last, log.state());
      return new ReplaySource(
          disk, backup, id, last, term, dropped, log.entries(), null, log.files());
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
  }

  /// A replica's log in either layout. It opens no file before the first read.
  private record StoppedLog(RecoverableState state, EntrySource entries, Closeable files) {}

  private static StoppedLog readOwn(OfflineDirectory directory, FoundingId id) throws IOException {
    if (!id.equals(directory.identity.founding().id())) {
      throw otherGroup(directory.path, id);
    }
    RecoverableState state = RecoverableState.of(directory);
    ReadOnlyLog log = directory.readLog(state);
    return new StoppedLog(
        state,
        first -> log.read(first, READ_BYTES),
        () -> {
          try (directory) {
            log.close();
          }
        });
  }

  private static StoppedLog readHost(Disk disk, Path directory, FoundingId id, Closeable lock)
      throws IOException {
    SharedLogInspection host = SharedLogInspection.open(disk, directory);
    for (GroupId name : host.groups()) {
      StoredGroup group = host.group(name);
      if (id.equals(group.identity().founding().id())) {
        return new StoppedLog(
            RecoverableState.of(disk, host, group),
            first -> host.read(name, first, READ_BYTES),
            lock);
      }
    }
    throw otherGroup(directory, id);
  }

  /// A recovery reuses indexes and terms, so only the bootstrap ID tells two histories apart.
  private static StorageException otherGroup(Path source, FoundingId backup) {
    return new StorageException(
        source
            + " holds no entries of the backup's group, whose bootstrap ID is "
            + backup
            + ". A restore or a recovery changes that ID: use a backup and a log of the same group");
  }

  private static long lastIndexToReplay(
      RecoverableState state, Path path, EntryId backup, @Nullable EntryId before, long applied)
      throws StorageException {
    long end = intactUpTo(state);
    String damage = state.damage() == null ? "" : " (" + state.damage() + ")";
    // A log that does not lead to its own snapshot may hold overwritten entries (durability.md rule
    // D-i).
    for (EntryId needed : new EntryId[] {backup, state.base()}) {
      if (needed.index() > end || state.termAt(needed.index()) != needed.term()) {
        throw new StorageException(
            ("the log in %s holds entries %d to %d%s, and so does not continue from the %s at %s."
                    + " Use another member's log or another backup, or restore the backup alone")
                .formatted(
                    path,
                    state.log().shape().before().index() + 1,
                    end,
                    damage,
                    needed.equals(backup) ? "backup" : "member's own snapshot",
                    needed));
      }
    }
    if (applied < 0 || applied > end) {
      throw new StorageException(
          "--applied %d is outside the log in %s, which ends at %d%s: give that member's own index"
              .formatted(applied, path, end, damage));
    }
    long committed = Math.max(Math.max(state.commit(), applied), backup.index());
    // Entries after the known commit index may have been acknowledged, so the caller must choose.
    if (before == null && damage.isEmpty() && (committed == end || applied > 0)) {
      return committed;
    }
    // The caller has named the last intact entry, so the damage after it is no surprise.
    if (before == null && applied == end) {
      return end;
    }
    if (before == null || before.index() - 1 > committed || before.index() > end) {
      throw new StorageException(
          "the last entry that %s shows to be committed is %d@%d%s. %s"
              .formatted(
                  path,
                  committed,
                  state.termAt(committed),
                  damage,
                  remedyForUnprovenTarget(state, before, committed)));
    }
    if (before.index() <= backup.index()) {
      throw new StorageException(
          "the backup ends at %s, so it already includes entry %d: use an older backup"
              .formatted(backup, before.index()));
    }
    // The term guards against an index that was mistyped, or taken from another history.
    if (before.term() != state.termAt(before.index())) {
      throw new StorageException(
          "there is no entry %s, but there is %d@%d: check it with bowline log dump"
              .formatted(before, before.index(), state.termAt(before.index())));
    }
    return before.index() - 1;
  }

  /// Damage casts no doubt on the entries that lead to the snapshot, which are committed.
  private static long intactUpTo(RecoverableState state) {
    return state.leadsToSnapshot() ? state.last().index() : state.log().intactUpTo();
  }

  /// Returns null if the log is known to end at `index`.
  private static @Nullable String describeEntriesAfter(long index, RecoverableState state) {
    long lastSeen = Math.max(state.lastSeen(), intactUpTo(state));
    boolean isDamaged = state.damage() != null;
    if (lastSeen <= index) {
      return isDamaged ? "any entries after " + index : null;
    }
    // The damage may also hide where the log ended.
    return "the entries "
        + (index + 1)
        + " to "
        + lastSeen
        + (isDamaged ? " and any later ones" : "");
  }

  /// Names the remedy that loses least first, because operators paste the first remedy.
  private static String remedyForUnprovenTarget(
      RecoverableState state, @Nullable EntryId before, long committed) {
    long end = intactUpTo(state);
    if (state.damage() == null && committed == end) {
      return "Use another member's log, or omit --before to restore up to that entry";
    }
    long nearest = Math.min(committed + 1, end);
    EntryId nearestTarget = new EntryId(nearest, state.termAt(nearest));
    String keepAll =
        "--applied " + end + (before != null && before.index() > end ? " and omit --before" : "");
    if (state.damage() != null) {
      return ("Every restore from this log drops %s, even acknowledged ones, so prefer another"
              + " member's log that ends in a higher term, or later in the same term. To keep the"
              + " entries before the damage, give %s. To drop more of them, give --before %s")
          .formatted(describeEntriesAfter(end, state), keepAll, nearestTarget);
    }
    return ("To use every intact entry of this log, give %s. If another member's log ends in a"
            + " higher term, or later in the same term, use that log instead. Writes are dropped,"
            + " even acknowledged ones, if you give --before %s")
        .formatted(keepAll, nearestTarget);
  }
}
