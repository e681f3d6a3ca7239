package io.bowline.raft.storage.snapshot;

import static io.bowline.raft.storage.snapshot.SnapshotNames.idOf;
import static io.bowline.raft.storage.snapshot.SnapshotNames.name;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.WholeFile;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.SnapshotId;
import io.bowline.raft.model.SnapshotMeta;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * {@code DIR/snapshots}: one file for each, named by the index and term of its last entry. A file
 * gets such a name when it is durable and was read back whole (durability F7). The newest two are
 * kept, and whatever is being read. Safe from any thread; blocks in the disk.
 */
public final class SnapshotFiles {
  /** Their place in a node's directory. */
  public static final String DIRECTORY = "snapshots";

  private static final GuardedLogger LOG = GuardedLogger.of(SnapshotFiles.class);

  /** The log reaches back to the older one: if the newest rots, the state is built from that. */
  private static final int KEPT = 2;

  private static final String TEMP = "new.tmp";

  private final Disk disk;
  private final Path directory;
  private final long reserveBytes;
  private final SnapshotReceiver intake;

  /** By name, oldest first. */
  private final List<String> names = new ArrayList<>();

  private final Set<String> damaged = new LinkedHashSet<>();

  /** Of which this process has read every byte. */
  private final Set<String> verified = new LinkedHashSet<>();

  private final Map<String, Integer> readers = new LinkedHashMap<>();
  private boolean writing;
  private boolean closed;

  /** Those that are there; changes nothing. The log keeps {@code reserveBytes} of the disk. */
  public SnapshotFiles(Disk disk, Path directory, long reserveBytes) throws IOException {
    this.disk = disk;
    this.directory = directory;
    this.reserveBytes = reserveBytes;
    this.intake = new SnapshotReceiver(this, disk, directory);
    for (String name : disk.list(directory)) {
      if (idOf(name) != null) {
        names.add(name);
      }
    }
  }

  /**
   * Before one of them counts: a name may be in the cache only (durability D-h), leaves of attempts
   * go.
   */
  public void settle() throws IOException {
    if (disk.exists(directory)) {
      WholeFile.deleteIfThere(disk, directory.resolve(TEMP));
      disk.syncDirectory(directory);
      prune();
    }
  }

  /**
   * Keeps a chunk of a leader's snapshot if it is the next one, and whole; a chunk of another
   * snapshot begins anew.
   *
   * @param pace hears what is read where an earlier process has left a part
   * @return how much of that snapshot is here: where the next chunk has to begin
   */
  public long store(Message.SnapshotChunk chunk, SnapshotPace pace) throws StorageException {
    return intake.store(chunk, pace);
  }

  /**
   * All of that snapshot has come: reads the whole back, and publishes it (durability F7).
   *
   * @return what it stands for; null if it is not whole, and what is not has to be sent again
   */
  public @Nullable SnapshotMeta complete(SnapshotId id, SnapshotPace pace) {
    return intake.complete(id, pace);
  }

  /**
   * The log may not begin behind this index: the older one of those that are kept, and whatever is
   * being read, may have to be followed by its entries. 0 where there is only one.
   */
  public synchronized long neededFrom() {
    List<EntryId> kept = kept();
    long needed = kept.size() < KEPT ? 0 : kept.get(KEPT - 1).index();
    for (String name : readers.keySet()) {
      EntryId read = idOf(name);
      needed = read == null ? needed : Math.min(needed, read.index());
    }
    return needed;
  }

  /**
   * What the newest one stands for whose beginning is whole; null if there is none.
   *
   * @throws StorageException if none can be opened now, or a newer version has written it
   */
  public @Nullable SnapshotMeta newest() throws StorageException {
    for (EntryId last : kept()) {
      try (SnapshotReader reader = open(last, SnapshotPace.FREE)) {
        return reader.meta();
      } catch (IOException e) {
        if (StorageException.isRetryable(e)
            || StorageException.isForbidden(e)
            || NewerFormatException.caused(e)) {
          throw StorageException.of("the snapshots cannot be looked at", e);
        }
        warn("a snapshot cannot be read, and counts for nothing", e);
        damaged(last);
      }
    }
    return null;
  }

  /** The last index of the newest one, whole or not; 0 if there is none. */
  public synchronized long namedIndex() {
    EntryId newest = names.isEmpty() ? null : idOf(names.get(names.size() - 1));
    return newest == null ? 0 : newest.index();
  }

  /** The last entries of those that may be whole, newest first; at most two of them are kept. */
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

  /**
   * The disk is asked before it is filled: so many bytes more must leave the log its room.
   *
   * @throws StorageException if they would not
   */
  void requireRoom(long bytes) throws IOException {
    long usable = disk.usableBytes(directory);
    if (usable - reserveBytes < bytes) {
      throw StorageException.full(
          directory
              + ": a snapshot needs "
              + bytes
              + " bytes, the disk has "
              + usable
              + ", and "
              + reserveBytes
              + " of them are kept for the log");
    }
  }

