package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.StoredGroup;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.shared.SharedLogInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Looks at a host directory that nobody has open, and changes nothing: for tools. Safe from any
 * thread; blocks in the disk.
 */
public final class HostLogInspector {
  private final Disk disk = new FileDisk();
  private final Path directory;

  /**
   * Reads no more than what kind of directory it is.
   *
   * @param directory that was given to {@code RaftHost.directory}
   * @throws StorageException if it is none, it cannot be read, or a living process holds it
   */
  public HostLogInspector(Path directory) throws StorageException {
    this.directory = directory;
    DirectoryInspector.requireNotHeld(directory.resolve(SegmentedStorage.LOCK));
    DirectoryInspector.requireNotHeld(directory.resolve(SharedLog.OWNER_FILE));
    try {
      if (!SharedLogInspection.isHostDirectory(disk, directory)) {
        throw new StorageException(
            directory + " is no host directory: a group's own one is read by tools log verify");
      }
    } catch (IOException e) {
      throw StorageException.of(directory + ": its identity cannot be read", e);
    }
  }

  /**
   * Reads the whole log as the next start of its host does, with every checksum.
   *
   * @return its groups, in the order of their ids
   * @throws StorageException with what is damaged and the ways out, if that start would refuse
   */
  public List<StoredGroup> read() throws StorageException {
    try {
      return SharedLogInspection.of(disk, directory);
    } catch (IOException e) {
      throw StorageException.of(directory + ": the log cannot be read", e);
    }
  }
}
