package io.bowline.raft.storage.shared.offline;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.common.StoredGroup;
import io.bowline.raft.storage.shared.ExtentReader;
import io.bowline.raft.storage.shared.GroupLogIndex;
import io.bowline.raft.storage.shared.LiveRecordIndex;
import io.bowline.raft.storage.shared.ReplicaList;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.shared.SharedLogRecovery;
import io.bowline.raft.storage.shared.format.EntryExtent;
import io.bowline.raft.storage.shared.format.MetadataCodec;
import io.bowline.raft.storage.shared.format.RecordKind;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// A read-only view of a stopped host's directory, as the next start would recover it.
public final class SharedLogInspection {
  private final SegmentFiles segments;
  private final SharedLogRecovery recovery;
  private final LiveRecordIndex contents;

  SharedLogInspection(SegmentFiles segments, SharedLogRecovery recovery, LiveRecordIndex contents) {
    this.segments = segments;
    this.recovery = recovery;
    this.contents = contents;
  }

  /// Verifies and indexes the whole log. The directory must not be in use.
  public static SharedLogInspection open(Disk disk, Path directory) throws IOException {
    SegmentFiles segments =
        new SegmentFiles(disk, directory, SharedLogManifest.read(disk, directory));
    SharedLogRecovery recovery = new SharedLogRecovery(segments);
    LiveRecordIndex contents = recovery.readInPlace();
    ReplicaList listed = new ReplicaList(disk, directory);
    if (listed.isCompleteFor(segments.manifest())) {
      listed.requireAllIn(contents);
    }
    return new SharedLogInspection(segments, recovery, contents);
  }

  /// Returns the stored groups, sorted by ID. The directory must not be in use.
  public static List<StoredGroup> of(Disk disk, Path directory) throws IOException {
    SharedLogInspection log = open(disk, directory);
    return log.groups().stream().map(log::group).toList();
  }

  /// Returns whether the directory has an identity file with the magic number of a host.
  public static boolean isHostDirectory(Disk disk, Path directory) throws IOException {
    return SharedLog.exists(disk, directory) && SharedLogManifest.existsIn(disk, directory);
  }

  /// Returns the IDs of the stored groups, in order.
  public List<GroupId> groups() {
    return List.copyOf(contents.groups().keySet());
  }

  public boolean contains(GroupId group) {
    return contents.group(group) != null;
  }

  /// Returns the state of a group, which must exist.
  public StoredGroup group(GroupId group) {
    GroupLogIndex log = Objects.requireNonNull(contents.group(group));
    byte[] identity = Objects.requireNonNull(contents.metadata.get(log.owner, RecordKind.IDENTITY));
    return new StoredGroup(
        MetadataCodec.identity(identity, segments.manifest(), log.owner),
        MetadataCodec.ballot(contents.metadata.get(log.owner, RecordKind.BALLOT)),
        log.shape(),
        log.bytes());
  }

  /// Returns the last boot ID that the directory remembers of each peer's directory.
  public Map<Incarnation, BootId> peerBootIds() {
    return contents.peerBootIds();
  }

  /// Returns the report that the group would get at the next start.
  public RecoveryReport report(StoredGroup group) {
    return recovery.report(
        group.log().last().index() - group.log().before().index(), group.bytes());
  }

  /// Reads about `maxBytes` of a group's entries. The result is empty outside its log.
  public EntryBatch read(GroupId group, long firstIndex, long maxBytes) throws StorageException {
    GroupLogIndex log = Objects.requireNonNull(contents.group(group));
    List<EntryBatch> parts = new ArrayList<>();
    try (ExtentReader reader = new ExtentReader(segments)) {
      for (EntryExtent extent : log.extentsFrom(firstIndex, maxBytes)) {
        parts.add(reader.read(log, extent));
      }
    } catch (IOException e) {
      throw StorageException.of("cannot read the entries of group '" + group + "'", e);
    }
    return EntryBatch.join(parts);
  }

  /// Returns the directory for a replica's snapshots, which need not exist.
  public Path snapshotDirectory(Incarnation replica) {
    return segments.directory.resolve(SnapshotFiles.DIRECTORY).resolve(replica.toString());
  }
}
