package io.bowline.raft.examples.plugins.sqlite;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Stores one replica in a directory: its identity, term, vote and log in the SQLite database
/// `raft.db`, and its snapshots in `snapshots/`.
///
/// ```
/// host.group(GroupId.of("counter"), machine)
///     .storage(new SqliteStorageProvider(Path.of("data/n1")))
/// ```
///
/// Unlike the built-in storage, this one halts the node when the disk is full, and has no offline
/// commands. It also detects less corruption: entries carry checksums, but SQLite's pages do not,
/// and SQLite takes a corrupt write-ahead log for an interrupted write. Replace the replica after a
/// disk error.
public final class SqliteStorageProvider implements StorageProvider {
  /// The free space that snapshots must leave for the log.
  private static final long LOG_RESERVE_BYTES = 64L << 20;

  private final Disk disk = new FileDisk();
  private final Path directory;
  private final Path file;

  /// Creates a provider without touching the directory, which need not exist yet.
  public SqliteStorageProvider(Path directory) {
    this.directory = directory.toAbsolutePath();
    this.file = this.directory.resolve("raft.db");
  }

  @Override
  public Path location() {
    return directory;
  }

  @Override
  public StorageProvider withApplicationLevel(int level) {
    return this;
  }

  @Override
  public boolean exists() throws StorageException {
    return findIdentity() != null;
  }

  @Override
  public Identity owner() throws StorageException {
    Identity identity = findIdentity();
    if (identity == null) {
      throw new StorageException(directory + " holds no replica: bootstrap or join first");
    }
    return identity;
  }

  private @Nullable Identity findIdentity() throws StorageException {
    try {
      if (!disk.exists(file)) {
        return null;
      }
      try (Database database = Database.open(file)) {
        return database.hasTables() ? new MetadataTables(database).identity() : null;
      }
    } catch (IOException e) {
      throw StorageException.of("cannot read " + file, e);
    }
  }

  @Override
  public RaftStorage bootstrap(
      ClusterId cluster, GroupId group, NodeId node, Membership list, RandomGenerator random)
      throws StorageException {
    Incarnation id = Incarnation.draw(random);
    return create(
        Identity.begun(cluster, group, node, id, list, Founding.FRESH, random.nextLong()));
  }

  @Override
  public RaftStorage join(
      ClusterId cluster, GroupId group, NodeId node, Membership self, RandomGenerator random)
      throws StorageException {
    Incarnation id = Incarnation.draw(random);
    return create(
        Identity.begun(cluster, group, node, id, self, Founding.JOINING, random.nextLong()));
  }

  private RaftStorage create(Identity identity) throws StorageException {
    return open((database, snapshots) -> {
      if (database.hasTables() || !snapshots.stored().isEmpty()) {
        throw new StorageException(
            directory + " already holds data: resume it, or choose an empty directory");
      }
      // One transaction, so that a crash leaves either a whole replica or none.
      database.write(() -> {
        new MetadataTables(database).create(identity);
        new LogTable(database).create();
      });
      disk.syncDirectory(directory);
    });
  }

  @Override
  public RaftStorage resume(ClusterId cluster, GroupId group, NodeId node, RandomGenerator random)
      throws StorageException {
    owner().requireOwner(directory.toString(), cluster, group, node);
    return open((database, _) -> {
      // Read the identity again, because another process may have held the lock until now.
      MetadataTables metadata = new MetadataTables(database);
      Identity found = metadata.identity();
      found.requireNotFenced(directory.toString());
      // This commit fsyncs the whole write-ahead log, and thus also makes durable whatever a
      // killed process left in the page cache.
      database.write(() -> metadata.save(found.nextStart(random.nextLong())));
    });
  }

  /// Records the identity of this start, while the directory is locked.
  private interface Start {
    void record(Database database, SnapshotFiles snapshots) throws IOException;
  }

  private RaftStorage open(Start start) throws StorageException {
    try {
      disk.createDirectories(directory);
      Closeable lock = disk.lock(directory.resolve("lock"), "a SQLite storage");
      Database database = null;
      try {
        database = Database.open(file);
        SnapshotFiles snapshots =
            new SnapshotFiles(disk, directory.resolve(SnapshotFiles.DIRECTORY), LOG_RESERVE_BYTES);
        start.record(database, snapshots);
        return new SqliteStorage(database, snapshots, lock);
      } catch (IOException | RuntimeException e) {
        try (lock) {
          if (database != null) {
            database.close();
          }
        }
        throw e;
      }
    } catch (IOException e) {
      throw StorageException.of("cannot open " + directory, e);
    }
  }

  /// Returns the directory, by which the node's messages name this storage.
  @Override
  public String toString() {
    return directory.toString();
  }
}
