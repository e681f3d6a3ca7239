package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.Fields;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Lists the replicas in a corrupt host directory, without changing it. A rebuild needs the list
 * because peers cannot report a group that exists only on this host.
 *
 * <p>Unlike recovery, this scan continues after a corrupt block, and even takes replica IDs from
 * it. That is safe because no data is served from the result: an ID that was misread can at worst
 * prevent the rebuild.
 */
public final class DamagedLogInventory {
  private static final int BLOCK_EPOCH_OFFSET = 8;

  private final SharedLogManifest manifest;
  private final Set<Incarnation> withData = new LinkedHashSet<>();
  private final Set<Incarnation> destroyed = new LinkedHashSet<>();
  private final Map<Incarnation, GroupId> groups = new LinkedHashMap<>();

  private final Set<Incarnation> seen = new LinkedHashSet<>();

  /**
   * IDs found in an intact block or in two records. A replica with data has several records, so any
   * other ID is itself corrupt, and no peer could ever account for it.
   */
  private final Set<Incarnation> confirmed = new LinkedHashSet<>();

  private DamagedLogInventory(SharedLogManifest manifest) {
    this.manifest = manifest;
  }

  /** Scans the log. Fails if neither the identity file nor any segment header is intact. */
  public static DamagedLogInventory read(Disk disk, Path directory, ClusterId cluster, NodeId node)
      throws IOException {
    Path log = directory.resolve(SegmentFiles.LOG);
    List<Path> segments =
        disk.list(log).stream().filter(name -> name.endsWith(".log")).map(log::resolve).toList();
    SharedLogManifest manifest;
    try {
      manifest = SharedLogManifest.read(disk, directory);
    } catch (StorageException e) {
      if (!e.isCorrupt()) {
        throw e;
      }
      long id = directoryId(disk, segments);
      manifest = new SharedLogManifest(cluster, node, id, Identity.Starts.first(0), 1, 0, 0);
    }
    DamagedLogInventory inventory = new DamagedLogInventory(manifest);
    Path first = log.resolve(SegmentFiles.name(manifest.firstSegment()));
    for (Path segment : segments) {
      if (segment.compareTo(first) >= 0) {
        try (DiskFile file = disk.open(segment)) {
          inventory.scanSegment(file);
        }
      }
    }
    return inventory;
  }

  private static long directoryId(Disk disk, List<Path> segments) throws IOException {
    for (Path segment : segments) {
      try (DiskFile file = disk.open(segment)) {
        SegmentHeader header = SegmentHeader.read(file);
        if (header != null) {
          return header.directory();
        }
      }
    }
    throw new StorageException("no intact file identifies the host directory");
  }

  private void scanSegment(DiskFile file) throws IOException {
    SegmentHeader header = SegmentHeader.read(file);
    long size = file.size();
    long at = BlockHeader.PAGE;
    while (at < size) {
      // Take the epoch from the block itself, because the segment header may be corrupt.
      ByteBuffer epoch = Fields.buffer(Long.BYTES);
      file.read(epoch, at + BLOCK_EPOCH_OFFSET);
      BlockHeader block = BlockHeader.read(file, epoch.getLong(0), at);
      long records = at + BlockHeader.HEADER_BYTES;
      if (block == null) {
        scanRecords(file, records, size, false);
        at += BlockHeader.PAGE;
      } else {
        // A block of another epoch is left over from an earlier use of the file.
        if (header == null || header.epoch() == epoch.getLong(0)) {
          scanRecords(file, records, records + block.length(), block.records(file) != null);
        }
        at = block.end();
      }
    }
  }

  private void scanRecords(DiskFile file, long from, long end, boolean intact) throws IOException {
    ByteBuffer header = Fields.buffer(RecordKind.HEADER_BYTES);
    long at = from;
    while (at < end && file.read(header.clear(), at) == RecordKind.HEADER_BYTES) {
      int kind = header.getInt(0);
      int length = header.getInt(4);
      Incarnation owner = new Incarnation(header.getLong(8), header.getLong(16));
      at += RecordKind.HEADER_BYTES;
      if (length < 0 || length > end - at || owner.high() == 0) {
        return;
      }
      if (!seen.add(owner) || intact) {
        confirmed.add(owner);
      }
      if (kind == RecordKind.DESTROYED.code() && length == 0) {
        destroyed.add(owner);
      } else if (kind == RecordKind.IDENTITY.code() && intact) {
        byte[] content = new byte[length];
        file.read(ByteBuffer.wrap(content), at);
        groups.put(owner, MetadataCodec.identity(content, manifest, owner).group());
      } else if (owns(owner) && (kind == RecordKind.BALLOT.code() || isLog(kind))) {
        withData.add(owner);
      }
      at += length;
    }
  }

  private static boolean isLog(int kind) {
    return kind == RecordKind.APPEND.code()
        || kind == RecordKind.MOVED.code()
        || kind == RecordKind.BEGIN.code();
  }

  /** Returns whether this directory issued the incarnation; see {@link ReplicaIdentities}. */
  public boolean owns(Incarnation replica) {
    return replica.high() >>> Integer.SIZE == manifest.id() >>> Integer.SIZE;
  }

  /** Returns the replicas that have stored a term or entries, each with a name for messages. */
  public Map<Incarnation, String> replicas() {
    Map<Incarnation, String> replicas = new LinkedHashMap<>();
    for (Incarnation owner : withData) {
      if (confirmed.contains(owner) && !destroyed.contains(owner)) {
        GroupId group = groups.get(owner);
        replicas.put(owner, group == null ? "replica " + owner : "group '" + group + "'");
      }
    }
    return replicas;
  }
}
