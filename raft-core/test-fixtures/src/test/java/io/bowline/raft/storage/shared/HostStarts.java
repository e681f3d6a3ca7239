package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.storage.Identity.Starts;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.UnaryOperator;

/// Lets tests in other packages age a host directory.
public final class HostStarts {
  private HostStarts() {}

  /// Replaces the history of starts in the manifest, and touches no other file.
  public static void update(Disk disk, Path directory, UnaryOperator<Starts> change)
      throws IOException {
    SharedLogManifest old = SharedLogManifest.read(disk, directory);
    new SharedLogManifest(
            old.cluster(),
            old.node(),
            old.id(),
            change.apply(old.starts()),
            old.firstSegment(),
            old.newestSegment(),
            old.durableBlock())
        .publish(disk, directory);
  }
}
