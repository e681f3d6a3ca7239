package io.bowline.raft.storage.snapshot;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.WholeFile;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.SnapshotId;
import io.bowline.raft.model.SnapshotMeta;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A leader's snapshot on its way to this disk, one at a time, chunk by chunk. What has arrived
 * stays over a restart, for that snapshot alone: another one begins anew. {@link #store} and {@link
 * #complete} are called one after the other; they block in the disk.
 */
final class SnapshotReceiver {
  static final String TEMP = "received.tmp";

  /** The bytes that have come, in a file that is open. */
  private static final class Arriving {
    final SnapshotId id;
    final EntryId last;
    final DiskFile file;
    final ByteBuffer chunk = DiskFile.memory(SnapshotChunkHeader.MOST_BYTES);
    long offset;

    Arriving(Message.SnapshotChunk first, DiskFile file) {
      this.id = first.id();
      this.last = first.last();
      this.file = file;
    }

    /** Where the chunk ends that the buffer begins with; 0 if it is none of this snapshot. */
    long end(int found) {
      try {
        SnapshotChunkHeader read = SnapshotChunkHeader.decode(chunk, found, offset, new CRC32C());
        return read.id().equals(id) ? read.end() : 0;
      } catch (IOException e) {
        return 0; // it comes again
      }
    }
  }

  private final SnapshotFiles files;
  private final Disk disk;
  private final Path directory;
  private final Path path;
  private @Nullable Arriving arriving;
  private @Nullable SnapshotMeta complete;
  private boolean publishing;

  /** All of it was here, and was not whole when it was read back. */
  private @Nullable SnapshotId refused;

  SnapshotReceiver(SnapshotFiles files, Disk disk, Path directory) {
    this.files = files;
    this.disk = disk;
    this.directory = directory;
    this.path = directory.resolve(TEMP);
  }

  /** {@link SnapshotFiles#store}. */
  synchronized long store(Message.SnapshotChunk sent, SnapshotPace pace) throws StorageException {
    if (isComplete(sent.id())) {
      return sent.size();
    }
    try {
      Arriving into = arriving;
      if (into == null || !into.id.equals(sent.id())) {
        into = begin(sent, pace);
      }
      int length = sent.bytes().length();
      if (sent.offset() == into.offset && length > 0 && length <= SnapshotChunkHeader.MOST_BYTES) {
        into.chunk.clear().put(sent.bytes().view());
        if (into.end(length) == into.offset + length) {
          into.file.write(into.chunk.slice(0, length), into.offset);
          into.offset += length;
        }
      }
      return into.offset;
    } catch (IOException e) {
      close();
      throw StorageException.of("a leader's snapshot of " + sent.last() + " cannot be kept", e);
    }
  }

  private boolean isComplete(SnapshotId id) {
    return complete != null && complete.id().equals(id);
  }

  /** Goes on where an earlier process was, as far as all of it is whole; or begins anew. */
  private Arriving begin(Message.SnapshotChunk sent, SnapshotPace pace) throws IOException {
    close();
    complete = null;
    files.requireOpen();
    disk.createDirectories(directory);
    Arriving begun = disk.exists(path) ? found(sent, pace) : null;
    files.requireRoom(sent.size() - (begun == null ? 0 : begun.offset));
    if (begun == null) {
      begun = new Arriving(sent, disk.create(path));
      arriving = begun;
    }
    return begun;
  }

  private @Nullable Arriving found(Message.SnapshotChunk sent, SnapshotPace pace)
      throws IOException {
    Arriving found = new Arriving(sent, disk.open(path));
    arriving = found;
    long end = found.end(found.file.read(found.chunk.clear(), 0));
    while (end > found.offset) {
      int length = (int) (end - found.offset);
      pace.moved(length);
      // durability D-h: it was read, perhaps from the page cache, and a force that failed before
      // left it there for clean
      found.file.write(found.chunk.slice(0, length), found.offset);
      found.offset = end;
      end = found.end(found.file.read(found.chunk.clear(), end));
    }
    boolean isWrongAsAWhole = found.offset == sent.size() && sent.id().equals(refused);
    if (found.offset > 0 && !isWrongAsAWhole) {
      return found;
    }
    close();
    disk.delete(path);
    return null;
  }

  /** {@link SnapshotFiles#complete}. */
  @Nullable SnapshotMeta complete(SnapshotId id, SnapshotPace pace) {
    synchronized (this) {
      Arriving all = arriving;
      if (isComplete(id) || all == null || !all.id.equals(id)) {
        return isComplete(id) ? complete : null;
      }
      publishing = true;
    }
    SnapshotMeta published = null;
    try {
      force();
      published = files.publish(TEMP, pace);
    } catch (IOException e) {
      files.warn("a leader's snapshot did not arrive whole: it is asked for again", e);
    } finally {
      synchronized (this) {
        publishing = false;
        refused = published == null ? id : null;
        complete = published;
      }
    }
    return published;
  }

  /** One that fails is not tried again: it could succeed without writing (durability D-e). */
  private synchronized void force() throws IOException {
    Arriving all = arriving;
    try {
      if (all != null) {
        all.file.force();
      }
    } finally {
      close();
    }
  }

  /** This node's own state has come so far: what a leader began to send before is not needed. */
  synchronized void outdated(EntryId own) {
    Arriving begun = arriving;
    if (!publishing && (begun == null || begun.last.index() <= own.index())) {
      try {
        close();
        WholeFile.deleteIfThere(disk, path);
      } catch (IOException e) {
        files.warn("what is left of a leader's snapshot goes later", e);
      }
    }
  }

  /** {@link SnapshotFiles#rest}; one that is being published is forced first. */
  synchronized void rest() {
    if (!publishing) {
      try {
        close();
      } catch (StorageException e) {
        files.warn("a leader's snapshot that has come by half does not close", e);
      }
    }
  }

  /** What has come stays, and nothing is open. */
  synchronized void close() throws StorageException {
    Arriving open = arriving;
    arriving = null;
    try {
      if (open != null) {
        open.file.close();
      }
    } catch (IOException e) {
      throw StorageException.of(path + " does not close", e);
    }
  }
}
