package io.bowline.raft;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.common.ServiceDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/// Tracks where the replicas of a host's directories keep their databases, for the default of
/// [GroupFactory#destroyed]. Asking the factory again is the last resort, because it may create a
/// state machine, or may no longer know the group.
///
/// Thread-safe.
final class ReplicaDatabases {
  /// The database of each replica that has opened and is not destroyed, or empty if it has none.
  private final Map<GroupId, Optional<Path>> opened = new ConcurrentHashMap<>();

  void onOpened(GroupBuilder<?, ?> replica) {
    opened.put(replica.group, databaseOf(replica));
  }

  void onDestroyed(GroupId group) {
    opened.remove(group);
  }

  /// Durably empties the group's database. The directory stays, because it may be a mount point.
  void empty(GroupId group, Supplier<GroupBuilder<?, ?>> description) throws IOException {
    Optional<Path> found = opened.get(group);
    Path database = (found != null ? found : databaseOf(description.get())).orElse(null);
    // A state machine's files are always local, whatever disk the host has.
    Disk disk = FileDisk.forReading();
    if (database == null || !disk.exists(database)) {
      return;
    }
    for (var other : opened.entrySet()) {
      if (!other.getKey().equals(group) && other.getValue().equals(Optional.of(database))) {
        throw new IOException(
            "%s is also the database of group '%s'. Give each group a directory of its own"
                .formatted(database, other.getKey()));
      }
    }
    for (String name : disk.list(database)) { // Throws if the database is a symbolic link.
      DirectorySnapshot.delete(database.resolve(name));
    }
    disk.syncDirectory(database);
  }

  private static Optional<Path> databaseOf(GroupBuilder<?, ?> replica) {
    return Optional.ofNullable(replica.factory == null ? null : replica.home)
        .map(home -> ServiceDirectory.database(home).toAbsolutePath().normalize());
  }
}
