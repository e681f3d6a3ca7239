package io.bowline.raft.runtime.exec;

import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Decides whether a database that cannot be opened may heal (durability.md rule P12). The gate is
/// passed in a thread-local, because the application's factory stands between the group and the
/// database.
public interface HealingGate {
  /// Set only while a group's factory runs, on a host that may heal.
  ThreadLocal<@Nullable HealingGate> CURRENT = new ThreadLocal<>();

  /// Blocks until the group approves. The database must then keep its files, and throw `damage`
  /// from every read, until the node replaces it.
  ///
  /// @throws IOException if the database must stay as it is
  void awaitApproval(Path directory, StorageException damage) throws IOException;

  /// Durably counts a healing. Called just before the old files are deleted.
  void recordHealing(Path directory) throws IOException;
}
