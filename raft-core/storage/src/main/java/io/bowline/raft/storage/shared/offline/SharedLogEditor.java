package io.bowline.raft.storage.shared.offline;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.PeriodicSyncFile;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.common.BootFile;
import io.bowline.raft.storage.common.FileTrees;
import io.bowline.raft.storage.shared.GroupLogIndex;
import io.bowline.raft.storage.shared.PendingWrite;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.shared.format.BlockBuilder;
import io.bowline.raft.storage.shared.format.EntryExtentList;
import io.bowline.raft.storage.shared.format.MetadataCodec;
import io.bowline.raft.storage.shared.format.RecordKind;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import io.bowline.raft.storage.snapshot.ReplicaMarks;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// Installs new replicas in a stopped host's directory, for the disaster, renew and restore
/// commands.
///
/// Every record belongs to one incarnation, so a new replica needs its own copy of the entries. The
/// copy is built under a temporary group ID, and fenced so that it can never run. One block then
/// destroys the old replica and gives the copy the real group ID. A crash therefore leaves either
/// the old replica or the new one. The next editor deletes an unfinished copy.
///
/// Holds the directory's lock. Not thread-safe; calls block on disk I/O.
public final class SharedLogEditor implements AutoCloseable {
  /// Stored, and compared by later releases, so the text must not change.
  private static final String UNFINISHED =
      "an interrupted recover, renew or restore left this partial copy: run the command again";

  private static final int COPY_BYTES = 1 << 20;

  /// The log of a new replica.
  ///
  /// @param before the entry just before the first one
  /// @param time the replicated time of `before`, which matters only if the log is empty
  /// @param copyUpTo the last index to copy from the group's old replica
  /// @param appended entries that follow the copied ones; may be empty
  public record NewLog(EntryId before, long time, long copyUpTo, EntryBatch appended) {}

  /// Supplies the entries to copy.
  public interface EntrySource {
    /// Returns at least one entry, starting at `first`.
    EntryBatch read(long first) throws StorageException;
  }

  private final SharedLog log;
  private final SharedLogInspection view;

  private SharedLogEditor(SharedLog log) {
    this.log = log;
    this.view = new SharedLogInspection(log.segments, log.recovery, log.contents);
    // The directory may be an old copy that no peer has detected yet. New replicas must not share
    // its history of starts.
    log.identities.switchPrefix();
  }

  /// Opens an existing host directory.
  public static SharedLogEditor open(Disk disk, Path directory, RandomGenerator random)
      throws IOException {
    SharedLogManifest manifest = SharedLogManifest.read(disk, directory);
    return open(disk, directory, manifest.cluster(), manifest.node(), random);
  }

  /// Opens the host directory of this node, or creates it.
  public static SharedLogEditor open(
      Disk disk, Path directory, ClusterId cluster, NodeId node, RandomGenerator random)
      throws IOException {
    // The cleaner never runs, so that entries stay in place while they are copied.
    SharedLog.Dependencies dependencies =
        new SharedLog.Dependencies(disk, Runnable::run, _ -> {}, random);
    SharedLogEditor editor =
        new SharedLogEditor(
            SharedLog.open(directory, cluster, node, StorageOptions.defaults(), dependencies));
    try {
      // Replicas are swapped atomically, which their markers cannot be. The next start lists them.
      editor.log.replicaList.invalidate();
      for (GroupId group : editor.view.groups()) {
        if (isUnfinished(editor.view.group(group).identity())) {
          editor.log.destroy(group);
        }
      }
    } catch (IOException | RuntimeException e) {
      editor.close();
      throw e;
    }
    return editor;
  }

  /// Returns whether this is the identity of a partial copy that an interrupted editor left.
  public static boolean isUnfinished(Identity identity) {
    return UNFINISHED.equals(identity.fence());
  }

  /// Returns a view that reflects this editor's changes.
  public SharedLogInspection view() {
    return view;
  }

  public Incarnation newIncarnation() {
    return log.identities.newIncarnation();
  }

  /// Durably copies a snapshot file for a replica that will be installed. If the replica is never
  /// installed, the next start deletes the copy.
  public void copySnapshot(Path snapshot, Incarnation to) throws IOException {
    Disk disk = log.segments.disk;
    Path directory = view.snapshotDirectory(to);
    disk.createDirectories(directory);
    try (DiskFile source = disk.open(snapshot);
        DiskFile copy =
            new PeriodicSyncFile(disk.create(directory.resolve(snapshot.getFileName())))) {
      FileTrees.copy(source, copy);
    }
    disk.syncDirectory(directory);
  }

