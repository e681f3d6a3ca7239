package io.bowline.raft.storage.common;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.DiskReserve;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.BootArchive;
import io.bowline.raft.storage.Identity.Starts;
import io.bowline.raft.storage.common.BootRecords.Link;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The [BootArchive] of both directory layouts, stored in `DIR/boots` and replaced atomically. A
/// missing or corrupt one never prevents a start, because it only means that fewer boot IDs are
/// known.
///
/// An *owner* ties the file to one history of starts. It is the ID of a host directory, or the high
/// half of the incarnation in a group's own directory. Callers hold the directory's lock.
public final class BootFile implements BootArchive {
  public static final String NAME = "boots";
  static final String TEMP_NAME = "boots.tmp";

  private final Disk disk;
  private final Path directory;
  private final DiskReserve reserve;
  private final BootId current;

  /// Held during a write, and taken before this object's lock. Guards [#closed].
  private final Object writeLock = new Object();

  private boolean closed;

  // Guarded by this.
  private final BootRecords records;
  private long changes;

  /// The links whose last change is not durable, with the number of that change.
  private final Map<Link, Long> unsaved = new LinkedHashMap<>();

  /// Takes ownership of the records, for the start with the boot ID `current`.
  public BootFile(
      Disk disk, Path directory, DiskReserve reserve, BootRecords records, BootId current) {
    this.disk = disk;
    this.directory = directory;
    this.reserve = reserve;
    this.records = records;
    this.current = current;
  }

  /// Reads the records, and updates the file if the start `next` will push a boot ID out of the
  /// history. Must complete before the identity with that start is written.
  public static BootRecords prepareStart(
      Disk disk, Path directory, long owner, Starts history, BootId next) throws IOException {
    BootRecords records = read(disk, directory, owner, history);
    if (history.counter() >= Starts.KEPT) {
      records.onStart(history, next);
      write(disk, directory, records.encode());
    }
    return records;
  }

  /// Records an operator's statement that the directory is not a restored copy.
  public static void confirm(Disk disk, Path directory, long owner, Starts history)
      throws IOException {
    BootRecords records = read(disk, directory, owner, history);
    records.confirm(history);
    new DiskReserve(disk, directory).run(() -> write(disk, directory, records.encode()));
  }

  private static BootRecords read(Disk disk, Path directory, long owner, Starts history)
      throws IOException {
    Path file = directory.resolve(NAME);
    BootRecords records = new BootRecords(owner);
    try {
      if (disk.exists(file)) {
        records = BootRecords.decode(WholeFile.read(disk, file, BootRecords.MAX_BYTES), owner);
      }
    } catch (IOException e) {
      if (StorageException.isRetryable(e)) {
        throw e;
      }
    }
    records.retainConsistentWith(history);
    return records;
  }

  private static void write(Disk disk, Path directory, byte[] bytes) throws IOException {
    WholeFile.write(disk, directory.resolve(TEMP_NAME), bytes);
    WholeFile.publish(disk, directory.resolve(TEMP_NAME), directory.resolve(NAME));
  }

  @Override
  public synchronized Verdict find(Incarnation self, Incarnation peer, BootId remembered) {
    return records.find(new Link(self.high(), peer.high()), remembered);
  }

  @Override
  public synchronized boolean add(Incarnation self, Incarnation peer, @Nullable BootId remembered) {
    Link link = new Link(self.high(), peer.high());
    if (records.add(link, remembered, current)) {
      unsaved.put(link, ++changes);
    }
    return !unsaved.containsKey(link);
  }

  @Override
  public void save() throws StorageException {
    synchronized (writeLock) {
      byte[] bytes;
      long written;
      synchronized (this) {
        if (unsaved.isEmpty()) {
          return;
        }
        bytes = records.encode();
        written = changes;
      }
      if (closed) {
        throw new StorageException("cannot write " + NAME + ": " + directory + " is closed");
      }
      try {
        reserve.run(() -> write(disk, directory, bytes));
      } catch (IOException e) {
        throw StorageException.of(directory.resolve(NAME) + " cannot be replaced", e);
      }
      synchronized (this) {
        unsaved.values().removeIf(change -> change <= written);
      }
    }
  }

  /// Rejects all later writes, because the directory's lock is about to be released.
  public void close() {
    synchronized (writeLock) {
      closed = true;
    }
  }
}
