package io.bowline.raft.examples.plugins.sqlite;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.BootArchive;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.Closeable;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The open storage of one replica. Each write, except a compaction, is one SQLite transaction, and
/// completes after its commit.
///
/// Thread-safe. This object's monitor guards the database, so a read waits for a running write.
/// Methods that must not block use only the volatile and final fields.
final class SqliteStorage implements RaftStorage {
  private static final Logger LOG = LoggerFactory.getLogger(SqliteStorage.class);

  /// Bounds the disk space of a compaction. SQLite copies each page that a transaction changes to
  /// its write-ahead log, and deleting an entry changes at most about one page of 4 KiB.
  private static final int MAX_DELETED_PER_TRANSACTION = 10_000;

  private final Database database;
  private final MetadataTables metadata;
  private final LogTable log;
  private final SnapshotFiles snapshots;
  private final Closeable directoryLock;
  private final Ballot ballotAtOpen;
  private final LogShape logAtOpen;

  // Copies of stored values. Each changes only after its transaction has committed.
  private volatile Identity identity;
  private volatile Map<Incarnation, BootId> peers;
  private volatile long indexBeforeLog;

  SqliteStorage(Database database, SnapshotFiles snapshots, Closeable directoryLock)
      throws IOException {
    this.database = database;
    this.metadata = new MetadataTables(database);
    this.log = new LogTable(database);
    this.snapshots = snapshots;
    this.directoryLock = directoryLock;

    // The process may have died after it received a snapshot, but before resetAfter.
    snapshots.settle();
    SnapshotMeta newest = snapshots.newest();
    if (newest != null && !log.reaches(newest.last())) {
      database.write(() -> log.restartAfter(newest.last(), newest.replicatedTime()));
    }

    this.identity = metadata.identity();
    this.peers = metadata.peers();
    this.ballotAtOpen = metadata.ballot();
    this.logAtOpen = log.scan();
    this.indexBeforeLog = logAtOpen.before().index();
  }

  @Override
  public Identity identity() {
    return identity;
  }

  @Override
  public synchronized void saveFounding(Founding next) throws StorageException {
    saveIdentity(identity.movedTo(next));
  }

  @Override
  public synchronized void fence(String why) throws StorageException {
    if (!identity.fenced()) {
      saveIdentity(identity.fencedBecause(why));
      database.refuseWrites("the replica is fenced: " + why);
    }
  }

  private void saveIdentity(Identity next) throws StorageException {
    database.write(() -> metadata.save(next));
    identity = next;
  }

  @Override
  public Map<Incarnation, BootId> remembered() {
    return Collections.unmodifiableMap(peers);
  }

  @Override
  public synchronized @Nullable Incarnation remember(
      Incarnation of, BootId bootId, Predicate<Incarnation> isMember) throws StorageException {
    Incarnation evicted =
        peers.containsKey(of) || peers.size() < MAX_REMEMBERED_PEERS
            ? null
            : peers.keySet().stream().filter(isMember.negate()).findFirst().orElseThrow();
    database.write(() -> {
      if (evicted != null) {
        metadata.deletePeer(evicted);
      }
      metadata.savePeer(of, bootId);
    });
    peers = metadata.peers();
    return evicted;
  }

  @Override
  public Ballot ballot() {
    return ballotAtOpen;
  }

  @Override
  public LogShape log() {
    return logAtOpen;
  }

  @Override
  public RecoveryReport report() {
    long entries = logAtOpen.last().index() - logAtOpen.before().index();
    return new RecoveryReport(0, 0, entries, 0, 0, List.of());
  }

  @Override
  public void saveBallot(Ballot ballot, Completion done) {
    identity.requireFounded();
    done.after(() -> write(() -> metadata.save(ballot)));
  }

  @Override
  public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
    identity.requireFounded();
    Database.Transaction appendAll =
        () -> {
          for (EntryBatch batch : batches) {
            log.append(batch);
          }
        };
    done.after(() -> write(appendAll));
  }

  /// Writes nothing, because SQLite recovers from torn writes itself.
  @Override
  public void idle(long commitIndex, Completion done) {
    done.after(() -> write(() -> {}));
  }

  /// Callers report the result only after this returns, because a completion may write again.
  private synchronized void write(Database.Transaction transaction) throws StorageException {
    database.write(transaction);
    indexBeforeLog = log.indexBefore();
  }

  @Override
  public synchronized EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
    return log.read(firstIndex, maxBytes);
  }

  @Override
  public SnapshotFiles snapshots() {
    return snapshots;
  }

  /// Deletes the oldest entries in several transactions, each of which leaves a valid log. Appends
  /// wait until all have committed, so a smaller `everyLogBytes` shortens that pause.
  @Override
  public void compact(long upTo) {
    try {
      long end;
      do {
        end = Math.min(upTo, indexBeforeLog + MAX_DELETED_PER_TRANSACTION);
        compactInOneTransaction(end);
      } while (end < upTo && indexBeforeLog == end); // the log may end before upTo
    } catch (StorageException e) {
      // This method must not throw. The next write fails with the same error and halts the node.
      LOG.warn("cannot compact the log up to index {}", upTo, e);
    }
  }

  private void compactInOneTransaction(long upTo) throws StorageException {
    write(() -> log.compact(upTo));
  }

  @Override
  public long compactedIndex() {
    return indexBeforeLog;
  }

  @Override
  public void resetAfter(SnapshotMeta snapshot, Completion done) {
    done.after(() -> write(() -> log.restartAfter(snapshot.last(), snapshot.replicatedTime())));
  }

  // A write fails on a full disk instead of waiting, so these three methods have nothing to do.

  @Override
  public void onDiskSpace(DiskSpaceListener listener) {}

  @Override
  public void retryAllocation() {}

  @Override
  public void stopWaitingForSpace() {}

  @Override
  public void saveFoundingAsync(Founding next, Completion done) {
    done.after(() -> saveFounding(next));
  }

  @Override
  public void rememberAsync(
      Incarnation of,
      BootId bootId,
      Predicate<Incarnation> isMember,
      BiConsumer<@Nullable Incarnation, @Nullable IOException> done) {
    RaftStorage.rememberAndReport(this, of, bootId, isMember, done);
  }

  @Override
  public @Nullable BootId sharedBootId(Incarnation peer) {
    return null;
  }

  @Override
  public @Nullable BootArchive bootArchive() {
    return null;
  }

  @Override
  public long storedCommitIndex() {
    return 0;
  }

  @Override
  public boolean hasUnsavedLogEnd() {
    return false;
  }

  @Override
  public void saveLogEnd(Completion done) {
    done.completed(null);
  }

  @Override
  public void onFailure(Consumer<IOException> listener) {}

  @Override
  public void onCleanup(Consumer<@Nullable String> listener) {}

  @Override
  public List<StoredFile> storedFiles() {
    return List.of();
  }

  @Override
  public long logBytes() {
    return 0;
  }

  @Override
  public boolean isNonBlocking() {
    return false;
  }

  @Override
  public long usableBytes() {
    return Long.MAX_VALUE;
  }

  @Override
  public long bytesFrom(long index) {
    return 0;
  }

  @Override
  public synchronized void close() {
    snapshots.close();
    try (directoryLock) {
      database.close();
    } catch (IOException e) {
      LOG.warn("cannot close the storage; all completed writes are durable", e);
    }
  }
}
