package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.internal.WholeFile;
import java.io.IOException;
import java.nio.file.Path;

/// A request for a backup, which another process leaves in a folder as an empty file.
///
/// The archiver renames the file when it begins a backup, and deletes it after publishing one. A
/// request therefore survives failures, and is never answered by a backup that began before it.
public record BackupRequest(Disk disk, Path folder) {
  private static final String WAITING = "backup.requested";
  private static final String STARTED = "backup.started";

  /// Leaves a request, unless one is waiting already.
  public void submit() throws IOException {
    if (!disk.exists(folder.resolve(WAITING))) {
      disk.create(folder.resolve(WAITING)).close();
      disk.syncDirectory(folder);
    }
  }

  /// Also returns true if the folder is gone, because a request may have gone with it.
  public boolean isPending() throws IOException {
    return disk.exists(folder.resolve(WAITING))
        || disk.exists(folder.resolve(STARTED))
        || !disk.exists(folder);
  }

  void start() throws IOException {
    if (disk.exists(folder.resolve(WAITING))) {
      disk.rename(folder.resolve(WAITING), folder.resolve(STARTED));
    }
  }

  void complete() throws IOException {
    WholeFile.deleteIfThere(disk, folder.resolve(STARTED));
  }
}
