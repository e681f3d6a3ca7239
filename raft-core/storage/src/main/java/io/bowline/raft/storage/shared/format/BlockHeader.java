package io.bowline.raft.storage.shared.format;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.internal.FieldCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The header of a block, the set of records that the shared log writes with one fsync
/// (durability.md, host-directory rule F3). Blocks are page-aligned, so a torn write cannot corrupt
/// the previous block.
///
/// @param durableBlock the highest block that had been fsynced when this one was built
/// @param length the total size of the records in bytes
public record BlockHeader(long offset, long number, long durableBlock, int length, int checksum) {
  public static final int PAGE = 4096;
  public static final int HEADER_BYTES = 48;
  // The magic number is ASCII "BHB1", read as little-endian.
  private static final int MAGIC = 0x31424842;
  private static final int CRC = HEADER_BYTES - 4;

  /// Above this length, [#paddedSize] overflows, and a block would end before it starts.
  private static final int MAX_LENGTH = Integer.MAX_VALUE - HEADER_BYTES - PAGE;

  /// Returns the size on disk, with header and padding, of a block with `length` bytes of records.
  public static int paddedSize(int length) {
    return HEADER_BYTES + length + PAGE - 1 & -PAGE;
  }

  public long end() {
    return offset + paddedSize(length);
  }

  public BlockHeader withOffset(long elsewhere) {
    return new BlockHeader(elsewhere, number, durableBlock, length, checksum);
  }

  /// Writes the header at the start of the buffer.
  public void encode(ByteBuffer out, long epoch) {
    out.putInt(0, MAGIC).putInt(4, length).putLong(8, epoch).putLong(16, offset);
    out.putLong(24, number).putLong(32, durableBlock).putInt(40, checksum);
    out.putInt(CRC, FieldCodec.checksum(out, 0, CRC, new CRC32C()));
  }

  /// Reads a block header. Returns null if it is corrupt, or was written for another offset or
  /// another segment file, which the random `epoch` identifies.
  public static @Nullable BlockHeader read(DiskFile file, long epoch, long offset)
      throws IOException {
    ByteBuffer in = FieldCodec.buffer(HEADER_BYTES);
    boolean isValid =
        file.read(in, offset) == HEADER_BYTES
            && in.getInt(0) == MAGIC
            && in.getInt(CRC) == FieldCodec.checksum(in, 0, CRC, new CRC32C())
            && in.getLong(8) == epoch
            && in.getLong(16) == offset
            && in.getInt(4) >= 0
            && in.getInt(4) <= MAX_LENGTH;
    return isValid
        ? new BlockHeader(offset, in.getLong(24), in.getLong(32), in.getInt(4), in.getInt(40))
        : null;
  }

  /// Reads the block's records; returns null if they are truncated or corrupt.
  public @Nullable ByteBuffer records(DiskFile file) throws IOException {
    if (offset + HEADER_BYTES + length > file.size()) {
      return null;
    }
    ByteBuffer in = FieldCodec.buffer(length);
    boolean isIntact =
        file.read(in, offset + HEADER_BYTES) == length
            && FieldCodec.checksum(in, 0, length, new CRC32C()) == checksum;
    return isIntact ? in.clear() : null;
  }
}
