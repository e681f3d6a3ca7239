package io.bowline.raft.storage.common;

import java.nio.file.Path;

/** Names the two parts of the directory of a group that has a {@code StateMachineFactory}. */
public final class ServiceDirectory {
  private ServiceDirectory() {}

  /** Returns the replica's data directory, which the offline commands take. */
  public static Path log(Path directory) {
    return directory.resolve("raft");
  }

  /** Returns the directory of the state machine's own files. */
  public static Path database(Path directory) {
    return directory.resolve("database");
  }
}
