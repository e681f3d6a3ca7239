package io.bowline.raft.storage.snapshot;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.snapshot.SnapshotChunkHeader.Kind;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Reads a snapshot sequentially: first [#sessions], then [#state]. Each chunk is verified before
/// any of its bytes are returned, and the state stream ends normally only if the footer matches.
/// Not thread-safe.
public final class SnapshotReader implements Closeable {
  private final String name;
  private final DiskFile file;
  private final long fileBytes;
  private final SnapshotPace pace;
  private final Runnable whenClosed;
  private final CRC32C crc = new CRC32C();
  private final ByteBuffer chunk;
  private final SnapshotMeta meta;
  private final boolean metadataOnly;

  /// The header of the chunk in the buffer.
  private SnapshotChunkHeader current;

  private long sessionBytes;
  private long stateBytes;
  private @Nullable IOException damage;
  private boolean closed;

  SnapshotReader(String name, DiskFile file, SnapshotPace pace, Runnable whenClosed)
      throws IOException {
    this.name = name;
    this.file = file;
    this.fileBytes = file.size();
    this.pace = pace;
    this.whenClosed = whenClosed;
    this.chunk = FieldCodec.buffer((int) Math.min(SnapshotChunkHeader.MAX_CHUNK_BYTES, fileBytes));
    this.current = chunkAt(0);
    this.metadataOnly = current.kind() == Kind.META_ONLY;
    if (current.kind() != Kind.META && !metadataOnly) {
      throw damaged(
          new IOException(
              "the snapshot must begin with its metadata, but it begins with a chunk of kind "
                  + current.kind()));
    }
    try {
      this.meta = SnapshotMetadataCodec.decode(current.id(), chunk);
    } catch (IOException e) {
      throw damaged(e);
    }
  }

  /// Returns the snapshot's metadata.
  public SnapshotMeta meta() {
    return meta;
  }

  /// Returns whether this is a metadata snapshot. It has neither sessions nor state, because the
  /// state machine's database holds them, so it must never be restored or sent.
  public boolean isMetadataOnly() {
    return metadataOnly;
  }

  /// Throws if this is a metadata snapshot, which would otherwise look like an empty state.
  void requireFull() throws StorageException {
    if (metadataOnly) {
      throw new StorageException(name + " is a metadata snapshot, which holds no state");
    }
  }

  /// Returns the file size in bytes.
  public long bytes() {
    return fileBytes;
  }

  /// Returns the file offset up to which the snapshot has been read.
  public long position() {
    return current.end();
  }

  /// Returns the corruption error that a read has thrown, or null if none was found so far.
  public @Nullable IOException damage() {
    return damage;
  }

  /// Returns the stream of client session data.
  public InputStream sessions() {
    return new Section(Kind.SESSIONS);
  }

  /// Returns the state's [SnapshotCompression#code]. Skips any unread session data.
  public int compression() throws IOException {
    return new Section(Kind.STATE).advanceToData() ? current.compression() : 0;
  }

  /// Returns the state machine's data as stored, without decompressing it. Skips any unread session
  /// data.
  public InputStream state() {
    return new Section(Kind.STATE);
  }

  /// Returns the raw chunk at `offset` for sending, or an empty payload at the end of the file.
  ///
  /// @throws IOException if no intact chunk starts there, so that corruption is never sent
  public Payload chunk(long offset) throws IOException {
    if (offset == fileBytes) {
      return Payload.EMPTY;
    }
    byte[] bytes =
        new byte[(int) Math.min(SnapshotChunkHeader.MAX_CHUNK_BYTES, fileBytes - offset)];
    ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    SnapshotChunkHeader read = SnapshotChunkHeader.decode(in, file.read(in, offset), offset, crc);
    if (!read.id().equals(meta.id())) {
      throw new CorruptFileException(
          name + ": the chunk at byte " + offset + " belongs to another snapshot");
    }
    if (read.end() > fileBytes) {
      throw new CorruptFileException(
          name + " ends at byte " + fileBytes + ", inside the chunk at byte " + offset);
    }
    return Payload.of(bytes, 0, (int) (read.end() - offset));
  }

  /// Reads and verifies all remaining chunks.
  public void verify() throws IOException {
    while (current.kind() != Kind.END) {
      advance();
    }
  }

  private void advance() throws IOException {
    SnapshotChunkHeader before = current;
    current = chunkAt(before.end());
    boolean follows =
        current.id().equals(before.id())
            && current.kind().compareTo(before.kind()) >= 0
            && (!metadataOnly || current.kind() == Kind.END)
            && (current.kind() != before.kind() || current.compression() == before.compression());
    if (!follows) {
      throw damaged(
          new IOException(
              "the chunk at byte "
                  + current.position()
                  + " is out of order or belongs to another snapshot"));
    }
    if (current.kind() == Kind.SESSIONS) {
      sessionBytes += current.payloadBytes();
    } else if (current.kind() == Kind.STATE) {
      stateBytes += current.payloadBytes();
    } else {
      verifyFooter();
    }
  }

  private void verifyFooter() throws IOException {
    SnapshotMetadataCodec.Totals totals;
    try {
      totals = SnapshotMetadataCodec.Totals.decode(chunk);
    } catch (IOException e) {
      throw damaged(e);
    }
    SnapshotMetadataCodec.Totals seen = new SnapshotMetadataCodec.Totals(sessionBytes, stateBytes);
    if (!totals.equals(seen) || current.end() != fileBytes) {
      throw damaged(
          new IOException("the file contains " + seen + ", but its footer records " + totals));
    }
  }

  private SnapshotChunkHeader chunkAt(long position) throws IOException {
    SnapshotChunkHeader read;
    // A read error is not evidence of corruption, so it is passed on unchanged.
    int found = file.read(chunk.clear(), position);
    try {
      read = SnapshotChunkHeader.decode(chunk, found, position, crc);
    } catch (IOException e) {
      throw damaged(e);
    }
    int begin = SnapshotChunkHeader.HEADER_BYTES;
    chunk.position(begin).limit(begin + read.payloadBytes());
    pace.moved((int) (read.end() - position));
    return read;
  }

  private IOException damaged(IOException cause) {
    if (NewerFormatException.caused(cause)) {
      return new StorageException(name + ": " + cause.getMessage(), cause);
    }
    damage =
        new StorageException(
            name + " is corrupt: " + cause.getMessage(),
            new CorruptFileException(String.valueOf(cause.getMessage())).initCause(cause));
    return damage;
  }

  @Override
  public void close() throws IOException {
    if (!closed) {
      closed = true;
      whenClosed.run();
      file.close();
    }
  }

  private final class Section extends InputStream {
    private final Kind kind;

    Section(Kind kind) {
      this.kind = kind;
    }

    /// Advances to this section's next unread byte; returns false at the end of the section.
    private boolean advanceToData() throws IOException {
      requireFull();
      while (current.kind().compareTo(kind) < 0
          || (current.kind() == kind && !chunk.hasRemaining())) {
        if (closed) {
          throw new IOException(name + " is closed");
        }
        advance();
      }
      return current.kind() == kind;
    }

    @Override
    public int read() throws IOException {
      return advanceToData() ? chunk.get() & 0xff : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, target.length);
      if (length == 0) {
        return 0;
      }
      if (!advanceToData()) {
        return -1;
      }
      int part = Math.min(length, chunk.remaining());
      chunk.get(target, offset, part);
      return part;
    }

    @Override
    public int available() {
      return current.kind() == kind ? chunk.remaining() : 0;
    }
  }
}
