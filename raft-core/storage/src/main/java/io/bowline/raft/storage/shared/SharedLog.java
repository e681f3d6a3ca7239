package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.DiskReserve;
import io.bowline.raft.disk.internal.ErrorClassifyingDisk;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.common.BootFile;
import io.bowline.raft.storage.common.BootRecords;
import io.bowline.raft.storage.common.DirectoryLock;
import io.bowline.raft.storage.common.EmptyDirectoryCheck;
import io.bowline.raft.storage.common.MetadataFileCheck;
import io.bowline.raft.storage.shared.format.BlockBuilder;
import io.bowline.raft.storage.shared.format.RecordKind;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// An open data directory that all Raft groups of a host share. It has one lock, one write-ahead
/// log, and one manifest file that lists the log's segments (docs/design/durability.md).
/// Thread-safe; calls block on disk I/O.
public final class SharedLog implements AutoCloseable {
  private static final GuardedLogger LOG = GuardedLogger.of(SharedLog.class);
  private static final String SNAPSHOTS = "snapshots";
  private static final int MANY_SEGMENTS = 32;

  /// The heap that one group's batched write takes in the index until it is compacted.
  public static final int INDEX_BYTES_PER_WRITE = 28;

  /// The dependencies of a shared log.
  ///
  /// @param writer writes and fsyncs blocks, and runs completions
  /// @param background runs the segment cleaner
  /// @param blockingWriter performs the writes that a caller waits for
  public record Dependencies(
      Disk disk,
      Executor writer,
      Executor background,
      RandomGenerator random,
      Executor blockingWriter) {
    /// For callers that are never interrupted: they perform their blocking writes themselves.
    public Dependencies(Disk disk, Executor writer, Executor background, RandomGenerator random) {
      this(disk, writer, background, random, Runnable::run);
    }
  }

  public final SegmentFiles segments;
  public final LiveRecordIndex contents;
  public final GroupCommitWriter commitWriter;
  public final SharedLogRecovery recovery;

  public final ReplicaIdentities identities;
  public final ReplicaList replicaList;
  final BootFile boots;

  /// The write lock is held while fencing the directory's replicas because they were restored from
  /// an old copy. The read lock is held to open a replica or change its identity, so that no
  /// replica misses the fence or overwrites it.
  final ReadWriteLock fenceLock = new ReentrantReadWriteLock();

  volatile Runnable appendListener = () -> {};
  private volatile Runnable durableListener = () -> {};

  private final ActiveSegment active;
  private final SegmentCleaner cleaner;
  private final DirectoryLock lock;
  private final long segmentBytes;

  /// The groups that are open, or are being opened or destroyed; guarded by itself.
  private final Map<GroupId, Optional<SharedGroupStorage>> groupsInUse = new TreeMap<>();

  private final AtomicBoolean closed = new AtomicBoolean();

  private SharedLog(
      SegmentFiles segments,
      @Nullable SharedLogManifest previous,
      BootRecords bootRecords,
      DirectoryLock lock,
      Dependencies dependencies,
      long segmentBytes)
      throws IOException {
    this.segments = segments;
    this.boots =
        new BootFile(
            segments.disk,
            segments.directory,
            segments.reserve,
            bootRecords,
            segments.manifest().starts().current());
    this.lock = lock;
    this.segmentBytes = segmentBytes;
    RandomGenerator random =
        () -> {
          synchronized (dependencies) {
            return dependencies.random().nextLong();
          }
        };
    this.recovery = new SharedLogRecovery(segments);
    this.contents = recovery.read();
    this.replicaList = new ReplicaList(segments.disk, segments.directory);
    if (previous != null && replicaList.isCompleteFor(previous)) {
      replicaList.requireAllIn(contents);
      replicaList.carryOver(previous, segments.manifest());
    }
    this.identities = new ReplicaIdentities(segments.manifest(), contents.metadata, random);
    this.active = recovery.reopen(segmentBytes, contents.liveBytes::get, random);
    this.commitWriter =
        new GroupCommitWriter(
            active, dependencies.writer(), dependencies.blockingWriter(), new WriterListener());
    this.cleaner =
        new SegmentCleaner(
            segments,
            active,
            contents,
            commitWriter,
            dependencies.background(),
            segmentBytes,
            error -> opened().forEach(storage -> storage.cleanupListener.accept(error)));
  }

