package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.StoredGroup;
import io.bowline.raft.storage.shared.SharedLogInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Read-only access to the shared log of a stopped host, for tools. Thread-safe; calls block on disk
 * I/O.
 */
public final class HostLogInspector {
  private final Disk disk = new FileDisk();
  private final Path directory;

  /**
   * Checks that the path is a host directory, without reading its log.
   *
   * @param directory the path given to {@code RaftHost.directory}
   * @throws StorageException if it is not a host directory, is unreadable or is in use
   */
  public HostLogInspector(Path directory) throws StorageException {
    this.directory = directory;
    DirectoryInspector.requireNotHeld(directory);
    try {
      if (!SharedLogInspection.isHostDirectory(disk, directory)) {
        throw new StorageException(
            directory
                + " is not a host directory. For a single-group directory, use bowline "
                + "log verify");
      }
    } catch (IOException e) {
      throw StorageException.of(directory + ": its identity cannot be read", e);
    }
  }

  /**
   * Reads the entire log and verifies every checksum, as a starting host does.
   *
   * @return the stored groups, sorted by ID
   * @throws StorageException if a host could not start on this log; the message describes the
   *     corruption and the remedy
   */
  public List<StoredGroup> read() throws StorageException {
    try {
      return SharedLogInspection.of(disk, directory);
    } catch (IOException e) {
      throw StorageException.of(directory + ": the log cannot be read", e);
    }
  }
}
