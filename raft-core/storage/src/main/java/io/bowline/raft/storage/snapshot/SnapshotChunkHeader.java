package io.bowline.raft.storage.snapshot;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.protocol.SnapshotId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The header of one chunk of a snapshot file (docs/design/formats.md). It includes the snapshot ID
/// and the chunk's offset, so a misplaced chunk or one from another snapshot is detected.
///
/// @param compression the [SnapshotCompression#code] of a state chunk; otherwise 0
/// @param payloadBytes the payload size; the chunk is zero-padded to a multiple of [#ALIGNMENT]
record SnapshotChunkHeader(
    Kind kind, int compression, SnapshotId id, long position, int payloadBytes, int payloadCrc) {
  /// The sections of a snapshot, in file order.
  enum Kind {
    /// Replaces [#META] in a metadata snapshot, where only the footer follows it.
    META_ONLY(5),
    /// The snapshot's metadata. Always exactly one chunk, at the start.
    META(1),
    /// A part of the client session table.
    SESSIONS(2),
    /// A part of the state machine's state.
    STATE(3),
    /// The footer, with the total sizes of the sessions and the state.
    END(4);

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    static @Nullable Kind of(int code) {
      for (Kind kind : values()) {
        if (kind.code == code) {
          return kind;
        }
      }
      return null;
    }
  }

  static final int ALIGNMENT = 4096;
  static final int HEADER_BYTES = 64;

  /// The maximum chunk size, including the header.
  static final int MAX_CHUNK_BYTES = 256 << 10;

  static final int MAX_PAYLOAD_BYTES = MAX_CHUNK_BYTES - HEADER_BYTES;
  // The magic number is ASCII "BOWSNAP1", read as little-endian.
  private static final long MAGIC = 0x3150414e53574f42L;
  private static final int VERSION = 1;

  /// The oldest file format version that a node opens. Never raise it, because files written by
  /// earlier releases must stay readable.
  private static final int MIN_VERSION = 1;

  private static final int CRC_AT = HEADER_BYTES - 4;

  /// Returns the total size of header, payload and padding.
  static int paddedBytes(int payloadBytes) {
    return (HEADER_BYTES + payloadBytes + ALIGNMENT - 1) & -ALIGNMENT;
  }

  /// Returns the file offset of the next chunk.
  long end() {
    return position + paddedBytes(payloadBytes);
  }

  /// Writes the header at the start of the buffer, without moving its position.
  void encode(ByteBuffer out, CRC32C crc) {
    out.putLong(0, MAGIC).putInt(8, VERSION).putInt(12, kind.code);
    out.putLong(16, id.high()).putLong(24, id.low()).putLong(32, position);
    out.putInt(40, payloadBytes).putInt(44, payloadCrc).putInt(48, compression).putLong(52, 0);
    out.putInt(CRC_AT, FieldCodec.checksum(out, 0, CRC_AT, crc));
  }

  /// Decodes the chunk at the start of the buffer and verifies its payload.
  ///
  /// @param found the number of valid bytes in the buffer
  static SnapshotChunkHeader decode(ByteBuffer in, int found, long position, CRC32C crc)
      throws IOException {
    if (found < HEADER_BYTES) {
      throw new CorruptFileException(
          "the file ends at byte " + (position + found) + " without a footer");
    }
    if (in.getLong(0) != MAGIC || in.getInt(CRC_AT) != FieldCodec.checksum(in, 0, CRC_AT, crc)) {
      throw new CorruptFileException("no valid chunk header at byte " + position);
    }
    Kind kind = Kind.of(in.getInt(12));
    int compression = in.getInt(48);
    int maxCode = kind == Kind.STATE ? SnapshotCompression.MAX_CODE : 0;
    if (in.getInt(8) < MIN_VERSION
        || in.getInt(8) > VERSION
        || kind == null
        || compression < 0
        || compression > maxCode) {
      throw new StorageException(
          new NewerFormatException(
              "the chunk at byte "
                  + position
                  + ", of version "
                  + in.getInt(8)
                  + ", kind "
                  + in.getInt(12)
                  + ", compression "
                  + compression
                  + ","));
    }
    int length = in.getInt(40);
    if (in.getLong(32) != position || length < 0 || length > MAX_PAYLOAD_BYTES) {
      throw new CorruptFileException(
          "misplaced snapshot data: the chunk at byte "
              + position
              + " was written for byte "
              + in.getLong(32));
    }
    if (found < HEADER_BYTES + length
        || in.getInt(44) != FieldCodec.checksum(in, HEADER_BYTES, length, crc)) {
      throw new CorruptFileException(
          "the " + length + " bytes of the chunk at byte " + position + " fail their checksum");
    }
    SnapshotId id = new SnapshotId(in.getLong(16), in.getLong(24));
    return new SnapshotChunkHeader(kind, compression, id, position, length, in.getInt(44));
  }
}
