package io.bowline.raft.storage.snapshot;

import static io.bowline.raft.storage.snapshot.SnapshotNames.idOf;
import static io.bowline.raft.storage.snapshot.SnapshotNames.name;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.DiskReserve;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The snapshot store in `DIR/snapshots`. Each snapshot is one file, named after the index and term
/// of its last entry. A file is published under that name only after it has been fsynced and,
/// unless it is a copy for a peer, read back and verified (durability.md rule F7). The newest two
/// snapshots are retained, as is any intact one that is being read.
///
/// A *metadata snapshot* only describes a log prefix that the state machine's database has synced
/// (durability.md rule F8). It counts as one of the two. The newest *full* snapshot is retained in
/// addition, until [#discardFull] deletes it.
///
/// This class is the only way to store snapshots, so a custom `RaftStorage` needs a directory too.
/// It creates one instance while it holds its lock, calls [#settle] and [#newest] as
/// `StorageProvider.resume` describes, and calls [#close] when it closes. The node calls the other
/// methods.
///
/// Thread-safe; calls block on disk I/O.
public final class SnapshotFiles {
  /// The name of the snapshot subdirectory.
  public static final String DIRECTORY = "snapshots";

  private static final GuardedLogger LOG = GuardedLogger.of(SnapshotFiles.class);

  /// The number of snapshots kept. The older one is the fallback if the newest is corrupt, so the
  /// log entries after it are kept too.
  private static final int RETAINED_SNAPSHOTS = 2;

  private static final String TEMP = "new.tmp";

  private final Disk disk;
  private final Path directory;
  private final long reserveBytes;
  private volatile ToLongFunction<Path> databaseReserve = _ -> 0;
  private volatile @Nullable DiskReserve reserve;
  private final SnapshotReceiver receiver;
  private final ReplicaMarks marks;

  /// The snapshot file names, oldest first.
  private final List<String> names = new ArrayList<>();

  private final Set<String> damaged = new LinkedHashSet<>();

  /// Snapshots that this process has read and verified completely.
  private final Set<String> verified = new LinkedHashSet<>();

  /// The ID with which each snapshot was published or first read.
  private final Map<String, SnapshotId> ids = new LinkedHashMap<>();

  /// Whether each snapshot is a metadata snapshot. Absent until its first chunk has been read.
  private final Map<String, Boolean> metadataOnly = new LinkedHashMap<>();

  private final Map<String, Integer> readers = new LinkedHashMap<>();
  private long generation;
  private boolean writing;
  private boolean closed;

  private volatile Runnable watcher = () -> {};

  /// Lists the existing snapshots without changing anything. New snapshots must leave
  /// `reserveBytes` of free space for the log.
  public SnapshotFiles(Disk disk, Path directory, long reserveBytes) throws IOException {
    this.disk = disk;
    this.directory = directory;
    this.reserveBytes = reserveBytes;
    this.receiver = new SnapshotReceiver(this, disk, directory);
    List<String> files = disk.list(directory);
    this.marks = new ReplicaMarks(disk, directory, files);
    for (String name : files) {
      if (idOf(name) != null) {
        names.add(name);
      }
    }
  }

  /// Deletes leftover files and fsyncs the directory. Call this before relying on a snapshot,
  /// because its rename may not be durable yet (durability.md rule D-h).
  public void settle() throws IOException {
    if (disk.exists(directory)) {
      WholeFile.deleteIfThere(disk, directory.resolve(TEMP));
      disk.syncDirectory(directory);
      prune();
    }
  }

  /// Returns the replica's marks, which lie beside its snapshots and close with this store.
  public ReplicaMarks marks() {
    return marks;
  }

  /// Replaces the action that runs after a snapshot is published or marked as corrupt.
  ///
  /// @param onChange runs on the thread that made the change, and may call this store
  public void watch(Runnable onChange) {
    watcher = onChange;
  }

  /// Stores a chunk from the leader if it is intact and next in order. A chunk of a different
  /// snapshot restarts the transfer.
  ///
  /// @param pace notified while a partial file from an earlier process is read
  /// @return the number of bytes stored, which is the offset of the next expected chunk
  public long store(Message.SnapshotChunk chunk, SnapshotPace pace) throws StorageException {
    return receiver.store(chunk, pace);
  }

  /// Returns how much of the snapshot on offer is not stored yet, or 0 if none is on offer.
  public long bytesToReceive() {
    return receiver.bytesToReceive();
  }