  /// Atomically makes `identity` the group's replica, and deletes the old replica if there is one.
  /// The new replica's snapshots must already be durable.
  public void install(Identity identity, Ballot ballot, NewLog entries, EntrySource source)
      throws StorageException {
    GroupId group = identity.group();
    Incarnation owner = identity.incarnation();
    GroupLogIndex copy = beginCopy(identity, ballot, entries);
    for (long next = entries.before().index() + 1; next <= entries.copyUpTo(); ) {
      List<EntryBatch> parts = new ArrayList<>();
      for (long bytes = 0; bytes < COPY_BYTES && next <= entries.copyUpTo(); ) {
        EntryBatch read = source.read(next);
        parts.add(read.range(next, Math.min(read.lastIndex(), entries.copyUpTo())));
        bytes += read.byteLength();
        next = read.lastIndex() + 1;
      }
      append(copy, EntryBatch.join(parts));
    }
    if (!entries.appended().isEmpty()) {
      append(copy, entries.appended());
    }

    GroupLogIndex old = log.contents.group(group);
    if (old != null) {
      copyRestoreMarker(view.snapshotDirectory(old.owner), owner);
    }
    byte[] encoded = MetadataCodec.encode(identity);
    Consumer<BlockBuilder> swap =
        block -> {
          if (old != null) {
            block.add(RecordKind.DESTROYED, old.owner, new byte[0]);
            log.contents.remove(group, old);
          }
          log.contents.metadata.put(block, owner, RecordKind.IDENTITY, encoded);
          log.contents.add(group, copy);
        };
    write(owner, 2 * RecordKind.HEADER_BYTES + encoded.length, swap, true);
    if (old != null) {
      log.removeSnapshots(old.owner.toString());
    }
  }

  /// Deletes the group's replica, if there is one.
  public void remove(GroupId group) throws StorageException {
    log.destroy(group);
  }

  /// Returns the marks of a replica that will be installed.
  public ReplicaMarks marks(Incarnation of) throws IOException {
    return log.snapshots(of).marks();
  }

  /// The new replica keeps the old one's database, and so must distrust it for the same reason.
  public void copyRestoreMarker(Path from, Incarnation to) throws StorageException {
    try {
      if (new SnapshotFiles(log.segments.disk, from, 0).marks().isRestoring()) {
        marks(to).setRestoring(true);
      }
    } catch (IOException e) {
      throw StorageException.of("cannot list the snapshots in " + from, e);
    }
  }

  private GroupLogIndex beginCopy(Identity identity, Ballot ballot, NewLog entries)
      throws StorageException {
    Incarnation owner = identity.incarnation();
    byte[] temporary =
        MetadataCodec.encode(
            Identity.begun(
                    identity.cluster(),
                    GroupId.of("unfinished-" + owner),
                    identity.node(),
                    owner,
                    identity.list(),
                    Founding.JOINING,
                    0)
                .fencedBecause(UNFINISHED));
    byte[] termAndVote = MetadataCodec.encode(ballot);
    byte[] start =
        MetadataCodec.encode(new MetadataCodec.LogStart(entries.before(), entries.time()));
    Consumer<BlockBuilder> records =
        block -> {
          log.contents.metadata.put(block, owner, RecordKind.IDENTITY, temporary);
          log.contents.metadata.put(block, owner, RecordKind.BALLOT, termAndVote);
          log.contents.metadata.put(block, owner, RecordKind.BEGIN, start);
        };
    int bytes = 3 * RecordKind.HEADER_BYTES + temporary.length + termAndVote.length + start.length;
    write(owner, bytes, records, false);
    return new GroupLogIndex(
        owner,
        new LogShape(entries.before(), List.of(), List.of(), entries.time()),
        new EntryExtentList(),
        log.contents.liveBytes);
  }

  private void append(GroupLogIndex copy, EntryBatch batch) throws StorageException {
    copy.validate(List.of(batch));
    int bytes = Math.toIntExact(RecordKind.HEADER_BYTES + batch.byteLength());
    write(copy.owner, bytes, block -> copy.append(block, batch), false);
  }

  private void write(
      Incarnation owner, int bytes, Consumer<BlockBuilder> records, boolean needsProof)
      throws StorageException {
    log.commitWriter.writeBlocking(new PendingWrite(owner, bytes, records, needsProof, _ -> {}));
  }

  @Override
  public void close() {
    log.close();
  }

  /// Calls [BootFile#confirm] for a host directory whose lock the caller holds.
  public static void confirm(Disk disk, Path directory) throws IOException {
    SharedLogManifest manifest = SharedLogManifest.read(disk, directory);
    BootFile.confirm(disk, directory, manifest.id(), manifest.starts());
  }
}
