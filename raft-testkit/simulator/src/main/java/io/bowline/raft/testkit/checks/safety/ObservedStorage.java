package io.bowline.raft.testkit.checks.safety;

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
import io.bowline.raft.storage.RaftStorage.DiskSpaceListener;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Wraps the production storage and reports its calls to [StorageChecks].
public final class ObservedStorage implements RaftStorage {
  private final RaftStorage storage;
  private final StorageChecks checks;

  private ObservedStorage(RaftStorage storage, StorageChecks checks) {
    this.storage = storage;
    this.checks = checks;
  }

  /// Checks the state of a storage that has just been opened, and wraps it.
  public static RaftStorage of(RaftStorage storage, StorageChecks checks) {
    checks.opened(storage);
    return new ObservedStorage(storage, checks);
  }

  @Override
  public Identity identity() {
    return storage.identity();
  }

  @Override
  public void saveFounding(Founding next) throws StorageException {
    checks.writeMetadata(() -> storage.saveFounding(next));
    checks.onBootstrapSaved(next);
  }

  @Override
  public void saveFoundingAsync(Founding next, Completion done) {
    if (!storage.isNonBlocking()) {
      done.after(() -> saveFounding(next));
      return;
    }
    storage.saveFoundingAsync(
        next,
        failure -> {
          if (failure == null) {
            checks.onBootstrapSaved(next);
          }
          done.completed(failure);
        });
  }

  @Override
  public Map<Incarnation, BootId> remembered() {
    return storage.remembered();
  }

  @Override
  public long storedCommitIndex() {
    return storage.storedCommitIndex();
  }

  @Override
  public @Nullable BootId sharedBootId(Incarnation peer) {
    return storage.sharedBootId(peer);
  }

  @Override
  public @Nullable BootArchive bootArchive() {
    BootArchive archive = storage.bootArchive();
    return archive == null
        ? null
        : new BootArchive() {
          @Override
          public Verdict find(Incarnation self, Incarnation peer, BootId remembered) {
            return archive.find(self, peer, remembered);
          }

          @Override
          public boolean add(Incarnation self, Incarnation peer, @Nullable BootId remembered) {
            return archive.add(self, peer, remembered);
          }

          @Override
          public void save() throws StorageException {
            checks.writeMetadata(archive::save);
          }
        };
  }

  @Override
  public @Nullable Incarnation remember(
      Incarnation of, BootId bootId, Predicate<Incarnation> isMember) throws StorageException {
    @Nullable Incarnation[] forgotten = new Incarnation[1];
    checks.writeMetadata(() -> forgotten[0] = storage.remember(of, bootId, isMember));
    onRemembered(of, bootId);
    return forgotten[0];
  }

  @Override
  public void rememberAsync(
      Incarnation of,
      BootId bootId,
      Predicate<Incarnation> isMember,
      BiConsumer<@Nullable Incarnation, @Nullable IOException> done) {
    if (!storage.isNonBlocking()) {
      RaftStorage.rememberAndReport(this, of, bootId, isMember, done);
      return;
    }
    storage.rememberAsync(
        of,
        bootId,
        isMember,
        (evicted, failure) -> {
          if (failure == null) {
            onRemembered(of, bootId);
          }
          done.accept(evicted, failure);
        });
  }

  private void onRemembered(Incarnation of, BootId bootId) {
    checks.onPeerBootIdSaved(of, storage.remembered().getOrDefault(of, bootId));
  }

  @Override
  public void fence(String why) throws StorageException {
    checks.writeMetadata(() -> storage.fence(why));
    checks.fenced();
  }

  @Override
  public Ballot ballot() {
    return storage.ballot();
  }

  @Override
  public LogShape log() {
    return storage.log();
  }

  @Override
  public RecoveryReport report() {
    return storage.report();
  }

  @Override
  public void saveBallot(Ballot ballot, Completion done) {
    storage.saveBallot(ballot, checks.onSaveBallot(ballot, done));
  }

  @Override
  public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
    Completion checked = checks.onAppend(batches, commitIndex, done);
    checks.writes().runAndDetectFullDisk(() -> storage.append(batches, commitIndex, checked));
  }

  @Override
  public void idle(long commitIndex, Completion done) {
    storage.idle(commitIndex, checks.onSync(done));
  }

  @Override
  public boolean hasUnsavedLogEnd() {
    return storage.hasUnsavedLogEnd();
  }

  @Override
  public void saveLogEnd(Completion done) {
    storage.saveLogEnd(checks.onSync(done));
  }

  @Override
  public void onDiskSpace(DiskSpaceListener listener) {
    storage.onDiskSpace(checks.writes().observeFreeSpace(listener));
  }

  @Override
  public void onCleanup(Consumer<@Nullable String> listener) {
    storage.onCleanup(listener);
  }

  @Override
  public void onFailure(Consumer<IOException> listener) {
    storage.onFailure(cause -> {
      checks.onFailure();
      listener.accept(cause);
    });
  }

  @Override
  public void retryAllocation() {
    storage.retryAllocation();
  }

  @Override
  public void stopWaitingForSpace() {
    storage.stopWaitingForSpace();
  }

  @Override
  public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
    checks.hints().onLogRead();
    return storage.read(firstIndex, maxBytes);
  }

  @Override
  public SnapshotFiles snapshots() {
    return storage.snapshots();
  }

  @Override
  public void compact(long upTo) {
    checks.compactAndCheck(storage, upTo);
  }

  @Override
  public boolean isNonBlocking() {
    return storage.isNonBlocking();
  }

  @Override
  public List<StoredFile> storedFiles() {
    return storage.storedFiles();
  }

  @Override
  public long bytesFrom(long index) {
    return storage.bytesFrom(index);
  }

  @Override
  public long logBytes() {
    return storage.logBytes();
  }

  @Override
  public long compactedIndex() {
    return storage.compactedIndex();
  }

  @Override
  public void resetAfter(SnapshotMeta snapshot, Completion done) {
    storage.resetAfter(snapshot, checks.onInstall(snapshot, done));
  }

  @Override
  public long usableBytes() {
    return storage.usableBytes();
  }

  @Override
  public void close() {
    checks.onClose();
    storage.close();
  }
}
