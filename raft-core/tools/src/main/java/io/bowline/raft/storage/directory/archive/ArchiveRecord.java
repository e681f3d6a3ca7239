package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.protocol.EntryBatch;
import java.nio.ByteBuffer;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// One reply of a member, as a segment stores it: a header and the log's frames.
///
/// @param last the index of the last archived entry, even if this record has no entries
/// @param until the date up to which the archive is complete with this record
/// @param featureLevel from the last membership that was archived; 0 if there was none
/// @param applicationLevel likewise
record ArchiveRecord(
    FoundingId bootstrapId,
    DatedEntries dated,
    long last,
    long until,
    int featureLevel,
    int applicationLevel) {
  // The magic number is ASCII "BARC", read as little-endian.
  private static final int MAGIC = 0x43524142;
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 88;
  private static final int CRC_AT = HEADER_BYTES - Integer.BYTES;
  private static final int OFFSET_AT = 8;
  private static final int LENGTH_AT = 12;
  private static final int ESTIMATED = 1;

  /// Returns the index that precedes this record's entries.
  long after() {
    return last - dated.entries().count();
  }

  int bytes() {
    return HEADER_BYTES + (int) dated.entries().byteLength();
  }

  /// Encodes this record for the given offset in its file.
  ByteBuffer encode(int offset) {
    ByteBuffer out = FieldCodec.buffer(bytes());
    out.putInt(MAGIC).putInt(VERSION).putInt(offset).putInt(bytes() - HEADER_BYTES);
    out.putLong(bootstrapId.high()).putLong(bootstrapId.low()).putLong(last).putLong(until);
    out.putLong(dated.from()).putLong(dated.clock()).putLong(dated.replicatedTime());
    out.putInt(featureLevel).putInt(applicationLevel).putInt(dated.estimated() ? ESTIMATED : 0);
    out.putInt(FieldCodec.checksum(out, 0, CRC_AT, new CRC32C()));
    dated.entries().writeTo(out::put);
    return out.flip();
  }

  /// Returns whether an intact header starts at the offset.
  static boolean startsAt(ByteBuffer file, int offset) {
    return file.limit() - offset >= HEADER_BYTES
        && file.getInt(offset) == MAGIC
        && file.getInt(offset + OFFSET_AT) == offset
        && file.getInt(offset + CRC_AT) == FieldCodec.checksum(file, offset, CRC_AT, new CRC32C());
  }

  /// Decodes the record at the offset, or returns null if it is incomplete or corrupt.
  ///
  /// @throws NewerFormatException if a later release wrote it
  static @Nullable ArchiveRecord decode(ByteBuffer file, int offset) {
    if (!startsAt(file, offset)) {
      return null;
    }
    ByteBuffer in = file.slice(offset, HEADER_BYTES).order(file.order());
    int version = in.getInt(Integer.BYTES);
    int flags = in.getInt(CRC_AT - Integer.BYTES);
    if (version != VERSION || (flags & ~ESTIMATED) != 0) {
      throw new NewerFormatException("an archive of version " + version + " with flags " + flags);
    }
    int start = file.arrayOffset() + offset + HEADER_BYTES;
    int length = in.position(LENGTH_AT).getInt();
    if (length < 0 || length > file.limit() - offset - HEADER_BYTES) {
      return null;
    }
    EntryBatch entries;
    try {
      entries = EntryBatch.decode(file.array(), start, start + length);
    } catch (CorruptFrameException _) {
      return null;
    }
    FoundingId id = new FoundingId(in.getLong(), in.getLong());
    long last = in.getLong();
    long until = in.getLong();
    DatedEntries dated =
        new DatedEntries(entries, in.getLong(), in.getLong(), in.getLong(), flags == ESTIMATED);
    boolean valid =
        LongStream.of(last, until, dated.from(), dated.clock()).allMatch(FieldCodec::isSane)
            && (entries.isEmpty() || entries.lastIndex() == last);
    return valid ? new ArchiveRecord(id, dated, last, until, in.getInt(), in.getInt()) : null;
  }
}
