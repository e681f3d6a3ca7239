package io.bowline.raft.runtime.database;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.PeriodicSyncFile;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import io.bowline.raft.storage.snapshot.SnapshotWriter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/// The database of a durable state machine that no node is using. Its records say which committed
/// prefix of the log it holds, so it can become a backup without that log. Not thread-safe.
public final class StoppedDatabase {
  private static final GuardedLogger LOG = GuardedLogger.of(StoppedDatabase.class);
  private static final String USE_ANOTHER = ". Use another member's database, or a backup";

  private final DurableStateRecords.Position position;
  private final @Nullable Membership membership;

  /// Reads the database's records.
  ///
  /// @throws StorageException if they do not describe a whole state
  public StoppedDatabase(List<StateRecord> stored) throws StorageException {
    DurableStateRecords.Position found;
    try {
      found = DurableStateRecords.readPosition(stored);
      this.membership = DurableStateRecords.readMembership(stored);
    } catch (IllegalArgumentException e) {
      throw new StorageException(
          "the database's records cannot be read (" + e.getMessage() + ")" + USE_ANOTHER, e);
    }
    if (found == null) {
      throw new StorageException("the database has applied no entry" + USE_ANOTHER);
    } else if (found.incomplete()) {
      throw new StorageException("the database holds an incomplete restore" + USE_ANOTHER);
    }
    this.position = found;
  }

  public EntryId lastApplied() {
    return position.last();
  }

  /// Returns the last entry, the bootstrap ID, the size and the membership, for a report.
  String describe(long bytes) {
    String members =
        membership == null ? "-" : Base64.getUrlEncoder().encodeToString(membership.encode());
    return position.last() + " " + position.bootstrapId() + " " + bytes + " " + members;
  }

  /// Throws if a replica in the data directory was being restored. A snapshot may bring records of
  /// its own, so valid records do not prove that a restore finished. Every replica of a host
  /// directory counts, because a corrupt log cannot tell which of them owns the database.
  public static void requireNoRestore(Disk disk, Path dataDirectory) throws IOException {
    if (!disk.exists(dataDirectory)) {
      throw new StorageException(dataDirectory + " does not exist: give null only if it is lost");
    }
    Path snapshots = dataDirectory.resolve(SnapshotFiles.DIRECTORY);
    List<Path> candidates = new ArrayList<>(List.of(dataDirectory, snapshots));
    disk.list(snapshots).stream()
        .filter(name -> name.matches("[0-9a-f]{32}")) // a replica's incarnation
        .forEach(name -> candidates.add(snapshots.resolve(name)));
    for (Path candidate : candidates) {
      if (new SnapshotFiles(disk, candidate, 0).marks().isRestoring()) {
        throw new StorageException(candidate + " marks an incomplete restore" + USE_ANOTHER);
      }
    }
  }

  /// Writes a backup, and warns that it lacks later writes.
  public void backUp(
      Callable<Applier.Captured> state,
      @Nullable GroupSettings initial,
      Disk disk,
      Path backup,
      SnapshotPace pace)
      throws Exception {
    write(state, initial, disk, backup, pace);
    LOG.warn(null, "backed up a stopped database; later writes are lost", "last", lastApplied());
  }

  /// Writes the state as a snapshot in a temporary directory, and converts that into the backup.
  ///
  /// @param initial the group's initial settings, or null if they are unknown
  void write(
      Callable<Applier.Captured> state,
      @Nullable GroupSettings initial,
      Disk disk,
      Path backup,
      SnapshotPace pace)
      throws Exception {
    if (disk.exists(backup)) {
      throw new StorageException(backup + " already exists: choose another name");
    }
    SnapshotMeta meta = describe(initial);
    Path work = backup.resolveSibling(backup.getFileName() + ".bowline-tmp");
    disk.createDirectories(work);
    try (Closeable _ = () -> deleteDirectory(disk, work)) {
      SnapshotFiles files = new SnapshotFiles(disk, work, 0);
      try (SnapshotWriter writer = files.create(meta, 0, pace);
          Applier.Captured view = state.call()) {
        view.writeTo(writer.state(0));
        writer.publish();
      }
      Path temp = work.resolve("backup");
      WholeFile.deleteIfThere(disk, temp);
      try (SnapshotReader snapshot = files.open(meta.last(), pace);
          DiskFile file = new PeriodicSyncFile(disk.create(temp))) {
        BackupFormat.write(snapshot, bytes -> file.write(ByteBuffer.wrap(bytes), file.size()));
        file.force();
      }
      WholeFile.publish(disk, temp, backup);
    }
  }

  private SnapshotMeta describe(@Nullable GroupSettings initial) throws StorageException {
    Membership latest = membership;
    if (latest == null) {
      if (initial == null) {
        throw new StorageException(
            "the database does not record its group's feature level and application level, because"
                + " they never changed: give those with which the group was bootstrapped");
      }
      Problems problems = new Problems("the initial settings");
      problems.check(initial);
      problems.throwIfAny();
      // A restore replaces the members, and keeps only the levels.
      Member unknown = Member.voter(NodeId.of("unknown"), "unknown:1");
      latest =
          new Membership(
              List.of(unknown.withLevels(initial.featureLevel(), initial.applicationLevel())),
              initial);
    }
    EntryId last = position.last();
    return new SnapshotMeta(
        new SnapshotId(position.bootstrapId().high(), last.index()),
        last,
        position.time(),
        latest,
        new MembershipAt(position.changed(), latest));
  }

  private static void deleteDirectory(Disk disk, Path directory) throws IOException {
    for (String name : disk.list(directory)) {
      disk.delete(directory.resolve(name));
    }
    disk.delete(directory);
  }
}
