package io.bowline.raft.storage.snapshot;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.PeriodicSyncFile;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Writes a snapshot from the leader to disk, chunk by chunk. A partial transfer resumes after a
/// restart, but is discarded if a different snapshot arrives. [#store] and [#complete] block on
/// disk I/O and must not run concurrently.
final class SnapshotReceiver {
  static final String TEMP = "received.tmp";

  /// A transfer in progress and its open file.
  private static final class Transfer {
    final SnapshotId id;
    final EntryId last;
    final DiskFile file;
    final ByteBuffer chunk = DiskFile.memory(SnapshotChunkHeader.MAX_CHUNK_BYTES);
    long offset;

    Transfer(Message.SnapshotChunk first, DiskFile file) {
      this.id = first.id();
      this.last = first.last();
      this.file = new PeriodicSyncFile(file);
    }

    /// Returns the end offset of the buffered chunk, or 0 if it is not a valid chunk of this
    /// snapshot.
    long end(int found) {
      try {
        SnapshotChunkHeader read = SnapshotChunkHeader.decode(chunk, found, offset, new CRC32C());
        return read.id().equals(id) ? read.end() : 0;
      } catch (IOException _) {
        return 0; // An invalid chunk is not fatal, because the leader sends it again.
      }
    }
  }

  private final SnapshotFiles files;
  private final Disk disk;
  private final Path directory;
  private final Path path;
  private @Nullable Transfer transfer;
  private @Nullable SnapshotMeta complete;
  private boolean publishing;

  /// The last snapshot that was fully received but could not be published.
  private @Nullable SnapshotId refused;

  /// Positive from the first chunk, even a refused one, until the transfer ends or is idle.
  private volatile long bytesToReceive;

  SnapshotReceiver(SnapshotFiles files, Disk disk, Path directory) {
    this.files = files;
    this.disk = disk;
    this.directory = directory;
    this.path = directory.resolve(TEMP);
  }

  long bytesToReceive() {
    return bytesToReceive;
  }

  /// Implements [SnapshotFiles#store].
  synchronized long store(Message.SnapshotChunk sent, SnapshotPace pace) throws StorageException {
    if (isComplete(sent.id())) {
      return sent.size();
    }
    try {
      Transfer into = transfer;
      if (into == null || !into.id.equals(sent.id())) {
        into = begin(sent, pace);
      }
      int length = sent.bytes().length();
      if (sent.offset() == into.offset
          && length > 0
          && length <= SnapshotChunkHeader.MAX_CHUNK_BYTES) {
        into.chunk.clear().put(sent.bytes().view());
        if (into.end(length) == into.offset + length) {
          into.file.write(into.chunk.slice(0, length), into.offset);
          into.offset += length;
        }
      }
      bytesToReceive = Math.max(1, sent.size() - into.offset);
      return into.offset;
    } catch (IOException e) {
      close();
      throw StorageException.of("cannot store the leader's snapshot at " + sent.last(), e);
    }
  }

  /// Whether this snapshot was received, and has not been found corrupt or deleted since.
  private boolean isComplete(SnapshotId id) {
    return complete != null && complete.id().equals(id) && files.kept().contains(complete.last());
  }

  /// Resumes from the intact prefix of an existing partial file, or starts a new file.
  private Transfer begin(Message.SnapshotChunk sent, SnapshotPace pace) throws IOException {
    close();
    complete = null;
    files.requireOpen();
    disk.createDirectories(directory);
    Transfer begun = disk.exists(path) ? resumePartialFile(sent, pace) : null;
    bytesToReceive = sent.size() - (begun == null ? 0 : begun.offset);
    files.requireFreeSpace(bytesToReceive);
    if (begun == null) {
      begun = new Transfer(sent, disk.create(path));
      transfer = begun;
    }
    return begun;
  }

  private @Nullable Transfer resumePartialFile(Message.SnapshotChunk sent, SnapshotPace pace)
      throws IOException {
    Transfer found = new Transfer(sent, disk.open(path));
    transfer = found;
    long end = found.end(found.file.read(found.chunk.clear(), 0));
    while (end > found.offset) {
      int length = (int) (end - found.offset);
      pace.moved(length);
      // Write the chunk again although it reads back correctly. After a failed fsync it may exist
      // only in the page cache, marked clean, so that no later fsync would write it (durability.md
      // rule D-h).
      found.file.write(found.chunk.slice(0, length), found.offset);
      found.offset = end;
      end = found.end(found.file.read(found.chunk.clear(), end));
    }
    boolean alreadyRejected = found.offset == sent.size() && sent.id().equals(refused);
    if (found.offset > 0 && !alreadyRejected) {
      return found;
    }
    close();
    disk.delete(path);
    return null;
  }

  /// Implements [SnapshotFiles#complete].
  @Nullable SnapshotMeta complete(SnapshotId id, SnapshotPace pace) {
    synchronized (this) {
      Transfer all = transfer;
      if (all == null || !all.id.equals(id)) {
        return isComplete(id) ? complete : null;
      }
      publishing = true;
    }
    SnapshotMeta published = null;
    try {
      fsyncAndClose();
      published = files.publish(TEMP, pace, /* verifies= */ true);
    } catch (IOException e) {
      if (!isAborted(pace)) {
        files.warn("cannot verify or publish the leader's snapshot; requesting it again", e);
      }
    } finally {
      synchronized (this) {
        publishing = false;
        refused = published == null ? id : null;
        complete = published;
        bytesToReceive = 0;
      }
    }
    return published;
  }

  /// Whether the caller wants the I/O to end, as a stopping node does. That is not a failure.
  private static boolean isAborted(SnapshotPace pace) {
    try {
      pace.moved(0);
      return false;
    } catch (IOException _) {
      return true;
    }
  }

  /// Fsyncs and closes the received file. A failed fsync is not retried, because the kernel may
  /// have dropped the data, and a retry could then succeed without writing it (durability.md rule
  /// D-e).
  private synchronized void fsyncAndClose() throws IOException {
    Transfer all = transfer;
    try {
      if (all != null) {
        all.file.force();
      }
    } finally {
      close();
    }
  }

  /// Discards a partial transfer that the local snapshot at `own` has made unnecessary.
  synchronized void discardIfObsolete(EntryId own) {
    Transfer begun = transfer;
    if (!publishing && (begun == null || begun.last.index() <= own.index())) {
      try {
        close();
        WholeFile.deleteIfThere(disk, path);
      } catch (IOException e) {
        files.warn("cannot delete a partially received snapshot; will retry", e);
      }
    }
  }

  /// Closes the file of an idle snapshot transfer, for [SnapshotFiles#suspendReceiving]. A fully
  /// received file that is being finalized stays open, because it must still be fsynced.
  synchronized void suspend() {
    if (!publishing) {
      bytesToReceive = 0;
      try {
        close();
      } catch (StorageException e) {
        files.warn("cannot close a partially received snapshot", e);
      }
    }
  }

  /// Closes the file, keeping the received data on disk.
  synchronized void close() throws StorageException {
    Transfer open = transfer;
    transfer = null;
    try {
      if (open != null) {
        open.file.close();
      }
    } catch (IOException e) {
      throw StorageException.of("cannot close " + path, e);
    }
  }
}
