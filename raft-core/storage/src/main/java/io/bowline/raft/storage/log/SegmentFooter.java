package io.bowline.raft.storage.log;

import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The record that seals a segment. It is durable before the next segment is renamed into place
/// (durability.md rule F4).
///
/// @param offset the footer's offset in its file
/// @param lastBlock the number of the last valid block, or the first block number minus one if
///   there is none. Later blocks in the file were copied to the next segment and are ignored
///   (durability.md rule D-h)
/// @param last the log's last entry when the segment was sealed
/// @param blocks the number of blocks
/// @param entries the number of entries in those blocks
/// @param headersCrc CRC32C of the concatenated block headers
record SegmentFooter(
    long epoch,
    long offset,
    long segment,
    long lastBlock,
    EntryId last,
    long blocks,
    long entries,
    int headersCrc) {
  static final int BYTES = 512;

  // The magic number is ASCII "SEAL", read as little-endian.
  private static final int MAGIC = 0x4c414553;
  private static final int CRC = 124;

  void encode(ByteBuffer out) {
    int start = out.position();
    out.putInt(MAGIC).putInt(0).putLong(epoch).putLong(offset).putLong(segment);
    out.putLong(lastBlock).putLong(last.index()).putLong(last.term());
    out.putLong(blocks).putLong(entries).putInt(headersCrc);
    while (out.position() < start + CRC) {
      out.putInt(0);
    }
    out.putInt(FieldCodec.checksum(out, start, CRC, new CRC32C()));
    while (out.position() < start + BYTES) {
      out.putLong(0);
    }
  }

  /// Decodes the footer at `at`; returns `null` if it is corrupt or was written for another offset.
  static @Nullable SegmentFooter decode(ByteBuffer in, int at, long offset, CRC32C crc) {
    if (in.limit() - at < CRC + 4
        || in.getInt(at) != MAGIC
        || in.getInt(at + CRC) != FieldCodec.checksum(in, at, CRC, crc)
        || in.getLong(at + 16) != offset) {
      return null;
    }
    for (int field = 24; field <= 64; field += Long.BYTES) {
      if (!FieldCodec.isSane(in.getLong(at + field))) {
        return null;
      }
    }
    return new SegmentFooter(
        in.getLong(at + 8),
        offset,
        in.getLong(at + 24),
        in.getLong(at + 32),
        new EntryId(in.getLong(at + 40), in.getLong(at + 48)),
        in.getLong(at + 56),
        in.getLong(at + 64),
        in.getInt(at + 72));
  }
}
