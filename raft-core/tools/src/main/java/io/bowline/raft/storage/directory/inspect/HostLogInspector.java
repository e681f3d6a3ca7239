package io.bowline.raft.storage.directory.inspect;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.common.DirectoryLock;
import io.bowline.raft.storage.common.StoredGroup;
import io.bowline.raft.storage.directory.rebuild.UnfinishedRebuild;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Read-only access to the shared log of a stopped host, for tools. Thread-safe; calls block on
/// disk I/O.
public final class HostLogInspector {
  private final Disk disk = FileDisk.forReading();
  private final Path directory;

  /// Checks that the path is a host directory, without reading its log.
  ///
  /// @param directory the path given to `RaftHost.directory`
  /// @throws StorageException if it is not a host directory, is unreadable or is in use
  public HostLogInspector(Path directory) throws StorageException {
    this.directory = directory;
    DirectoryLock.requireNotHeld(directory);
    UnfinishedRebuild.requireInspectable(disk, directory, false);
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

  /// Returns whether the path is a host directory, running or not; false if it is unreadable.
  public static boolean isHostDirectory(Path directory) {
    try {
      return SharedLogInspection.isHostDirectory(FileDisk.forReading(), directory);
    } catch (IOException _) {
      return false;
    }
  }

  /// Verifies the entire log like [#read()], and returns one group's entries.
  ///
  /// @throws IllegalArgumentException if the directory does not store the group
  public LogInspector.Log read(GroupId group) throws StorageException {
    try {
      SharedLogInspection log = SharedLogInspection.open(disk, directory);
      if (!log.contains(group)) {
        throw new IllegalArgumentException(StoredGroup.noSuchGroup(group));
      }
      StoredGroup stored = log.group(group);
      return new LogInspector.Log(
          log.report(stored),
          stored.log().before().index() + 1,
          stored.log().last().index(),
          (first, maxBytes) -> log.read(group, first, maxBytes),
          () -> {});
    } catch (IOException e) {
      throw StorageException.of(directory + ": the log cannot be read", e);
    }
  }

  /// Reads the entire log and verifies every checksum, as a starting host does.
  ///
  /// @return the stored groups, sorted by ID
  /// @throws StorageException if a host could not start on this log; the message describes the
  ///   corruption and the remedy
  public List<StoredGroup> read() throws StorageException {
    try {
      return SharedLogInspection.of(disk, directory);
    } catch (IOException e) {
      throw StorageException.of(directory + ": the log cannot be read", e);
    }
  }
}