  /// Verifies and publishes a fully received snapshot (durability.md rule F7).
  ///
  /// @return its metadata, or null if that failed and some or all of it must be sent again
  public @Nullable SnapshotMeta complete(SnapshotId id, SnapshotPace pace) {
    return receiver.complete(id, pace);
  }

  /// Returns the highest index up to which the log may be compacted, or 0 with fewer than two
  /// snapshots. The older retained snapshot, and any being read, need the entries that follow them.
  public synchronized long neededFrom() {
    long needed = retainedFrom();
    for (String name : readers.keySet()) {
      EntryId read = idOf(name);
      needed = read == null ? needed : Math.min(needed, read.index());
    }
    return needed;
  }

  /// Like [#neededFrom], but ignores readers.
  ///
  /// @return the last index of the older retained snapshot, or 0 with fewer than two snapshots
  public long retainedFrom() {
    List<EntryId> kept = kept();
    return kept.size() < RETAINED_SNAPSHOTS ? 0 : kept.get(RETAINED_SNAPSHOTS - 1).index();
  }

  /// Returns the metadata of the newest snapshot whose first chunk is intact, or null.
  ///
  /// @throws StorageException if a snapshot is currently inaccessible or has a newer format
  public @Nullable SnapshotMeta newest() throws StorageException {
    for (EntryId last : kept()) {
      try (SnapshotReader reader = open(last, SnapshotPace.FREE)) {
        return reader.meta();
      } catch (IOException e) {
        if (!CorruptFileException.caused(e)) {
          throw StorageException.of("cannot read the snapshots", e);
        }
        warn("ignoring an unreadable snapshot", e);
        damaged(last);
      }
    }
    return null;
  }

  /// Returns the last index of the newest snapshot file, even if it is corrupt, or 0 if there is
  /// none.
  public synchronized long namedIndex() {
    EntryId newest = names.isEmpty() ? null : idOf(names.getLast());
    return newest == null ? 0 : newest.index();
  }

  /// Returns the last entry of each retained snapshot not known to be corrupt, newest first.
  public synchronized List<EntryId> kept() {
    List<EntryId> all = new ArrayList<>();
    for (String name : names) {
      EntryId id = idOf(name);
      if (id != null && !damaged.contains(name)) {
        all.add(id);
      }
    }
    Collections.reverse(all);
    return all;
  }

  /// Like [#kept], but without metadata snapshots. A file whose first chunk cannot be read is
  /// included, so check [SnapshotReader#isMetadataOnly] after opening one.
  public synchronized List<EntryId> keptFull() {
    return kept().stream().filter(last -> !isMetadataOnly(name(last))).toList();
  }

  private synchronized boolean isMetadataOnly(String name) {
    if (!metadataOnly.containsKey(name)) {
      try (DiskFile file = disk.open(directory.resolve(name))) {
        SnapshotReader reader = new SnapshotReader(name, file, SnapshotPace.FREE, () -> {});
        metadataOnly.put(name, reader.isMetadataOnly());
      } catch (IOException _) {
        return false; // a reader will report the error
      }
    }
    return metadataOnly.getOrDefault(name, false);
  }

  /// Only for the built-in storage. Lets a metadata snapshot that replaces a full one use the data
  /// directory's reserve.
  public void useReserve(DiskReserve directoryReserve) {
    reserve = directoryReserve;
  }

  /// Sets how many more bytes new snapshots must leave free, given their directory.
  public void keepFreeForDatabase(ToLongFunction<Path> bytes) {
    databaseReserve = bytes;
  }

  /// Returns whether a path is on the snapshots' mount, or false if that cannot be determined.
  public boolean sharesMountWith(Path path) {
    try {
      return disk.isSameMount(directory, path);
    } catch (IOException _) {
      return false;
    }
  }

  /// Returns the free space that snapshots may use, or 0 if it cannot be determined.
  public long freeBytes() {
    try {
      disk.createDirectories(directory);
      return Math.max(
          0, disk.usableBytes(directory) - reserveBytes - databaseReserve.applyAsLong(directory));
    } catch (IOException _) {
      return 0;
    }
  }

  /// Checks that a snapshot can write `bytes` more without using the disk space that is reserved
  /// for the log and the database.
  ///
  /// @throws StorageException if it cannot
  void requireFreeSpace(long bytes) throws IOException {
    long usable = disk.usableBytes(directory);
    long forDatabase = Math.max(0, databaseReserve.applyAsLong(directory));
    if (usable < forDatabase || usable - forDatabase - reserveBytes < bytes) {
      throw StorageException.full(
          directory
              + ": a snapshot needs "
              + bytes
              + " bytes, but only "
              + usable
              + " are free and "
              + reserveBytes
              + " of them are kept for the log"
              + (forDatabase == 0 ? "" : ", and " + forDatabase + " for the database")
              + ("; " + (bytes + reserveBytes + forDatabase - usable) + " bytes are missing"));
    }
  }

