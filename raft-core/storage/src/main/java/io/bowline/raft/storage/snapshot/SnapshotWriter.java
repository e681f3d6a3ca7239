package io.bowline.raft.storage.snapshot;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.disk.internal.PeriodicSyncFile;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.snapshot.SnapshotChunkHeader.Kind;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Writes a snapshot to a temporary file: first [#sessions], then [#state], then [#publish].
/// Calling [#close] without publishing deletes the file. Not thread-safe.
public final class SnapshotWriter implements Closeable {
  private static final long SPACE_CHECK_INTERVAL_BYTES = 16 << 20;

  private final SnapshotFiles files;
  private final SnapshotMeta meta;
  private final DiskFile plainFile;
  private final SnapshotPace pace;
  private final CRC32C crc = new CRC32C();

  /// The current chunk: space for its header, followed by the payload so far.
  private final ByteBuffer chunk = DiskFile.memory(SnapshotChunkHeader.MAX_CHUNK_BYTES);

  private DiskFile file;
  private long position;
  private long sessionBytes;
  private long stateBytes;
  private int stateCompression;
  private @Nullable Section open;
  private Kind lastSection = Kind.META;
  private boolean fileClosed;
  private boolean closed;

  SnapshotWriter(
      SnapshotFiles files, SnapshotMeta meta, Kind first, DiskFile file, SnapshotPace pace)
      throws IOException {
    this.files = files;
    this.meta = meta;
    this.plainFile = file;
    this.file = new PeriodicSyncFile(file);
    this.pace = pace;
    chunk.position(SnapshotChunkHeader.HEADER_BYTES);
    write(first, SnapshotMetadataCodec.encode(meta));
  }

  /// Returns the number of bytes written so far.
  public long bytes() {
    return position;
  }

  /// Leaves all fsyncs to [#publish], for a caller that commands wait for. By default, a large
  /// snapshot is also fsynced while it is written. Call this before the first section.
  public void deferSync() {
    file = plainFile;
  }

  /// Returns the stream for client session data. It ends when the next section starts.
  public OutputStream sessions() throws IOException {
    return begin(Kind.SESSIONS);
  }

  /// Returns the stream for the state machine's data. It ends when closed, or on [#publish].
  ///
  /// @param compression the [SnapshotCompression#code] of the data that the caller writes
  public OutputStream state(int compression) throws IOException {
    stateCompression = compression;
    return begin(Kind.STATE);
  }

  private OutputStream begin(Kind kind) throws IOException {
    endSection();
    if (kind.compareTo(lastSection) <= 0) {
      throw new IllegalStateException(
          "snapshot sections must be written in order: cannot start snapshot section "
              + kind
              + " after "
              + lastSection);
    }
    lastSection = kind;
    Section begun = new Section(kind);
    open = begun;
    return begun;
  }

  private void endSection() throws IOException {
    Section ending = open;
    open = null;
    if (ending != null) {
      ending.flushChunk();
    }
  }

  /// Fsyncs the snapshot, reads it back to verify it, and durably renames it into place
  /// (durability.md rule F7).
  ///
  /// @throws StorageException if any step fails; the temporary file is deleted
  public void publish() throws StorageException {
    publish(true);
  }

  /// Like [#publish()], but may leave the verification to the snapshot's readers.
  public void publish(boolean verifies) throws StorageException {
    try {
      endSection();
      write(Kind.END, new SnapshotMetadataCodec.Totals(sessionBytes, stateBytes).encode());
      file.force();
      closeFile();
      files.publish(pace, verifies);
    } catch (IOException e) {
      throw StorageException.of("the snapshot at " + meta.last() + " cannot be written", e);
    } finally {
      close();
    }
  }

  private void write(Kind kind, byte[] payload) throws IOException {
    if (payload.length > chunk.remaining()) {
      throw new IOException(
          "a record of " + payload.length + " bytes does not fit into a snapshot chunk");
    }
    chunk.put(payload);
    writeChunk(kind);
  }

  private void writeChunk(Kind kind) throws IOException {
    int payload = chunk.position() - SnapshotChunkHeader.HEADER_BYTES;
    int sum = FieldCodec.checksum(chunk, SnapshotChunkHeader.HEADER_BYTES, payload, crc);
    int compression = kind == Kind.STATE ? stateCompression : 0;
    SnapshotChunkHeader header =
        new SnapshotChunkHeader(kind, compression, meta.id(), position, payload, sum);
    header.encode(chunk, crc);
    int padded = SnapshotChunkHeader.paddedBytes(payload);
    while (chunk.position() < padded) {
      chunk.put((byte) 0);
    }
    if (position % SPACE_CHECK_INTERVAL_BYTES + padded > SPACE_CHECK_INTERVAL_BYTES) {
      // Check free disk space periodically. The initial check assumed the size of the previous
      // snapshot, and this one may be larger.
      files.requireFreeSpace(padded);
    }
    file.write(chunk.slice(0, padded), position);
    position += padded;
    chunk.clear().position(SnapshotChunkHeader.HEADER_BYTES);
    pace.moved(padded);
  }

  private void closeFile() throws IOException {
    if (!fileClosed) {
      fileClosed = true;
      open = null;
      file.close();
    }
  }

  /// Deletes the snapshot unless it was published. Idempotent.
  @Override
  public void close() {
    if (closed) {
      return; // another writer may be using the temporary file by now
    }
    closed = true;
    try {
      closeFile();
    } catch (IOException e) {
      files.warn("cannot close an abandoned snapshot file", e);
    }
    files.discard();
  }

  private final class Section extends OutputStream {
    private final Kind kind;

    Section(Kind kind) {
      this.kind = kind;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // compares section identity
    public void write(byte[] bytes, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, bytes.length);
      if (open != this) {
        throw new IOException("cannot write to a snapshot section that has ended");
      }
      int from = offset;
      int left = length;
      while (left > 0) {
        int part = Math.min(left, chunk.remaining());
        chunk.put(bytes, from, part);
        from += part;
        left -= part;
        if (!chunk.hasRemaining()) {
          flushChunk();
        }
      }
    }

    void flushChunk() throws IOException {
      int payload = chunk.position() - SnapshotChunkHeader.HEADER_BYTES;
      if (payload > 0) {
        if (kind == Kind.STATE) {
          stateBytes += payload;
        } else {
          sessionBytes += payload;
        }
        writeChunk(kind);
      }
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // compares section identity
    public void close() throws IOException {
      if (open == this) {
        endSection();
      }
    }
  }
}
