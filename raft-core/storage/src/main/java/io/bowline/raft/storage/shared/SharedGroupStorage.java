package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FailureLatch;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.EntryId;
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
import io.bowline.raft.storage.RaftStorage.DiskSpaceListener;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.common.LevelCheck;
import io.bowline.raft.storage.shared.format.BlockBuilder;
import io.bowline.raft.storage.shared.format.EntryExtent;
import io.bowline.raft.storage.shared.format.MetadataCodec;
import io.bowline.raft.storage.shared.format.RecordKind;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The [RaftStorage] of one open group in a host directory. Everything except snapshots is stored
/// as records in the shared log.
final class SharedGroupStorage implements RaftStorage {
  private static final GuardedLogger LOG = GuardedLogger.of(SharedGroupStorage.class);

  private final SharedLog directory;
  private final GroupCommitWriter writer;
  private final LatestMetadataRecords metadata;
  private final GroupLogIndex log;
  private final Incarnation owner;
  private final PeerBootRecords peerBootIds;
  private final SnapshotFiles snapshots;
  private final Ballot recoveredBallot;
  private final LogShape shape;

  /// Rejects this replica's writes once it is closed or fenced as a restored copy. Other groups are
  /// unaffected.
  private final FailureLatch failureLatch = new FailureLatch();

  /// The number of unfinished asynchronous writes of bootstrap state and boot IDs.
  private final AtomicInteger handshakeWrites = new AtomicInteger();

  /// Keeps a completing write of the bootstrap state from undoing a concurrent fence.
  private final Object identityLock = new Object();

  private volatile Identity identity;
  private volatile DiskSpaceListener freeSpaceListener = _ -> {};
  private volatile Consumer<IOException> failureListener = _ -> {};
  volatile Consumer<@Nullable String> cleanupListener = _ -> {};
  volatile Runnable queueListener = () -> {};

  /// The last failure reported, kept for a listener that registers later.
  private volatile @Nullable IOException failure;

  private volatile long durableTerm;
  private volatile long lastBlock;
  private long baseIndex;
  private boolean closed;

  SharedGroupStorage(SharedLog directory, Identity identity, GroupLogIndex log, LevelCheck levels)
      throws IOException {
    this.directory = directory;
    this.writer = directory.commitWriter;
    this.metadata = directory.contents.metadata;
    this.log = log;
    this.owner = log.owner;
    this.identity = identity;
    this.peerBootIds = new PeerBootRecords(directory.contents, writer, owner);
    this.snapshots = directory.snapshots(owner);
    this.recoveredBallot = MetadataCodec.ballot(metadata.get(owner, RecordKind.BALLOT));
    this.durableTerm = recoveredBallot.term();
    SnapshotMeta newest = snapshots.newest();
    levels.requireSupported(identity, newest);
    reconcile(newest);
    this.shape = log.shape();
    this.baseIndex = shape.before().index();
  }

  /// Prepares the group's storage for use. Resets the log if it lacks the newest snapshot's last
  /// entry, and waits for writes still pending from the last time that the group was open.
  private void reconcile(@Nullable SnapshotMeta newest) throws IOException {
    // A node saves a term before any snapshot of that term, so a snapshot with a higher term means
    // that the stored term and vote are out of date (durability.md rule O2).
    if (newest != null && newest.last().term() > recoveredBallot.term()) {
      throw new StorageException(
          directory.storageProvider(identity.group())
              + " has a snapshot of term "
              + newest.last().term()
              + ", but its stored term is "
              + recoveredBallot.term()
              + ": the log is older than the snapshots and may lack a vote. "
              + StorageException.COPIES);
    }
    snapshots.settle();
    // If the log lacks the snapshot's last entry, discard the log and continue from the snapshot
    // (durability.md rule D-i).
    if (newest != null && !log.contains(newest.last())) {
      writer.writeForClosedReplica(owner, reset(newest, _ -> {}));
    } else if (writer.isWriting(owner)) {
      writer.writeForClosedReplica(owner, new PendingWrite(owner, 0, _ -> {}, true, _ -> {}));
    }
  }

