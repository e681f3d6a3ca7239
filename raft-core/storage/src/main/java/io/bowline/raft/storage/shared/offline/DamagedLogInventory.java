package io.bowline.raft.storage.shared.offline;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.shared.ReplicaList;
import io.bowline.raft.storage.shared.SharedLogRecovery;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import io.bowline.raft.storage.shared.format.SegmentHeader;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The replicas in a corrupt host directory. A rebuild needs all of them, because peers cannot
/// report a group that exists only on this host, or whose other hosts are down.
///
/// A damaged part of the log may have held every record of a replica. The inventory is therefore
/// complete only with a complete [ReplicaList], or a log that is intact apart from its manifest. It
/// also counts every snapshot directory.
///
/// @param replicas a name for messages, by incarnation
/// @param isComplete false if the damage may hide further replicas
public record DamagedLogInventory(
    long directoryId, Map<Incarnation, String> replicas, boolean isComplete) {
  /// Reads the directory without changing it.
  ///
  /// @throws StorageException if no intact file identifies the directory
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
    Map<Incarnation, String> replicas = new LinkedHashMap<>();
    if (!isComplete) {
      try {
        new SharedLogRecovery(new SegmentFiles(disk, directory, manifest))
            .readInPlace()
            .groups()
            .forEach((group, log) -> groups.put(log.owner, group));
        isComplete = true;
      } catch (StorageException _) {
        // The log is corrupt.
        SalvagedLog remains = SalvagedLog.read(disk, directory, cluster, node);
        remains.unverifiedReplicas().forEach(one -> replicas.put(one, "replica " + one));
        for (SalvagedReplica replica : remains.replicas()) {
          GroupId group = replica.group();
          replicas.put(
              replica.incarnation(), group == null ? replica.name() : "group '" + group + "'");
        }
      }
    }
    groups.forEach((replica, group) -> replicas.put(replica, "group '" + group + "'"));
    Path snapshots = directory.resolve(SnapshotFiles.DIRECTORY);
    for (String name : disk.list(snapshots)) {
      if (name.matches("[0-9a-f]{32}")) {
        replicas.putIfAbsent(Incarnation.parse(name), "the replica in " + snapshots.resolve(name));
      }
    }
    return new DamagedLogInventory(manifest.id(), replicas, isComplete);
  }

  /// Stands in for a corrupt manifest, and lists all segment files except the spare.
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
          long newest = numbers.getLast();
          return new SharedLogManifest(
              cluster,
              node,
              header.directory(),
              Identity.Starts.first(0),
              numbers.getFirst(),
              newest,
              0);
        }
      }
    }
    throw new StorageException("no intact file identifies the host directory");
  }

  /// Returns whether this directory issued the incarnation; see `ReplicaIdentities`.
  public boolean owns(Incarnation replica) {
    return replica.high() >>> Integer.SIZE == directoryId >>> Integer.SIZE;
  }
}
