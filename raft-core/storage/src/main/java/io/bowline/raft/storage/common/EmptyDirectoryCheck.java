package io.bowline.raft.storage.common;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.internal.DiskReserve;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Defines "empty directory" for every operation that creates storage. A directory is empty if it
/// holds no replica data: no identity, term and vote, peers, log or snapshot. Anything else, such
/// as `lost+found`, a lock file or the application's own files, does not count.
public final class EmptyDirectoryCheck {
  private static final String LOG = "log";
  private static final List<String> DATA_FILES =
      List.of("ballot", "ballot.copy", "identity", "peers");

  private static final List<String> EXPECTED_NAMES =
      List.of(
          "lost+found",
          "set-aside",
          "destroyed",
          "identity.tmp",
          BootFile.NAME,
          BootFile.TEMP_NAME,
          DirectoryLock.LOCK,
          DirectoryLock.OWNER,
          DiskReserve.NAME);

  private EmptyDirectoryCheck() {}

  /// Returns the names of the directory's children that hold replica data. Writes nothing.
  public static List<String> findData(Disk disk, Path directory) throws IOException {
    List<String> found = new ArrayList<>();
    for (String name : DATA_FILES) {
      if (disk.exists(directory.resolve(name))) {
        found.add(name);
      }
    }
    if (!disk.list(directory.resolve(LOG)).isEmpty()) {
      found.add(LOG);
    }
    // A host directory keeps each replica's snapshots in a folder named after its incarnation.
    if (disk.list(directory.resolve(SnapshotFiles.DIRECTORY)).stream()
        .anyMatch(name -> name.matches(".*\\.snapshot|[0-9a-f]{32}"))) {
      found.add(SnapshotFiles.DIRECTORY);
    }
    return found;
  }

  /// Like [#findData], but also lists files that come from neither Bowline nor the file system.
  /// Offline commands refuse those too, because they suggest a mistyped path.
  public static List<String> findDataOrUnrelatedFiles(Disk disk, Path directory)
      throws IOException {
    List<String> found = new ArrayList<>();
    for (String name : disk.list(directory)) {
      boolean isHarmless =
          DirectoryFiles.SUBDIRECTORIES.contains(name)
              ? disk.list(directory.resolve(name)).isEmpty()
              : EXPECTED_NAMES.contains(name);
      if (!isHarmless) {
        found.add(name);
      }
    }
    return found;
  }
}
