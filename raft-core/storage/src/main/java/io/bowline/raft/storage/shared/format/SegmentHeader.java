package io.bowline.raft.storage.shared.format;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.internal.FieldCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The first page of a segment (durability.md, host-directory rule F2).
///
/// @param epoch a random value that distinguishes this segment's blocks from those of other files
/// @param firstBlock the first block number; blocks from this number on in the previous segment are
///   ignored
/// @param copiedBlock blocks up to this number were copied here by recovery
public record SegmentHeader(
    long directory, long number, long epoch, long firstBlock, long copiedBlock) {
  // The magic number is ASCII "BOWHSEG1", read as little-endian.
  private static final long MAGIC = 0x3147455348574f42L;
  private static final int CRC = 48;

  ByteBuffer encode() {
    ByteBuffer out = FieldCodec.buffer(BlockHeader.PAGE);
    out.putLong(MAGIC)
        .putLong(directory)
        .putLong(number)
        .putLong(epoch)
        .putLong(firstBlock)
        .putLong(copiedBlock);
    return out.putInt(FieldCodec.checksum(out, 0, CRC, new CRC32C())).clear();
  }

  /// Reads the header; returns null if it is corrupt.
  public static @Nullable SegmentHeader read(DiskFile file) throws IOException {
    ByteBuffer in = FieldCodec.buffer(CRC + 4);
    if (file.read(in, 0) < in.capacity()
        || in.getLong(0) != MAGIC
        || in.getInt(CRC) != FieldCodec.checksum(in, 0, CRC, new CRC32C())) {
      return null;
    }
    return new SegmentHeader(
        in.getLong(8), in.getLong(16), in.getLong(24), in.getLong(32), in.getLong(40));
  }
}