  /// Creates the log, or recovers an existing one and assigns a new boot ID.
  ///
  /// @throws StorageException if the directory is in use, corrupt, or belongs to another node or
  ///   cluster
  public static SharedLog open(
      Path directory,
      ClusterId cluster,
      NodeId node,
      StorageOptions options,
      Dependencies dependencies)
      throws StorageException {
    Disk disk = new ErrorClassifyingDisk(dependencies.disk());
    try {
      // Refuse a wrong directory before writing to it. The check is repeated under the lock.
      readManifest(disk, directory, cluster, node);
      disk.createDirectories(directory.resolve(SegmentFiles.LOG));
      DirectoryLock lock = DirectoryLock.acquire(disk, directory, "node " + node);
      SharedLog log = null;
      try {
        List<String> snapshotOwners = disk.list(directory.resolve(SNAPSHOTS));
        log =
            new DiskReserve(disk, directory)
                .call(() -> {
                  SharedLogManifest found = readManifest(disk, directory, cluster, node);
                  SharedLogManifest manifest =
                      manifestForStart(found, cluster, node, dependencies.random());
                  BootRecords boots =
                      found == null
                          ? new BootRecords(manifest.id())
                          : BootFile.prepareStart(
                              disk,
                              directory,
                              found.id(),
                              found.starts(),
                              manifest.starts().current());
                  return new SharedLog(
                      new SegmentFiles(disk, directory, manifest),
                      found,
                      boots,
                      lock,
                      dependencies,
                      options.segmentBytes());
                });
        log.updateReplicaList();
        log.removeOrphanedSnapshots(snapshotOwners);
        log.cleanAfterManyStarts();
        return log;
      } finally {
        if (log == null) {
          lock.close();
        }
      }
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be opened", e);
    }
  }

