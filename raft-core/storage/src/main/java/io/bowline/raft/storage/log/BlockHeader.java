package io.bowline.raft.storage.log;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NewerFormatException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The header of a block, the unit in which the log is written (durability.md rule F2). It is
/// followed by frames, each of which encodes one entry. Node-local data belongs here, never in a
/// frame.
///
/// @param epoch the random epoch of the containing segment
/// @param offset the block's offset in its file
/// @param number the block's sequence number across all segments (durability.md rule F3)
/// @param durableBlock all blocks up to this number had been fsynced when this one was written
/// @param previousBlockFirstIndex the first index of the previous block (durability.md rule D-g)
/// @param previous the entry before the block's first entry
/// @param first the first entry's index; for a sync block, the log's next index
/// @param last the last entry; for a sync block, the log's last entry
/// @param count the number of entries
/// @param byteLength the total size of the frames
/// @param commit the commit index, capped at the last durable entry (durability.md rule O5)
/// @param headersCrc CRC32C of the concatenated frame headers
record BlockHeader(
    Kind kind,
    long epoch,
    long offset,
    long number,
    long durableBlock,
    long previousBlockFirstIndex,
    EntryId previous,
    long first,
    EntryId last,
    int count,
    int byteLength,
    long commit,
    int headersCrc) {
  static final int HEADER_BYTES = 128;

  /// The maximum size of a log block. A larger write is split into several blocks. A block exceeds
  /// this size only if it holds a single entry that is larger.
  static final int MAX_BLOCK_BYTES = 8 << 20;

  // The magic number is ASCII "BBLK", read as little-endian.
  private static final int MAGIC = 0x4b4c4242;
  private static final int CRC = HEADER_BYTES - 4;

  /// The effect of a block on the log.
  enum Kind {
    /// Appends entries after the last one.
    APPEND(1),
    /// Replaces all entries from its first index on (durability.md rule F6).
    OVERWRITE(2),
    /// Reserved for a future log repair feature: a block that restores lost entries without
    /// removing the entries after them (durability.md rule P1).
    FILL(3),
    /// A block without entries. It records that earlier blocks were fsynced, so that recovery does
    /// not mistake damage to them for an interrupted write (durability.md rule D-c).
    SYNC(4);

    private final byte code;

    Kind(int code) {
      this.code = (byte) code;
    }

    static @Nullable Kind of(byte code) {
      for (Kind kind : values()) {
        if (kind.code == code) {
          return kind;
        }
      }
      return null;
    }
  }

  /// Returns the file offset just after this block's last entry.
  long end() {
    return offset + HEADER_BYTES + byteLength;
  }

  /// Puts the header at the buffer's position.
  void encode(ByteBuffer out) {
    int start = out.position();
    out.putInt(MAGIC).put(kind.code).put((byte) 0).putShort((short) 0);
    out.putLong(epoch).putLong(offset).putLong(number).putLong(durableBlock);
    out.putLong(previousBlockFirstIndex).putLong(previous.index()).putLong(previous.term());
    out.putLong(first).putLong(last.index()).putLong(last.term());
    out.putInt(count).putInt(byteLength).putLong(commit).putInt(headersCrc);
    while (out.position() < start + CRC) {
      out.putInt(0);
    }
    out.putInt(FieldCodec.checksum(out, start, CRC, new CRC32C()));
  }

  /// Whether the bytes at `at` may be a block's header: a cheap test before [#decode].
  static boolean hasMagic(ByteBuffer in, int at) {
    return in.getInt(at) == MAGIC;
  }

  /// Decodes the header at `at`. Returns `null` if it is corrupt, inconsistent or was not written
  /// for file offset `offset`. The caller must check the epoch and block number.
  static @Nullable BlockHeader decode(ByteBuffer in, int at, long offset, CRC32C crc)
      throws StorageException {
    if (in.limit() - at < HEADER_BYTES
        || !hasMagic(in, at)
        || in.getInt(at + CRC) != FieldCodec.checksum(in, at, CRC, crc)
        || in.getLong(at + 16) != offset) {
      return null;
    }
    Kind kind = Kind.of(in.get(at + 4));
    if (kind == null || in.get(at + 5) != 0) {
      throw new StorageException(
          new NewerFormatException(
              "the block at byte "
                  + offset
                  + ", of kind "
                  + in.get(at + 4)
                  + " with flags "
                  + in.get(at + 5)
                  + ","));
    }
    BlockHeader block =
        new BlockHeader(
            kind,
            in.getLong(at + 8),
            offset,
            in.getLong(at + 24),
            in.getLong(at + 32),
            in.getLong(at + 40),
            new EntryId(in.getLong(at + 48), in.getLong(at + 56)),
            in.getLong(at + 64),
            new EntryId(in.getLong(at + 72), in.getLong(at + 80)),
            in.getInt(at + 88),
            in.getInt(at + 92),
            in.getLong(at + 96),
            in.getInt(at + 104));
    return block.isConsistent() ? block : null;
  }

  private boolean isConsistent() {
    boolean sync = kind == Kind.SYNC;
    return hasSaneNumbers()
        && byteLength >= 0
        && count >= 0
        && sync == (count == 0)
        && sync == (byteLength == 0)
        && durableBlock < number
        && previous.index() == first - 1
        && (sync ? last.equals(previous) : last.index() - first + 1 == count);
  }

  private boolean hasSaneNumbers() {
    return FieldCodec.isSane(number)
        && FieldCodec.isSane(durableBlock)
        && FieldCodec.isSane(previousBlockFirstIndex)
        && FieldCodec.isSane(previous.index())
        && FieldCodec.isSane(previous.term())
        && FieldCodec.isSane(first)
        && FieldCodec.isSane(last.index())
        && FieldCodec.isSane(last.term())
        && FieldCodec.isSane(commit);
  }
}
