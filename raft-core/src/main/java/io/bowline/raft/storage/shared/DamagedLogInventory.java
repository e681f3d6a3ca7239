package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The replicas in a corrupt host directory. A rebuild needs all of them, because peers cannot
 * report a group that exists only on this host, or whose other hosts are down.
 *
 * <p>A damaged part of the log may have held every record of a replica. The inventory therefore
 * needs a complete {@link ReplicaList}, or a log that is intact apart from its manifest. It also
 * counts every snapshot directory.
 *
 * @param replicas a name for messages, by incarnation
 */
public record DamagedLogInventory(long directoryId, Map<Incarnation, String> replicas) {
  /**
   * Reads the directory without changing it.
   *
   * @throws StorageException if the files cannot prove which replicas it holds
   */
  public static DamagedLogInventory read(Disk disk, Path directory, ClusterId cluster, NodeId node)
      throws IOException {
    ReplicaList list = new ReplicaList(disk, directory);
    Map<Incarnation, GroupId> groups = list.replicas();
    SharedLogManifest manifest;
    boolean isComplete;
    try {
      manifest = SharedLogManifest.read(disk, directory);
      isComplete = list.isCompleteFor(manifest);
    } catch (StorageException e) {
      if (!e.isCorrupt()) {
        throw e;
      }
      manifest = manifestOfSegments(disk, directory, cluster, node);
      isComplete =
          list.isCompleteForDamaged(SharedLogManifest.readUnverifiedNonce(disk, directory));
    }
    if (!isComplete) {
      readLog(new SegmentFiles(disk, directory, manifest))
          .groups()
          .forEach((group, log) -> groups.put(log.owner, group));
    }
    Map<Incarnation, String> replicas = new LinkedHashMap<>();
    groups.forEach((replica, group) -> replicas.put(replica, "group '" + group + "'"));
    Path snapshots = directory.resolve(SnapshotFiles.DIRECTORY);
    for (String name : disk.list(snapshots)) {
      if (name.matches("[0-9a-f]{32}")) {
        replicas.putIfAbsent(Incarnation.parse(name), "the replica in " + snapshots.resolve(name));
      }
    }
    return new DamagedLogInventory(manifest.id(), replicas);
  }

  private static LiveRecordIndex readLog(SegmentFiles segments) throws IOException {
    try {
      return new SharedLogRecovery(segments).readInPlace();
    } catch (StorageException e) {
      throw new StorageException(
          "its list of replicas is missing or out of date, as after an older release has run. The"
              + " damaged part of the log may therefore hold the only copy of a group",
          e);
    }
  }

  /** Stands in for a corrupt manifest, and lists all segment files except the spare. */
  private static SharedLogManifest manifestOfSegments(
      Disk disk, Path directory, ClusterId cluster, NodeId node) throws IOException {
    Path log = directory.resolve(SegmentFiles.LOG);
    List<Long> numbers =
        disk.list(log).stream()
            .filter(name -> name.matches("0{10}[0-9]{10}\\.log"))
            .map(name -> Long.parseLong(name, 0, 20, 10))
            .filter(number -> number > 0)
            .toList();
    for (long number : numbers) {
      try (DiskFile file = disk.open(log.resolve(SegmentFiles.name(number)))) {
        SegmentHeader header = SegmentHeader.read(file);
        if (header != null && header.number() == number) {
          long newest = numbers.get(numbers.size() - 1);
          return new SharedLogManifest(
              cluster,
              node,
              header.directory(),
              Identity.Starts.first(0),
              numbers.get(0),
              newest,
              0);
        }
      }
    }
    throw new StorageException("no intact file identifies the host directory");
  }

  /** Returns whether this directory issued the incarnation; see {@link ReplicaIdentities}. */
  public boolean owns(Incarnation replica) {
    return replica.high() >>> Integer.SIZE == directoryId >>> Integer.SIZE;
  }
}
