package io.bowline.raft.storage.log;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.NodeId;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The first 512 bytes of a log file (durability.md rule F1).
///
/// @param number the segment number, as in the file name
/// @param alignment the block alignment in bytes, and the offset of the first block
/// @param epoch a random value that distinguishes this segment's blocks from stale ones in a reused
///   file
/// @param firstBlock the number of the first block; numbers may skip between segments
///   (durability.md rule F3)
/// @param first the log's next index when the segment was created
/// @param previous the log's last entry when the segment was created
record SegmentHeader(
    ClusterId cluster,
    GroupId group,
    NodeId node,
    Incarnation incarnation,
    long number,
    int alignment,
    long epoch,
    long firstBlock,
    long first,
    EntryId previous) {
  static final int BYTES = 512;
  static final int VERSION = 1;

  /// The oldest file format version that a node opens. Never raise it, because files written by
  /// earlier releases must stay readable.
  private static final int MIN_VERSION = 1;

  // The magic number is ASCII "BOWLLOG1", read as little-endian.
  private static final long MAGIC = 0x31474f4c4c574f42L;
  private static final int[] NUMBER_OFFSETS = {16, 48, 56, 64, 72};
  private static final int NAMES_OFFSET = 80;
  private static final int CRC = BYTES - 4;

  /// Returns the header for the next segment.
  SegmentHeader successor(long newEpoch, long block, long index, EntryId last) {
    return new SegmentHeader(
        cluster, group, node, incarnation, number + 1, alignment, newEpoch, block, index, last);
  }

  ByteBuffer encode() {
    ByteBuffer out = FieldCodec.buffer(BYTES);
    out.putLong(MAGIC).putInt(VERSION).putInt(alignment).putLong(number).putLong(epoch);
    out.putLong(incarnation.high()).putLong(incarnation.low());
    out.putLong(firstBlock).putLong(first).putLong(previous.index()).putLong(previous.term());
    FieldCodec.putName(out, NAMES_OFFSET, cluster.value());
    FieldCodec.putName(out, NAMES_OFFSET + FieldCodec.NAME_BYTES, group.value());
    FieldCodec.putName(out, NAMES_OFFSET + 2 * FieldCodec.NAME_BYTES, node.value());
    out.putInt(CRC, FieldCodec.checksum(out, 0, CRC, new CRC32C()));
    return out.position(0);
  }

  /// Decodes the header at the start of the buffer; returns `null` if it is corrupt.
  static @Nullable SegmentHeader decode(ByteBuffer in) throws StorageException {
    if (in.limit() < BYTES
        || in.getLong(0) != MAGIC
        || in.getInt(CRC) != FieldCodec.checksum(in, 0, CRC, new CRC32C())) {
      return null;
    }
    if (in.getInt(8) < MIN_VERSION || in.getInt(8) > VERSION) {
      throw new StorageException(new NewerFormatException("format version " + in.getInt(8)));
    }
    for (int field : NUMBER_OFFSETS) {
      if (!FieldCodec.isSane(in.getLong(field))) {
        throw new StorageException(
            "segment header value " + in.getLong(field) + " at byte " + field + " is out of range");
      }
    }
    return new SegmentHeader(
        ClusterId.of(FieldCodec.name(in, NAMES_OFFSET)),
        GroupId.of(FieldCodec.name(in, NAMES_OFFSET + FieldCodec.NAME_BYTES)),
        NodeId.of(FieldCodec.name(in, NAMES_OFFSET + 2 * FieldCodec.NAME_BYTES)),
        new Incarnation(in.getLong(32), in.getLong(40)),
        in.getLong(16),
        in.getInt(12),
        in.getLong(24),
        in.getLong(48),
        in.getLong(56),
        new EntryId(in.getLong(64), in.getLong(72)));
  }
}
