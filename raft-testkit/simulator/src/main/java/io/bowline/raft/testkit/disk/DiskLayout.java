package io.bowline.raft.testkit.disk;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The simulator's knowledge of the files in [Names#DIRECTORY]. Implementations parse them
/// according to docs/design/formats.md, independently of the production readers.
///
/// An `owner` parameter is the incarnation of the replica under test.
public sealed interface DiskLayout permits GroupDirectoryFiles, HostDirectoryFiles {
  static DiskLayout of(StorageLayout layout) {
    return layout == StorageLayout.HOST_DIRECTORY
        ? new HostDirectoryFiles()
        : new GroupDirectoryFiles();
  }

  /// Returns whether a directory holds snapshots, in either layout.
  static boolean holdsSnapshots(@Nullable Path directory) {
    // Compare text first, because this runs for every write and path operations allocate.
    if (directory == null || !directory.toString().contains(SnapshotFiles.DIRECTORY)) {
      return false;
    }
    Path parent = directory.getParent();
    return directory.endsWith(SnapshotFiles.DIRECTORY)
        || (parent != null && parent.endsWith(SnapshotFiles.DIRECTORY));
  }

  /// Returns whether a file is a log segment, in either layout.
  static boolean isSegment(Path file) {
    return file.toString().endsWith(".log");
  }

  /// Returns the storage of the group under test, without a host. Every call completes at once.
  StorageProvider openOffline(Disk disk, NodeId node, StorageOptions options, Prng random)
      throws StorageException;

  /// Gives the replica a new incarnation and keeps its log (identity.md rule 16).
  void renew(Disk disk, Prng random) throws IOException;

  Path snapshotDirectory(Incarnation owner);

  /// Returns the files that each hold a copy of the term and vote; none if the log holds them.
  List<Path> ballotFiles();

  /// Returns whether every log block starts a new page.
  boolean alignsBlocksToPages(StorageOptions options);

  /// Returns whether other writes go to the replica's log too: those of other groups, metadata and
  /// the cleaner. A storage call then only queues its write.
  boolean sharesLog();

  /// Examines the bytes `[from, to)` that were just written, during a storage call that saves
  /// either the term and vote or entries.
  ///
  /// @param ballot the term and vote that the call saves, or null if it saves entries
  /// @return where the bytes of that call end, or `from` if the write is unrelated to it. A block
  ///   can end after `to`, if it ends with zeros or is written in pieces
  long endOfOwnWrite(
      SimulatedFile file, long from, long to, Incarnation owner, @Nullable Ballot ballot);

  /// Checks that an idle log records that its entries were fsynced (durability.md rule D-c).
  ///
  /// @param last the log's last index
  /// @param commit the commit index of the last append
  /// @return the violation, or `null` if there is none
  @Nullable String checkIdleLog(SimulatedDisk disk, Incarnation owner, long last, long commit);
}
