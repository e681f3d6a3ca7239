package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.snapshot.BackupFormat;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.Nullable;

/// The folder that an archiver writes, and its position in it. Guarded by the archiver.
final class LockedFolder {
  final ArchiveFolder files;
  final Closeable lock;
  final SegmentWriter segments;
  final BackupRequest request;

  /// Applies even before it is stored, so that a shorter retention can free a full disk.
  FolderManifest manifest;

  private @Nullable FolderManifest storedManifest;

  /// The highest entry of the segments and backups, or null if none is readable.
  @Nullable EntryStamp lastEntry;

  @Nullable ArchivedBackup newestBackup;
  long bytesSinceBackup;
  int featureLevel;
  int applicationLevel;
  boolean skipsGap;

  /// The date up to which no entry is missing. It is after the last record while the group idles.
  long completeUntil;

  /// Whether the last write succeeded, and reached the member's applied index. A backup must wait
  /// for that, because it lets the member compact entries that the archive may still lack.
  boolean caughtUp;

  LockedFolder(ArchiveFolder files, Closeable lock, GroupId group, FolderManifest manifest)
      throws IOException {
    this.files = files;
    this.lock = lock;
    this.manifest = manifest;
    request = new BackupRequest(files.disk(), files.path());
    segments = new SegmentWriter(files);
    ArchiveRecord last = segments.readLastRecord();
    if (last != null) {
      featureLevel = last.featureLevel();
      applicationLevel = last.applicationLevel();
    }
    Archive archive = new Archive(files, group);
    storedManifest = archive.manifest();
    completeUntil = archive.lastDate().toEpochMilli();
    lastEntry = archive.lastEntry();
    if (!archive.backups().isEmpty()) {
      ArchivedBackup newest = archive.backups().getLast();
      newestBackup = newest;
      bytesSinceBackup = archive.segmentBytes(newest.last().index() + 1, Long.MAX_VALUE);
      try {
        if (lastEntry == null || lastEntry.id().index() < newest.last().index()) {
          lastEntry = files.verify(newest);
        }
      } catch (StorageException _) {
        newestBackup = null; // another backup is due at once
      }
    }
  }

  void advanceLastEntry(EntryStamp entry) {
    if (lastEntry == null || entry.id().index() > lastEntry.id().index()) {
      lastEntry = entry;
    }
  }

  /// Returns whether the newest backup and the entries after it reach the last record.
  boolean isEndRestorable() {
    return newestBackup != null && newestBackup.last().index() >= segments.continuousAfter();
  }

  boolean hasFilesFrom(ArchivedBackup backup) throws IOException {
    try {
      BackupFormat.verifyLength(files.disk(), backup.file());
      return segments.hasSealedEntriesAfter(backup.last().index());
    } catch (NoSuchFileException | StorageException _) {
      // A segment is lost or truncated.
      return false;
    }
  }

  /// After a raise, a restore must not need the handlers of the old level.
  boolean hasSufficientBackup() {
    return newestBackup != null
        && isEndRestorable()
        && newestBackup.featureLevel() >= featureLevel
        && newestBackup.applicationLevel() >= applicationLevel;
  }

  boolean hasDiverged() {
    return manifest.state() == FolderManifest.State.DIVERGED;
  }

  /// Writes the manifest if it has changed, or if its file is lost.
  void storeManifest() throws IOException {
    if (!manifest.equals(storedManifest)
        || !files.disk().exists(files.path().resolve(FolderManifest.NAME))) {
      manifest.write(files.disk(), files.path());
      storedManifest = manifest;
    }
  }
}
