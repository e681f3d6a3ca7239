package io.bowline.raft.storage.shared.offline;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.ReadErrors;
import io.bowline.raft.storage.shared.ReplicaList;
import io.bowline.raft.storage.shared.format.BlockHeader;
import io.bowline.raft.storage.shared.format.MetadataCodec;
import io.bowline.raft.storage.shared.format.RecordKind;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import io.bowline.raft.storage.shared.format.SegmentHeader;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The replicas of a corrupt host directory, as far as its intact blocks show them. No node serves
/// from it, because a skipped block may have held a vote or acknowledged entries. Writes nothing.
/// Not thread-safe; calls block on disk I/O.
public final class SalvagedLog {
  /// Two random IDs differ in so few bits with a probability of less than 10^-13.
  private static final int MAX_FLIPPED_BITS = 4;

  private final SegmentFiles segments;
  private final Map<Incarnation, SalvagedReplica> replicas = new LinkedHashMap<>();
  private final Set<Incarnation> destroyed = new LinkedHashSet<>();
  private final NavigableSet<Long> gapPositions = new TreeSet<>();
  private final List<String> gaps = new ArrayList<>();
  private final Map<Incarnation, byte[]> unverifiedIdentities = new LinkedHashMap<>();
  private boolean listsEveryGroup;

  private SalvagedLog(SegmentFiles segments) {
    this.segments = segments;
  }

  /// Reads the whole log. The directory must not be in use.
  ///
  /// @param cluster the directory's cluster; like `node`, it may be null if the identity file is
  ///   intact
  /// @throws IllegalArgumentException if the cluster and node are needed but missing
  public static SalvagedLog read(
      Disk disk, Path directory, @Nullable ClusterId cluster, @Nullable NodeId node)
      throws IOException {
    SharedLogManifest manifest = manifest(disk, directory, cluster, node);
    SalvagedLog log = new SalvagedLog(new SegmentFiles(disk, directory, manifest));
    try {
      new DamagedLogScan(log.segments, log.new Replayer()).run();
    } catch (NewerFormatException e) {
      throw new StorageException(e);
    }
    // A replica may have lost all its records, and still have a marker or a snapshot.
    ReplicaList list = new ReplicaList(disk, directory);
    list.replicas()
        .forEach((owner, group) -> {
          SalvagedReplica replica = log.replica(owner);
          if (replica != null) {
            replica.listedAs(group);
          }
        });
    log.listsEveryGroup = list.isCompleteFor(manifest);
    for (String name : disk.list(directory.resolve(SnapshotFiles.DIRECTORY))) {
      if (name.matches("[0-9a-f]{32}")) {
        log.replica(Incarnation.parse(name));
      }
    }
    log.replicas.forEach((owner, replica) -> replica.suggest(log.unverifiedIdentity(owner)));
    return log;
  }

  private static SharedLogManifest manifest(
      Disk disk, Path directory, @Nullable ClusterId cluster, @Nullable NodeId node)
      throws IOException {
    SharedLogManifest found;
    try {
      found = SharedLogManifest.read(disk, directory);
    } catch (IOException e) {
      ReadErrors.requireDamage(e);
      long id = directoryId(disk, directory);
      if (cluster == null || node == null) {
        throw new IllegalArgumentException(
            "the identity file of " + directory + " is unreadable: give --cluster and --node", e);
      }
      return new SharedLogManifest(cluster, node, id, Identity.Starts.first(0), 1, 0, 0);
    }
    String where = directory.toString();
    if (cluster != null) {
      Identity.requireSame(where, "cluster", found.cluster().value(), cluster.value());
    }
    if (node != null) {
      Identity.requireSame(where, "node", found.node().value(), node.value());
    }
    return found;
  }

  private static long directoryId(Disk disk, Path directory) throws IOException {
    Path log = directory.resolve(SegmentFiles.LOG);
    for (String name : disk.list(log)) {
      try (DiskFile file = disk.open(log.resolve(name))) {
        SegmentHeader header = SegmentHeader.read(file);
        if (header != null) {
          return header.directory();
        }
      }
    }
    throw new StorageException("no intact file identifies " + directory + " as a host directory");
  }

  public ClusterId cluster() {
    return segments.manifest().cluster();
  }

  public NodeId node() {
    return segments.manifest().node();
  }

  /// Returns whether the [ReplicaList] names exactly the replicas that may hold data.
  public boolean listsEveryGroup() {
    return listsEveryGroup;
  }