  /**
   * Begins a snapshot; one at a time. It is expected to be as large as the newest one.
   *
   * @throws StorageException if there is no room or the disk fails: nothing is left of it then
   */
  public SnapshotWriter create(SnapshotMeta meta, SnapshotPace pace) throws StorageException {
    synchronized (this) {
      requireOpen();
      if (writing) {
        throw new IllegalStateException("another snapshot is being written");
      }
      writing = true;
    }
    boolean begun = false;
    try {
      disk.createDirectories(directory);
      WholeFile.deleteIfThere(disk, directory.resolve(TEMP));
      requireRoom(newestBytes());
      DiskFile file = disk.create(directory.resolve(TEMP));
      try {
        SnapshotWriter writer = new SnapshotWriter(this, meta, file, pace);
        begun = true;
        return writer;
      } finally {
        if (!begun) {
          file.close();
        }
      }
    } catch (IOException e) {
      throw StorageException.of("the snapshot at " + meta.last() + " cannot be begun", e);
    } finally {
      if (!begun) {
        discard();
      }
    }
  }

  /** Of the newest one; 0 if there is none that can be opened. */
  public long newestBytes() {
    List<EntryId> kept = kept();
    return kept.isEmpty() ? 0 : bytesOf(kept.get(0));
  }

  /** Of one of them; 0 if it cannot be opened. */
  public long bytesOf(EntryId last) {
    try (DiskFile file = disk.open(directory.resolve(name(last)))) {
      return file.size();
    } catch (IOException e) {
      return 0;
    }
  }

  /** What the writer has forced. */
  void publish(SnapshotPace pace) throws IOException {
    intake.outdated(publish(TEMP, pace).last());
  }

  /** What is durable under that name: read back from the disk, then named as it has to be. */
  SnapshotMeta publish(String tempName, SnapshotPace pace) throws IOException {
    Path temp = directory.resolve(tempName);
    SnapshotMeta meta;
    try (SnapshotReader back = reader(tempName, pace)) {
      back.verify();
      meta = back.meta();
    }
    String name = name(meta.last());
    synchronized (this) {
      requireOpen();
      WholeFile.publish(disk, temp, directory.resolve(name));
      damaged.remove(name);
      verified.add(name);
      if (!names.contains(name)) {
        names.add(name);
        Collections.sort(names);
      }
      prune();
    }
    return meta;
  }

  /** The writer has ended; what it has not published goes. */
  synchronized void discard() {
    writing = false;
    if (!closed) {
      try {
        WholeFile.deleteIfThere(disk, directory.resolve(TEMP));
      } catch (IOException e) {
        warn("what is left of a snapshot that failed goes at the next one", e);
      }
    }
  }

  /** The directory's lock will be released: from now on nothing in it is changed from here. */
  public void close() {
    synchronized (this) {
      closed = true;
    }
    try {
      intake.close();
    } catch (IOException e) {
      warn("a leader's snapshot that has come by half does not close", e);
    }
  }

  /** No leader sends one now: what has come of it stays on the disk, and takes no memory. */
  public void rest() {
    intake.rest();
  }

  synchronized void requireOpen() throws StorageException {
    if (closed) {
      throw new StorageException(directory + " is closed");
    }
  }

  /** Opens one of {@link #kept}; as long as it is open it stays, whatever is published. */
  public SnapshotReader open(EntryId last, SnapshotPace pace) throws StorageException {
    String name = name(last);
    synchronized (this) {
      if (!names.contains(name)) {
        throw new StorageException("there is no snapshot at " + last + " any more");
      }
      readers.merge(name, 1, Integer::sum);
    }
    try {
      return reader(name, pace);
    } catch (IOException e) {
      released(name);
      throw StorageException.of("the snapshot at " + last + " cannot be read", e);
    }
  }

  /**
   * Reads all of one of them, unless this process has done so before.
   *
   * @throws IOException if it is not whole
   */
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

  private SnapshotReader reader(String name, SnapshotPace pace) throws IOException {
    DiskFile file = disk.open(directory.resolve(name));
    boolean opened = false;
    try {
      Runnable whenClosed = idOf(name) == null ? () -> {} : () -> released(name);
      SnapshotReader reader =
          new SnapshotReader(directory.resolve(name).toString(), file, pace, whenClosed);
      opened = true;
      return reader;
    } finally {
      if (!opened) {
        file.close();
      }
    }
  }

  private synchronized void released(String name) {
    readers.merge(name, -1, Integer::sum);
    readers.values().removeIf(count -> count == 0);
    prune();
  }

  /** It was read and is not whole: from now on it counts for nothing (durability P6). */
  public synchronized void damaged(EntryId last) {
    damaged.add(name(last));
    verified.remove(name(last));
  }

  /** A snapshot that is damaged goes when there are others to start from. */
  private synchronized void prune() {
    if (closed) {
      return;
    }
    int whole = 0;
    for (int i = names.size() - 1; i >= 0; i--) {
      String name = names.get(i);
      boolean goes = damaged.contains(name) ? whole > 0 : ++whole > KEPT;
      if (goes && !readers.containsKey(name)) {
        try {
          disk.delete(directory.resolve(name));
          names.remove(i);
          damaged.remove(name);
          verified.remove(name);
        } catch (IOException e) {
          warn("an old snapshot cannot be removed: it is tried again at the next one", e);
        }
      }
    }
  }

  void warn(String what, IOException cause) {
    LOG.warn(cause, what, "directory", directory);
  }
}
