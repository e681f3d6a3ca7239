package io.bowline.raft.storage.common;

import java.nio.file.Path;
import java.util.List;

/// Names the two parts of the directory of a group that has a `StateMachineFactory`.
public final class ServiceDirectory {
  private ServiceDirectory() {}

  /// Returns the replica's data directory, which the offline commands take.
  public static Path log(Path directory) {
    return directory.resolve("raft");
  }

  /// Returns where a log ends up if its path has one `raft` too many, or one too few.
  public static List<Path> oneLevelOff(Path log) {
    Path parent = log.getParent();
    return parent != null && log.equals(log(parent))
        ? List.of(log(log), parent)
        : List.of(log(log));
  }

  /// Returns the directory of the state machine's own files.
  public static Path database(Path directory) {
    return directory.resolve("database");
  }
}