  /// Starts writing a full snapshot. Only one snapshot may be written at a time. The disk must have
  /// room for it, assuming that it is as large as the newest existing snapshot.
  ///
  /// @throws StorageException if space is short or I/O fails; the partial file is deleted
  public SnapshotWriter create(SnapshotMeta meta, SnapshotPace pace) throws StorageException {
    return create(meta, newestBytes(), pace);
  }

  /// Like [#create(SnapshotMeta, SnapshotPace)], but the disk must have room for `expectedBytes`.
  public SnapshotWriter create(SnapshotMeta meta, long expectedBytes, SnapshotPace pace)
      throws StorageException {
    return create(meta, SnapshotChunkHeader.Kind.META, expectedBytes, pace);
  }

  /// Publishes a metadata snapshot. The state machine's database must be durable up to its last
  /// entry. It may use the space reserved for the log, because it is tiny and frees the log.
  ///
  /// @param replacesFull whether it may replace an unread full snapshot of the same entry;
  ///   otherwise that one stays and nothing is published
  /// @throws StorageException if I/O fails; the partial file is deleted
  public void publishMetadata(SnapshotMeta meta, boolean replacesFull) throws StorageException {
    synchronized (this) {
      boolean mayReplace = replacesFull && !readers.containsKey(name(meta.last()));
      if (!mayReplace && keptFull().contains(meta.last())) {
        return;
      }
    }
    Completion.Action write =
        () -> create(meta, SnapshotChunkHeader.Kind.META_ONLY, 0, SnapshotPace.FREE).publish();
    DiskReserve held = reserve;
    try {
      if (replacesFull && held != null) {
        held.run(write); // on a full disk, nothing else can free the full snapshot
      } else {
        write.run();
      }
    } catch (StorageException e) {
      throw e;
    } catch (IOException e) {
      throw StorageException.of("cannot release the reserve for a snapshot", e);
    }
  }

  private SnapshotWriter create(
      SnapshotMeta meta, SnapshotChunkHeader.Kind first, long expectedBytes, SnapshotPace pace)
      throws StorageException {
    synchronized (this) {
      requireOpen();
      if (writing) {
        throw new IllegalStateException("another snapshot is being written");
      }
      writing = true;
    }
    boolean begun = false;
    try {
      if (!disk.exists(directory)) { // the call fsyncs, and commands may be waiting for this one
        disk.createDirectories(directory);
      }
      WholeFile.deleteIfThere(disk, directory.resolve(TEMP));
      if (first == SnapshotChunkHeader.Kind.META) {
        requireFreeSpace(expectedBytes);
      }
      DiskFile file = disk.create(directory.resolve(TEMP));
      try {
        SnapshotWriter writer = new SnapshotWriter(this, meta, first, file, pace);
        begun = true;
        return writer;
      } finally {
        if (!begun) {
          file.close();
        }
      }
    } catch (IOException e) {
      throw StorageException.of("cannot create the snapshot at " + meta.last(), e);
    } finally {
      if (!begun) {
        discard();
      }
    }
  }

  /// Returns the newest snapshot's size in bytes, or 0 if there is none or it cannot be opened.
  public long newestBytes() {
    List<EntryId> kept = kept();
    return kept.isEmpty() ? 0 : bytesOf(kept.getFirst());
  }

  /// Returns a snapshot's size in bytes, or 0 if it cannot be opened.
  public long bytesOf(EntryId last) {
    try (DiskFile file = disk.open(directory.resolve(name(last)))) {
      return file.size();
    } catch (IOException _) {
      return 0;
    }
  }

  /// Publishes the temporary file that the [SnapshotWriter] has fsynced.
  void publish(SnapshotPace pace, boolean verifies) throws IOException {
    disk.createDirectories(directory); // its creator may have crashed before making it durable
    receiver.discardIfObsolete(publish(TEMP, pace, verifies).last());
  }