  @Override
  public Identity identity() {
    return identity;
  }

  @Override
  public synchronized void saveFounding(Founding next) throws StorageException {
    requireOpen();
    directory.fenceLock.readLock().lock();
    try {
      Identity moved = identity.movedTo(next);
      writer.writeBlocking(
          metadataWrite(RecordKind.IDENTITY, MetadataCodec.encode(moved), _ -> {}));
      identity = moved;
    } finally {
      directory.fenceLock.readLock().unlock();
    }
  }

  @Override
  public synchronized void saveFoundingAsync(Founding next, Completion done) {
    Completion ended =
        error -> {
          if (error == null) {
            synchronized (identityLock) {
              identity = identity.movedTo(next);
            }
          }
          handshakeWrites.decrementAndGet();
          done.completed(error);
        };
    directory.fenceLock.readLock().lock();
    try {
      if (!failureLatch.rejectIfSet(done)) {
        byte[] content = MetadataCodec.encode(identity.movedTo(next));
        handshakeWrites.incrementAndGet();
        writer.writeAsync(metadataWrite(RecordKind.IDENTITY, content, ended).failingWhenFull());
      }
    } finally {
      directory.fenceLock.readLock().unlock();
    }
  }

  @Override
  public synchronized void fence(String why) throws StorageException {
    requireOpen();
    directory.fence(owner, why);
  }

  /// Called when the replica `copy` turns out to be restored from an old copy of the directory. If
  /// this replica was restored with it, rejects all further writes. The caller holds
  /// `SharedLog.fenceLock`.
  ///
  /// @return whether the caller must notify this replica's node; false for `copy` itself, whose
  ///   node is already stopping
  boolean markFenced(Incarnation copy, String reason, IOException cause) {
    if (owner.high() != copy.high() || identity.fenced()) {
      return false;
    }
    synchronized (identityLock) {
      identity = identity.fencedBecause(reason);
    }
    failureLatch.record(cause);
    return !owner.equals(copy);
  }

  private void requireOpen() throws StorageException {
    if (closed) {
      throw new StorageException("group '" + identity.group() + "' is closed");
    }
  }

  /// Builds a write of metadata, such as the term and vote. It completes only after a later block
  /// records that it was fsynced. Otherwise, if an acknowledged vote were corrupted on disk,
  /// recovery could take it for an interrupted write and silently drop it.
  private PendingWrite metadataWrite(RecordKind kind, byte[] content, Completion done) {
    return new PendingWrite(
        owner,
        RecordKind.HEADER_BYTES + content.length,
        block -> metadata.put(block, owner, kind, content),
        true,
        done);
  }

  @Override
  public Map<Incarnation, BootId> remembered() {
    return peerBootIds.all();
  }

  @Override
  public @Nullable BootId sharedBootId(Incarnation peer) {
    return directory.contents.peerBootId(peer);
  }

  @Override
  public synchronized @Nullable Incarnation remember(
      Incarnation of, BootId bootId, Predicate<Incarnation> isMember) throws StorageException {
    requireOpen();
    return peerBootIds.remember(of, bootId, isMember);
  }

  @Override
  public synchronized void rememberAsync(
      Incarnation of,
      BootId bootId,
      Predicate<Incarnation> isMember,
      BiConsumer<@Nullable Incarnation, @Nullable IOException> done) {
    try {
      requireOpen();
    } catch (StorageException e) {
      done.accept(null, e);
      return;
    }
    handshakeWrites.incrementAndGet();
    peerBootIds.rememberAsync(
        of,
        bootId,
        isMember,
        (evicted, error) -> {
          handshakeWrites.decrementAndGet();
          done.accept(evicted, error);
        });
  }

