package io.bowline.raft.storage.group;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FailureLatch;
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
import io.bowline.raft.storage.common.DirectoryLock;
import io.bowline.raft.storage.log.SegmentedLog;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The [RaftStorage] of an open single-group directory. Owns its lock, metadata, term and vote, log
/// and snapshots.
final class DirectoryStorage implements RaftStorage {
  private final DirectoryLock lock;
  private final DirectoryMetadata metadata;
  private final TermVoteFile termVoteFile;
  private final SegmentedLog log;
  private final SnapshotFiles snapshots;
  private final FailureLatch failureLatch;
  private final Ballot ballot;
  private final LogShape shape;
  private final RecoveryReport report;
  private boolean closed;

  DirectoryStorage(
      DirectoryLock lock,
      DirectoryMetadata metadata,
      TermVoteFile termVoteFile,
      SegmentedLog log,
      SnapshotFiles snapshots,
      FailureLatch failureLatch,
      RecoveryReport report) {
    this.lock = lock;
    this.metadata = metadata;
    this.termVoteFile = termVoteFile;
    this.log = log;
    this.snapshots = snapshots;
    this.failureLatch = failureLatch;
    this.ballot = termVoteFile.ballot();
    this.shape = log.shape();
    this.report = report;
    snapshots.useReserve(log.reserve());
  }

  @Override
  public Identity identity() {
    return metadata.identity();
  }

  @Override
  public void saveFounding(Founding next) throws StorageException {
    metadata.saveBootstrapState(next);
  }

  @Override
  public Map<Incarnation, BootId> remembered() {
    return metadata.peerBootIds();
  }

  @Override
  public @Nullable Incarnation remember(
      Incarnation of, BootId bootId, Predicate<Incarnation> isMember) throws StorageException {
    return metadata.savePeerBootId(of, bootId, isMember);
  }

  @Override
  public void fence(String why) throws StorageException {
    metadata.fence(why);
  }

  @Override
  public BootArchive bootArchive() {
    return metadata.boots();
  }

  @Override
  public Ballot ballot() {
    return ballot;
  }

  @Override
  public LogShape log() {
    return shape;
  }

  @Override
  public RecoveryReport report() {
    return report;
  }

  @Override
  public void saveBallot(Ballot next, Completion done) {
    identity().requireFounded();
    if (failureLatch.rejectIfSet(done)) {
      return;
    }
    termVoteFile.save(
        next,
        hints(),
        log::runOrWait,
        failure -> done.completed(failure == null ? null : failureLatch.record(failure)));
  }

  @Override
  public boolean hasUnsavedLogEnd() {
    return log.durableBlock() > termVoteFile.hints().durableBlock();
  }

  /// Saves the unchanged term and vote with new hints. A shortage only postpones the save.
  @Override
  public void saveLogEnd(Completion done) {
    if (failureLatch.rejectIfSet(done)) {
      return;
    }
    if (!hasUnsavedLogEnd() || !log.reserve().hasFreeSpace(2 * TermVoteSlot.BLOCK_BYTES)) {
      done.completed(null);
      return;
    }
    termVoteFile.save(
        termVoteFile.ballot(),
        hints(),
        (write, written) -> written.after(write),
        failure ->
            done.completed(
                failure == null || StorageException.isRetryable(failure)
                    ? null
                    : failureLatch.record(failure)));
  }

  @Override
  public long storedCommitIndex() {
    return log.commitIndex();
  }

  private LogRecoveryHints hints() {
    return LogRecoveryHints.forIntactLog(log.durableBlock(), log.commitIndex());
  }

  @Override
  public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
    identity().requireFounded();
    long term = batches.isEmpty() ? 0 : batches.getLast().last().term();
    if (term > termVoteFile.ballot().term()) {
      throw new IllegalArgumentException(
          "cannot append an entry of term "
              + term
              + " before that term is durable: the stored term is "
              + termVoteFile.ballot().term());
    }
    log.append(batches, commitIndex, done);
  }

  @Override
  public void idle(long commitIndex, Completion done) {
    log.runOrWait(
        termVoteFile::repairCorruptSlots,
        failure -> {
          if (failure == null) {
            log.idle(commitIndex, done);
          } else {
            done.completed(failure);
          }
        });
  }

  @Override
  public List<StoredFile> storedFiles() {
    return Stream.of(metadata.storedFiles(), termVoteFile.storedFiles(), log.storedFiles())
        .flatMap(List::stream)
        .toList();
  }

  @Override
  public void onDiskSpace(DiskSpaceListener listener) {
    log.setFreeSpaceListener(listener);
  }

  @Override
  public void onCleanup(Consumer<@Nullable String> listener) {
    log.setCleanupListener(listener);
  }

  @Override
  public void retryAllocation() {
    log.retryAllocation();
  }

  @Override
  public void stopWaitingForSpace() {
    log.stopWaitingForSpace();
  }

  @Override
  public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
    return log.read(firstIndex, maxBytes);
  }

  @Override
  public SnapshotFiles snapshots() {
    return snapshots;
  }

  @Override
  public void compact(long upTo) {
    log.compact(upTo);
  }

  @Override
  public long logBytes() {
    return log.bytes();
  }

  @Override
  public long usableBytes() {
    return metadata.usableBytes();
  }

  @Override
  public long bytesFrom(long index) {
    return log.bytesFrom(index);
  }

  @Override
  public long compactedIndex() {
    return log.baseIndex();
  }

  @Override
  public void resetAfter(SnapshotMeta snapshot, Completion done) {
    log.resetAfter(snapshot.last(), snapshot.replicatedTime(), done);
  }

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
  public void onFailure(Consumer<IOException> listener) {}

  @Override
  public boolean isNonBlocking() {
    return false;
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    metadata.close();
    snapshots.close();
    try (lock;
        termVoteFile;
        Closeable _ = log::close) { // closed even if the final write below fails
      if (!failureLatch.isSet()) {
        // Record how far the log is durable, so that the next start detects lost data
        // (durability.md rule F5).
        termVoteFile.saveBlocking(termVoteFile.ballot(), hints());
      }
    } catch (IOException e) {
      // No acknowledged data depends on a clean close; the next start runs crash recovery.
      failureLatch.record(e);
    }
  }
}