  /// Gives an fsynced temporary file its final name, after verifying it if asked to.
  SnapshotMeta publish(String tempName, SnapshotPace pace, boolean verifies) throws IOException {
    Path temp = directory.resolve(tempName);
    SnapshotMeta meta;
    boolean isMetadata;
    try (SnapshotReader back = reader(tempName, pace)) {
      if (!tempName.equals(TEMP)) {
        back.requireFull(); // the leader's database is of no use to this node
      }
      isMetadata = back.isMetadataOnly();
      if (verifies) {
        back.verify();
      }
      meta = back.meta();
    }
    String name = name(meta.last());
    synchronized (this) {
      requireOpen();
      metadataOnly.remove(name); // a failed call may still have renamed the file
      WholeFile.publish(disk, temp, directory.resolve(name));
      metadataOnly.put(name, isMetadata);
      damaged.remove(name);
      if (verifies) {
        verified.add(name);
      } else {
        verified.remove(name);
      }
      ids.put(name, meta.id());
      if (!names.contains(name)) {
        names.add(name);
        Collections.sort(names);
      } else {
        generation++;
      }
      prune();
    }
    watcher.run();
    return meta;
  }

  /// Ends the current write, and deletes its file if it was not published.
  synchronized void discard() {
    writing = false;
    if (!closed) {
      try {
        WholeFile.deleteIfThere(disk, directory.resolve(TEMP));
      } catch (IOException e) {
        warn("cannot delete an incomplete snapshot; will retry at the next snapshot", e);
      }
    }
  }

  /// Stops all changes to the directory. Call this before releasing the directory lock.
  public void close() {
    synchronized (this) {
      closed = true;
    }
    marks.close();
    try {
      receiver.close();
    } catch (IOException e) {
      warn("cannot close a partially received snapshot", e);
    }
  }

  /// Releases the buffer and file handle used to receive a snapshot, when the leader has stopped
  /// sending it. The received data stays on disk, so the transfer can resume.
  public void suspendReceiving() {
    receiver.suspend();
  }

  synchronized void requireOpen() throws StorageException {
    if (closed) {
      throw new StorageException(directory + " is closed");
    }
  }

  /// Opens one of the [#kept] snapshots. It stays readable while the reader is open.
  public SnapshotReader open(EntryId last, SnapshotPace pace) throws StorageException {
    String name = name(last);
    synchronized (this) {
      if (!names.contains(name)) {
        throw new StorageException(
            "there is no snapshot at " + last + " any more",
            new NoSuchFileException(path(last).toString()));
      }
      readers.merge(name, 1, Integer::sum);
    }
    try {
      return reader(name, pace);
    } catch (IOException e) {
      // Do not prune yet. This file still counts as intact, so a usable older one could be deleted.
      forgetReader(name);
      throw StorageException.of("the snapshot at " + last + " cannot be read", e);
    }
  }

  /// Verifies an entire snapshot, unless this process has already done so.
  ///
  /// @throws IOException if it is corrupt or unreadable
  public void verify(EntryId last, SnapshotPace pace) throws IOException {
    String name = name(last);
    synchronized (this) {
      if (verified.contains(name)) {
        return;
      }
    }
    try (SnapshotReader reader = open(last, pace)) {
      reader.verify();
    }
    synchronized (this) {
      verified.add(name);
    }
  }

  /// Returns the last entry of each snapshot that is intact or has not been replaced yet.
  public synchronized List<EntryId> stored() {
    return names.stream().map(name -> Objects.requireNonNull(idOf(name))).toList();
  }

  /// Returns the path of the snapshot that ends at `last`.
  public Path path(EntryId last) {
    return directory.resolve(name(last));
  }

  /// Returns a number that changes whenever a snapshot replaces one with the same last entry.
  public synchronized long generation() {
    return generation;
  }

  /// Verifies the chunk at `offset`. Unlike a reader, this call does not delay compaction or the
  /// deletion of the snapshot.
  ///
  /// @return the offset of the next chunk, or `offset` if this chunk is the footer
  /// @throws IOException if the chunk is unreadable or corrupt, or the snapshot is marked as
  ///   corrupt
  public long verifyChunk(EntryId last, long offset) throws IOException {
    if (!kept().contains(last)) {
      throw new CorruptFileException("an earlier read found invalid data");
    }
    long generationAtOpen = generation();
    try (DiskFile file = disk.open(path(last))) {
      long remaining = Math.max(0, file.size() - offset);
      ByteBuffer bytes =
          FieldCodec.buffer((int) Math.min(SnapshotChunkHeader.MAX_CHUNK_BYTES, remaining));
      SnapshotChunkHeader chunk =
          SnapshotChunkHeader.decode(bytes, file.read(bytes, offset), offset, new CRC32C());
      requireOwnChunk(name(last), chunk.id(), generationAtOpen);
      if (chunk.kind() != SnapshotChunkHeader.Kind.END) {
        return chunk.end();
      }
      if (chunk.end() != file.size()) {
        throw new CorruptFileException("the file does not end after its footer");
      }
      return offset;
    }
  }