  @Override
  public BootArchive bootArchive() {
    return directory.boots;
  }

  @Override
  public Ballot ballot() {
    return recoveredBallot;
  }

  @Override
  public LogShape log() {
    return shape;
  }

  @Override
  public RecoveryReport report() {
    return directory.recovery.report(shape.last().index() - shape.before().index(), log.bytes());
  }

  @Override
  public boolean isNonBlocking() {
    return true;
  }

  @Override
  public void saveBallot(Ballot ballot, Completion done) {
    identity.requireFounded();
    Completion saved =
        error -> {
          durableTerm = error == null ? ballot.term() : durableTerm;
          done.completed(error);
        };
    // An election would time out while its votes wait for the entries of other groups. A vote
    // overtakes no entry or vote of its own replica, which makes one such write at a time.
    write(metadataWrite(RecordKind.BALLOT, MetadataCodec.encode(ballot), saved).goingFirst());
  }

  @Override
  public void append(List<EntryBatch> given, long commitIndex, Completion done) {
    identity.requireFounded();
    List<EntryBatch> batches = new ArrayList<>(given);
    batches.removeIf(EntryBatch::isEmpty);
    long bytes = 0;
    for (EntryBatch batch : batches) {
      bytes += RecordKind.HEADER_BYTES + batch.byteLength();
      // A term must be durable before any entry of that term is written (durability.md rule O2).
      if (batch.last().term() > durableTerm && writer.failure() == null) {
        throw new IllegalArgumentException(
            "cannot append "
                + batch
                + " before its term is durable: the stored term is "
                + durableTerm);
      }
    }
    if (writer.failure() == null) {
      log.validate(batches);
    }
    write(
        new PendingWrite(
            owner, Math.toIntExact(bytes), block -> append(block, batches), false, done));
    directory.appendListener.run();
  }

  /// Merges consecutive batches into one record.
  private void append(BlockBuilder block, List<EntryBatch> batches) {
    for (int from = 0, to = 1; from < batches.size(); to++) {
      if (to == batches.size()
          || batches.get(to).firstIndex() != batches.get(to - 1).lastIndex() + 1) {
        log.append(block, EntryBatch.join(batches.subList(from, to)));
        from = to;
      }
    }
    lastBlock = writer.blockBeingBuilt();
  }

  @Override
  public void idle(long commitIndex, Completion done) {
    if (writer.isProven(lastBlock) && writer.failure() == null && !failureLatch.isSet()) {
      done.completed(null);
    } else {
      write(PendingWrite.proofOf(lastBlock, owner, done));
    }
  }

  private void write(PendingWrite write) {
    if (!failureLatch.rejectIfSet(write.done)) {
      write.onAdvanced = queueListener;
      writer.writeAsync(write);
    }
  }

  @Override
  public void resetAfter(SnapshotMeta snapshot, Completion done) {
    baseIndex = snapshot.last().index();
    write(reset(snapshot, done));
  }

  private PendingWrite reset(SnapshotMeta snapshot, Completion done) {
    byte[] begin =
        MetadataCodec.encode(
            new MetadataCodec.LogStart(snapshot.last(), snapshot.replicatedTime()));
    Consumer<BlockBuilder> records =
        block -> {
          block.add(RecordKind.RESET, owner, new byte[0]);
          metadata.put(block, owner, RecordKind.BEGIN, begin);
          log.reset(snapshot.last(), snapshot.replicatedTime());
        };
    return new PendingWrite(owner, 2 * RecordKind.HEADER_BYTES + begin.length, records, true, done);
  }

  /// Discards entries up to `upTo` by queuing a record with the log's new start. There is no need
  /// to wait for that write, because the entries stay on disk until a later write is durable.
  @Override
  public void compact(long upTo) {
    EntryId before = log.compactable(upTo);
    if (before != null && before.index() > baseIndex && !failureLatch.isSet()) {
      baseIndex = before.index();
      byte[] begin = MetadataCodec.encode(log.startAfter(before));
      Consumer<BlockBuilder> record =
          block -> {
            metadata.put(block, owner, RecordKind.BEGIN, begin);
            log.compacted(before.index());
          };
      writer.writeAsync(
          new PendingWrite(owner, RecordKind.HEADER_BYTES + begin.length, record, false, _ -> {})
              .usingReserve());
    }
  }