  /// Closes the log if the list cannot be updated.
  private void updateReplicaList() throws IOException {
    try {
      segments.reserve.run(() -> replicaList.update(contents, segments.manifest()));
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  private static SharedLogManifest manifestForStart(
      @Nullable SharedLogManifest found, ClusterId cluster, NodeId node, RandomGenerator random) {
    long nonce = random.nextLong();
    return found != null
        ? found.withNextBootId(nonce)
        : new SharedLogManifest(
            cluster, node, random.nextLong(), Identity.Starts.first(nonce), 1, 0, 0);
  }

  /// Returns whether `directory` has an identity file. Writes nothing.
  public static boolean exists(Disk disk, Path directory) throws StorageException {
    try {
      return disk.exists(directory.resolve(SharedLogManifest.NAME));
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be read", e);
    }
  }

  /// Reads and checks the identity file; returns null if the directory is new.
  private static @Nullable SharedLogManifest readManifest(
      Disk disk, Path directory, ClusterId cluster, NodeId node) throws IOException {
    if (!exists(disk, directory)) {
      // Recovery examines the log, which may hold the unused segment of an interrupted first start.
      List<String> data =
          EmptyDirectoryCheck.findData(disk, directory).stream()
              .filter(name -> !name.equals(SegmentFiles.LOG))
              .toList();
      if (!data.isEmpty()) {
        throw SegmentFiles.corruption(
            directory.resolve(SharedLogManifest.NAME),
            "the file is missing, but the directory holds " + String.join(", ", data));
      }
      return null;
    }
    SharedLogManifest found = SharedLogManifest.read(disk, directory);
    Identity.requireSame(directory.toString(), "cluster", found.cluster().value(), cluster.value());
    Identity.requireSame(directory.toString(), "node", found.node().value(), node.value());
    return found;
  }

  /// Marks the replica `copy`, which was restored from an old copy of this directory, as unusable.
  /// Does the same for every replica restored with it, whether open or not.
  void fence(Incarnation copy, String reason) throws StorageException {
    fenceLock.writeLock().lock();
    try {
      try {
        identities.fence(copy.high(), reason, commitWriter);
      } finally {
        // Running replicas must stop even if the record that marks them as unusable could not be
        // written.
        stopFencedReplicas(copy, reason);
      }
    } finally {
      fenceLock.writeLock().unlock();
    }
  }

  /// Stops the open replicas that were restored from the same old copy of the directory as `copy`.
  /// All of them reject writes before the first failure listener is called.
  private void stopFencedReplicas(Incarnation copy, String reason) {
    IOException cause = new StorageException("the host directory is fenced: " + reason);
    List<SharedGroupStorage> toNotify = new ArrayList<>();
    for (SharedGroupStorage storage : opened()) {
      if (storage.markFenced(copy, reason, cause)) {
        toNotify.add(storage);
      }
    }
    toNotify.forEach(storage -> storage.failed(cause));
  }

  /// Returns the IDs of all stored groups, open or not.
  public SortedSet<GroupId> groups() {
    return new TreeSet<>(contents.groups().keySet());
  }

  /// Returns whether the group is stored, without the copy that [#groups] makes.
  public boolean holds(GroupId group) {
    return contents.group(group) != null;
  }

  /// Returns the storage provider for a group, which need not exist yet.
  public StorageProvider storageProvider(GroupId group) {
    return new SharedStorageProvider(this, group, Integer.MAX_VALUE);
  }

  /// Returns whether the provider is backed by a shared log.
  public static boolean isShared(@Nullable StorageProvider place) {
    return place instanceof SharedStorageProvider;
  }

  /// Runs `listener` whenever a log write of this storage moves up in the queue of a shared log.
  /// The listener must not block. Does nothing for any other storage.
  public static void onQueueAdvanced(RaftStorage storage, Runnable listener) {
    if (storage instanceof SharedGroupStorage shared) {
      shared.queueListener = listener;
    }
  }

  /// Lists the manifest and the segments for the scrubber. Does not block.
  public List<StoredFile> storedFiles() {
    List<StoredFile> files = new ArrayList<>();
    files.add(
        new MetadataFileCheck(
            segments.disk,
            segments.directory.resolve(SharedLogManifest.NAME),
            segments::rewriteManifest));
    SharedLogManifest manifest = segments.manifest();
    for (long number = manifest.firstSegment(); number <= manifest.newestSegment(); number++) {
      files.add(segmentCheck(number));
    }
    return files;
  }

  private StoredFile segmentCheck(long number) {
    return new SharedSegmentCheck(segments, active, cleaner, number);
  }

  /// Sets the listener for segments whose entries could not be read. It must not block.
  public void onFailedRead(Consumer<StoredFile> listener) {
    segments.failedReadListener = number -> listener.accept(segmentCheck(number));
  }

  /// Sets the listener for each write of a group's entries. It must not block.
  public void onAppend(Runnable listener) {
    appendListener = listener;
  }

  /// Sets the listener for each block that becomes durable. It must not block.
  public void onDurable(Runnable listener) {
    durableListener = listener;
  }

  /// Returns whether the log is open, and durable beyond the block that its manifest records.
  public boolean hasUnsavedLogEnd() {
    return isWritable() && commitWriter.durableBlock() > segments.manifest().durableBlock();
  }

  /// Records in the manifest how far the log is durable (durability.md rule D-c). The writer's lock
  /// is not held, so only a segment roll waits for this. A shortage postpones the save. The log
  /// fails if another process has taken the directory.
  public void saveLogEnd() {
    try {
      if (hasUnsavedLogEnd()) {
        segments.tryPublishDurable(commitWriter.durableBlock());
      }
    } catch (IOException e) {
      if (!StorageException.isRetryable(e)) {
        commitWriter.failAll(e);
      }
    }
  }

  /// Returns the heap that each stored group takes in the log's index, in bytes.
  public Map<GroupId, Long> indexBytes() {
    Map<GroupId, Long> bytes = new TreeMap<>();
    contents.groups().forEach((group, log) -> bytes.put(group, log.heapBytes()));
    return bytes;
  }

  /// Returns the groups whose storage is open.
  public List<GroupId> openGroups() {
    return opened().stream().map(storage -> storage.identity().group()).toList();
  }

  /// Returns false once the log has been closed or a write has failed.
  public boolean isWritable() {
    return commitWriter.failure() == null;
  }

  /// Returns whether writes are waiting for disk space or file descriptors.
  public boolean isShortOfSpace() {
    return commitWriter.spaceShortage() != null;
  }

  /// Returns the total size of all segments.
  public long bytes() {
    return active.bytes();
  }

  /// Returns the size of the records that have not been compacted or superseded.
  public long liveBytes() {
    return contents.liveBytes.get();
  }

  /// Permanently deletes a group, if it exists. Its ID can then be reused.
  ///
  /// @throws StorageException if the group is open or the deletion could not be made durable
  public void destroy(GroupId group) throws StorageException {
    acquire(group);
    try {
      GroupLogIndex log = contents.group(group);
      if (log != null) {
        runWithReserve(() -> replicaList.remove(log.owner, group));
        Consumer<BlockBuilder> record =
            block -> {
              block.add(RecordKind.DESTROYED, log.owner, new byte[0]);
              contents.remove(group, log);
            };
        commitWriter.writeForClosedReplica(
            log.owner, new PendingWrite(log.owner, RecordKind.HEADER_BYTES, record, true, _ -> {}));
        removeSnapshots(log.owner.toString());
        cleaner.resume();
      }
    } finally {
      release(group);
    }
  }

  /// Runs a repeatable write to this directory, releasing the disk reserve if the disk is full.
  public void runWithReserve(Completion.Action write) throws StorageException {
    try {
      segments.reserve.run(write);
    } catch (IOException e) {
      throw StorageException.of("cannot write to " + segments.directory, e);
    }
  }

  /// Every start adds a segment, and a crash loop may never reach the write that starts cleaning.
  private void cleanAfterManyStarts() {
    SharedLogManifest manifest = segments.manifest();
    if (manifest.newestSegment() - manifest.firstSegment() >= MANY_SEGMENTS) {
      cleaner.cleanIfNeeded();
    }
  }

  private void removeOrphanedSnapshots(List<String> snapshotOwners) {
    Set<String> live = new TreeSet<>();
    contents.groups().values().forEach(log -> live.add(log.owner.toString()));
    for (String name : snapshotOwners) {
      if (identities.wasIssuedHere(name) && !live.contains(name)) {
        removeSnapshots(name);
      }
    }
  }

  public void removeSnapshots(String owner) {
    Path place = segments.directory.resolve(SNAPSHOTS).resolve(owner);
    try {
      for (String name : segments.disk.list(place)) {
        segments.disk.delete(place.resolve(name));
      }
      WholeFile.deleteIfThere(segments.disk, place);
    } catch (IOException e) {
      LOG.warn(
          e,
          "cannot delete the snapshots of a destroyed group; will retry at the next" + " start",
          "directory",
          place);
    }
  }

  public SnapshotFiles snapshots(Incarnation owner) throws IOException {
    Path directory = segments.directory.resolve(SNAPSHOTS).resolve(owner.toString());
    SnapshotFiles files = new SnapshotFiles(segments.disk, directory, 2 * segmentBytes);
    files.useReserve(segments.reserve);
    return files;
  }

  void acquire(GroupId group) throws StorageException {
    synchronized (groupsInUse) {
      if (groupsInUse.putIfAbsent(group, Optional.empty()) != null) {
        throw new StorageException(
            "group '" + group + "' of " + segments.directory + " is in use: close it first");
      }
    }
  }

  void opened(GroupId group, SharedGroupStorage storage) {
    synchronized (groupsInUse) {
      groupsInUse.put(group, Optional.of(storage));
    }
  }

  void release(GroupId group) {
    synchronized (groupsInUse) {
      groupsInUse.remove(group);
    }
  }

  private List<SharedGroupStorage> opened() {
    synchronized (groupsInUse) {
      return groupsInUse.values().stream().flatMap(Optional::stream).toList();
    }
  }

  /// Fails pending writes, records the last durable block and releases the lock. Idempotent.
  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    boots.close();
    long durable = commitWriter.close();
    try (lock;
        active;
        Closeable _ = segments::close) {
      if (durable > segments.manifest().durableBlock()) {
        segments.publishNewest(segments.manifest().newestSegment(), durable);
      }
    } catch (IOException e) { // no acknowledged data depends on a clean close
      LOG.warn(
          e,
          "cannot close the shared log cleanly; the next start will recover it",
          "directory",
          segments.directory);
    }
  }

  private final class WriterListener implements GroupCommitWriter.Listener {
    @Override
    public void onFreeSpaceChanged(@Nullable IOException shortage) {
      opened().forEach(storage -> storage.onFreeSpaceChanged(shortage));
    }

    @Override
    public void failed(IOException cause) {
      opened().forEach(storage -> storage.failed(cause));
    }

    @Override
    public void onDurable() {
      durableListener.run();
    }

    @Override
    public void written() {
      cleaner.cleanIfNeeded();
    }
  }
}
