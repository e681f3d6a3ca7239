package io.bowline.raft.storage.shared.format;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.internal.WholeFile;
import java.io.IOException;
import java.nio.file.Path;

/// Keeps one cleaned segment file for reuse. Its disk blocks are already allocated, so the log need
/// not fill it with zeros first.
///
/// The file has segment number 0, which no manifest lists. Every release therefore ignores it, and
/// deletes it at the next start. The old blocks in a reused file are invalid, because they carry
/// another epoch.
///
/// Thread-safe.
public final class SpareSegment {
  private final Disk disk;
  private final Path path;
  private boolean present;

  SpareSegment(Disk disk, Path path) {
    this.disk = disk;
    this.path = path;
  }

  /// Keeps a file that the manifest no longer lists. Returns false if it is missing or not needed.
  synchronized boolean tryKeep(Path file) throws IOException {
    if (present || !disk.exists(file)) {
      return false;
    }
    disk.rename(file, path);
    present = true;
    return true;
  }

  /// Turns the spare into a new segment at `target`. Returns false if there is no spare.
  synchronized boolean tryReuse(SegmentHeader header, Path target) throws IOException {
    present = present && disk.exists(path); // an operator may have deleted it to free space
    if (!present) {
      return false;
    }
    // The header must be durable before the new name. Otherwise recovery could find valid blocks
    // in a segment after the newest one, and conclude that the manifest is out of date.
    try (DiskFile file = disk.open(path)) {
      file.write(header.encode(), 0);
      file.force();
    }
    disk.rename(path, target);
    present = false;
    return true;
  }

  /// Frees the spare's disk space. Returns false if there is no spare.
  public synchronized boolean delete() throws IOException {
    boolean wasPresent = present;
    if (wasPresent) {
      WholeFile.deleteIfThere(disk, path);
      present = false;
    }
    return wasPresent;
  }
}