  @Override
  public long compactedIndex() {
    return baseIndex;
  }

  @Override
  public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
    List<EntryExtent> extents = log.extentsFrom(firstIndex, maxBytes);
    while (true) {
      try {
        return read(extents, maxBytes);
      } catch (IOException e) {
        List<EntryExtent> now = log.extentsFrom(firstIndex, maxBytes);
        // The read can fail because the entries were moved to a newer file and the old one was
        // deleted. Retry in that case; if their locations are unchanged, the error is real.
        if (now.equals(extents)) {
          throw StorageException.of("entries from " + firstIndex + " on cannot be read", e);
        }
        extents = now;
      }
    }
  }

  private EntryBatch read(List<EntryExtent> extents, long maxBytes) throws IOException {
    List<EntryBatch> parts = new ArrayList<>();
    try (ExtentReader reading = new ExtentReader(directory.segments)) {
      for (EntryExtent extent : extents) {
        writer.awaitWritten(extent.logPosition());
        parts.add(reading.read(log, extent));
      }
    }
    EntryBatch all = EntryBatch.join(parts);
    return all.isEmpty() ? all : all.cut(all.firstIndex(), maxBytes);
  }

  @Override
  public void onDiskSpace(DiskSpaceListener listener) {
    freeSpaceListener = listener;
    IOException shortage = writer.spaceShortage();
    if (shortage != null) {
      listener.diskSpaceChanged(shortage);
    }
  }

  void onFreeSpaceChanged(@Nullable IOException shortage) {
    freeSpaceListener.diskSpaceChanged(shortage);
  }

  @Override
  public void onFailure(Consumer<IOException> listener) {
    failureListener = listener;
    IOException earlier = failure != null ? failure : writer.failure();
    if (earlier != null) {
      listener.accept(earlier);
    }
  }

  @Override
  public void onCleanup(Consumer<@Nullable String> listener) {
    cleanupListener = listener;
  }

  void failed(IOException cause) {
    failure = cause;
    try {
      failureListener.accept(cause);
    } catch (RuntimeException e) { // the other groups must still be notified
      LOG.warn(e, "a storage failure listener threw", "group", identity.group());
    }
  }

  @Override
  public void retryAllocation() {
    writer.scheduleFlush();
  }

  @Override
  public void stopWaitingForSpace() {
    writer.stopWaitingForSpace(owner);
  }

  @Override
  public SnapshotFiles snapshots() {
    return snapshots;
  }

  @Override
  public long logBytes() {
    return log.bytes();
  }

  @Override
  public long bytesFrom(long index) {
    return log.bytesFrom(index);
  }

  @Override
  public long usableBytes() {
    try {
      return directory.segments.disk.usableBytes(directory.segments.directory);
    } catch (IOException _) {
      // The free space is unknown.
      return Long.MAX_VALUE;
    }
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
  public List<StoredFile> storedFiles() {
    return List.of();
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      failureLatch.record(new StorageException("the storage is closed"));
      snapshots.close();
      awaitHandshakeWrites();
      writer.onReplicaClosed(owner);
      directory.release(identity.group());
    }
  }

  /// Ensures that the next opening of this group reads only metadata that is durable and final.
  private void awaitHandshakeWrites() {
    if (handshakeWrites.get() > 0) {
      try {
        writer.writeForClosedReplica(owner, new PendingWrite(owner, 0, _ -> {}, true, _ -> {}));
      } catch (StorageException _) {
        // The earlier writes have ended too, and report their own failures.
      }
    }
  }
}