  /// Describes the parts of the log that are lost, in order.
  public List<String> gaps() {
    return List.copyOf(gaps);
  }

  /// Returns the replicas that are not known to be destroyed, the most recently written one first.
  /// If two belong to one group, the second was destroyed in a lost block.
  public List<SalvagedReplica> replicas() {
    return replicas.values().stream()
        .filter(replica -> !replica.isUnfinishedCopy())
        .sorted(Comparator.comparingLong(SalvagedReplica::lastPosition).reversed())
        .toList();
  }

  /// Returns the replicas of which only an identity record in a corrupt block remains.
  List<Incarnation> unverifiedReplicas() {
    return unverifiedIdentities.keySet().stream()
        .filter(this::isOwn)
        .filter(named -> replicas.keySet().stream().noneMatch(owner -> mayName(named, owner)))
        .filter(named -> destroyed.stream().noneMatch(owner -> mayName(named, owner)))
        .toList();
  }

  private boolean isOwn(Incarnation owner) {
    return owner.high() >>> Integer.SIZE == segments.manifest().id() >>> Integer.SIZE;
  }

  private static boolean mayName(Incarnation unverified, Incarnation owner) {
    return Long.bitCount(unverified.high() ^ owner.high())
            + Long.bitCount(unverified.low() ^ owner.low())
        <= MAX_FLIPPED_BITS;
  }

  /// Returns null for a destroyed replica, and for a peer or another directory's replica.
  private @Nullable SalvagedReplica replica(Incarnation owner) {
    return !isOwn(owner) || destroyed.contains(owner)
        ? null
        : replicas.computeIfAbsent(owner, id -> new SalvagedReplica(id, segments, gapPositions));
  }

  /// Finds a replica's identity from a corrupt block, even if the record's owner is corrupt.
  private @Nullable Identity unverifiedIdentity(Incarnation owner) {
    for (Map.Entry<Incarnation, byte[]> record : unverifiedIdentities.entrySet()) {
      if (mayName(record.getKey(), owner)) {
        try {
          return MetadataCodec.identity(record.getValue(), segments.manifest(), owner);
        } catch (RuntimeException _) {
          // This record holds the corrupt bytes.
        }
      }
    }
    return null;
  }

  private static boolean startsWithWholeRecord(ByteBuffer records) {
    int available = records.remaining() - RecordKind.HEADER_BYTES;
    int length = available < 0 ? -1 : records.getInt(records.position() + Integer.BYTES);
    return length >= 0 && length <= available;
  }

  private final class Replayer implements DamagedLogScan.Visitor {
    @Override
    public void block(ByteBuffer records, long logPosition) {
      while (records.hasRemaining()) {
        if (!startsWithWholeRecord(records)) {
          gap(
              logPosition + BlockHeader.HEADER_BYTES + records.position(),
              false,
              "the rest of a block, after a record with an invalid length");
          return;
        }
        RecordKind kind = RecordKind.of(records.getInt());
        byte[] content = new byte[records.getInt()];
        Incarnation owner = new Incarnation(records.getLong(), records.getLong());
        long position = logPosition + BlockHeader.HEADER_BYTES + records.position();
        records.get(content);
        SalvagedReplica replica = kind == RecordKind.PEER ? null : replica(owner);
        if (kind == RecordKind.DESTROYED) {
          destroyed.add(owner);
          replicas.remove(owner);
        } else if (replica != null) {
          try {
            replica.replay(kind, content, position);
          } catch (NewerFormatException e) {
            throw e;
          } catch (CorruptFrameException | RuntimeException e) {
            gap(position, false, "a record of replica " + owner + " (" + e.getMessage() + ")");
          }
        }
      }
    }

    /// Takes identities, but never entries or terms, from a corrupt block. The cleaner packs the
    /// identities of all idle groups into one block, and each is otherwise lost with its whole log.
    @Override
    public void corruptBlock(ByteBuffer records) {
      while (startsWithWholeRecord(records)) {
        int kind = records.getInt();
        byte[] content = new byte[records.getInt()];
        Incarnation owner = new Incarnation(records.getLong(), records.getLong());
        records.get(content);
        if (kind == RecordKind.IDENTITY.code()) {
          unverifiedIdentities.put(owner, content);
        }
      }
    }

    @Override
    public void gap(long logPosition, boolean isOneBlock, String description) {
      if (isOneBlock) {
        replicas.values().forEach(replica -> replica.onLostBlock(logPosition));
      }
      gapPositions.add(logPosition);
      gaps.add(description);
    }
  }
}
