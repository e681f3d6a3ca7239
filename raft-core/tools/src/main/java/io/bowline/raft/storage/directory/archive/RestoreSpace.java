package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.nio.file.Path;

/// Computes the disk space for restoring a backup and the entries up to `lastIndex`.
public record RestoreSpace(Archive archive, ArchivedBackup backup, long lastIndex) {
  /// Covers the log's preallocation and padding.
  private static final long MARGIN_BYTES = 64 << 20;

  /// Returns the space for the restore, and for a database to which every entry adds rows.
  public long recommendedBytes() throws IOException {
    return bytesWithoutNewRows() + segmentBytes();
  }

  private long bytesWithoutNewRows() throws IOException {
    return 2 * archive.files().size(backup.file()) + segmentBytes() + MARGIN_BYTES;
  }

  private long segmentBytes() {
    return archive.segmentBytes(backup.last().index() + 1, lastIndex);
  }

  /// Returns whether the volume has [#recommendedBytes] free.
  ///
  /// @throws StorageException if it is too small even for a database of the backup's size
  public boolean checkRecommended(Disk disk, Path directory) throws IOException {
    require(bytesWithoutNewRows(), disk, directory);
    return freeBytes(disk, directory) >= recommendedBytes();
  }

  /// Throws a [StorageException] only if the restore is certain to fill the volume.
  public void requireMinimum(Disk disk, Path directory) throws IOException {
    if (freeBytes(disk, directory) < bytesWithoutNewRows()) {
      // The backup's temporary copy is deleted before the entries are written.
      long backupBytes = archive.files().size(backup.file());
      require(backupBytes + Math.max(backupBytes, readEntryBytes()), disk, directory);
    }
  }

  /// Reads the entries to restore, and returns their size. Throws if one is corrupt.
  public long readEntryBytes() throws IOException {
    long bytes = 0;
    Archive.Cursor cursor = archive.read(backup.last().index() + 1, lastIndex);
    for (DatedEntries dated = cursor.next(); dated != null; dated = cursor.next()) {
      bytes += dated.entries().byteLength();
    }
    return bytes;
  }

  private void require(long bytes, Disk disk, Path directory) throws IOException {
    long free = freeBytes(disk, directory);
    if (free < bytes) {
      throw new StorageException(
          "the restore needs %d MiB, but the volume of %s has %d MiB free: enlarge it, or choose a target closer to a backup"
              .formatted((recommendedBytes() >> 20) + 1, directory, free >> 20));
    }
  }

  private static long freeBytes(Disk disk, Path directory) throws IOException {
    Path parent = directory.toAbsolutePath().getParent();
    return parent == null || disk.exists(directory)
        ? disk.usableBytes(directory)
        : freeBytes(disk, parent);
  }
}