  /// Rejects an intact chunk of another snapshot, as a misdirected write leaves it.
  private synchronized void requireOwnChunk(String name, SnapshotId id, long generationAtOpen)
      throws CorruptFileException {
    if (generation == generationAtOpen
        && names.contains(name)
        && !ids.computeIfAbsent(name, _ -> id).equals(id)) {
      throw new CorruptFileException(name + " holds a chunk of another snapshot");
    }
  }

  private SnapshotReader reader(String name, SnapshotPace pace) throws IOException {
    long generationAtOpen = generation();
    DiskFile file = disk.open(directory.resolve(name));
    boolean opened = false;
    try {
      Runnable whenClosed = idOf(name) == null ? () -> {} : () -> releaseReader(name);
      SnapshotReader reader =
          new SnapshotReader(directory.resolve(name).toString(), file, pace, whenClosed);
      // A start discards a log that ends before its newest snapshot, so this index must be right.
      EntryId last = reader.meta().last();
      if (idOf(name) != null && !last.equals(idOf(name))) {
        throw new CorruptFileException(name + " holds the snapshot at " + last);
      }
      requireOwnChunk(name, reader.meta().id(), generationAtOpen);
      opened = true;
      return reader;
    } finally {
      if (!opened) {
        file.close();
      }
    }
  }

  private synchronized void releaseReader(String name) {
    forgetReader(name);
    prune();
  }

  private synchronized void forgetReader(String name) {
    readers.merge(name, -1, Integer::sum);
    readers.values().removeIf(count -> count == 0);
  }

  /// Marks a snapshot as corrupt, so that it is no longer used (durability.md rule P6).
  public void damaged(EntryId last) {
    markUnusable(last);
    watcher.run();
  }

  private synchronized void markUnusable(EntryId last) {
    if (names.contains(name(last))) {
      damaged.add(name(last));
    }
    verified.remove(name(last));
  }

  /// Deletes the snapshots before `index`, which are useless once the log is compacted up to that
  /// index. The caller must have published a snapshot that includes it.
  public synchronized void discardBefore(long index) {
    List<EntryId> older = kept().stream().filter(last -> last.index() < index).toList();
    older.forEach(this::markUnusable);
    prune();
  }

  /// Deletes the full snapshots before `index` that nobody reads. The log must reach one of the
  /// remaining snapshots.
  public synchronized void discardFull(long index) {
    for (EntryId last : closed ? List.<EntryId>of() : unreadFullBefore(index)) {
      markUnusable(last);
      delete(name(last));
    }
    prune();
  }

  /// Returns the full snapshots before `index` that nobody reads.
  public synchronized List<EntryId> unreadFullBefore(long index) {
    return keptFull().stream()
        .filter(last -> last.index() < index && !readers.containsKey(name(last)))
        .toList();
  }

  /// Deletes old snapshots. A corrupt snapshot is deleted as soon as a newer usable one exists,
  /// even if it is open, because a restart would trust it again.
  private synchronized void prune() {
    if (closed) {
      return;
    }
    int intactCount = 0;
    for (int i = names.size() - 1; i >= 0; i--) {
      String name = names.get(i);
      boolean obsolete =
          damaged.contains(name)
              ? intactCount > 0
              : ++intactCount > RETAINED_SNAPSHOTS
                  && !readers.containsKey(name)
                  && !mayBeNewestFull(name);
      if (obsolete) {
        delete(name);
      }
    }
  }

  private void delete(String name) {
    try {
      WholeFile.deleteIfThere(disk, directory.resolve(name));
      names.remove(name);
      verified.remove(name);
      ids.remove(name);
      metadataOnly.remove(name);
      if (damaged.remove(name)) {
        disk.syncDirectory(directory); // after a crash, the file would count as intact again
      }
    } catch (IOException e) {
      warn("cannot delete an old snapshot; will retry at the next snapshot", e);
    }
  }

  /// A file whose first chunk cannot be read may be a metadata snapshot. It therefore does not
  /// replace an older full one, which may be the last copy of the state.
  private boolean mayBeNewestFull(String name) {
    for (EntryId last : keptFull()) {
      if (name(last).equals(name)) {
        return true;
      }
      if (metadataOnly.containsKey(name(last))) {
        return false;
      }
    }
    return false;
  }

  void warn(String what, IOException cause) {
    LOG.warn(cause, what, "directory", directory);
  }
}
