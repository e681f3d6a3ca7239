package io.bowline.raft.protocol;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/// Consecutive encoded log entries ("frames") that share one byte array. `offsets` holds the byte
/// offset of each frame and the end of the last. This batch covers the frames numbered `from`
/// (inclusive) to `to` (exclusive).
final class ArrayEntryBatch {
  final byte[] bytes;
  final int[] offsets;
  final int from;
  final int to;
  final long firstIndex;

  /// Whether these frames may include a membership entry.
  final boolean memberships;

  ArrayEntryBatch(
      byte[] bytes, int[] offsets, int from, int to, long firstIndex, boolean memberships) {
    this.bytes = bytes;
    this.offsets = offsets;
    this.from = from;
    this.to = to;
    this.firstIndex = firstIndex;
    this.memberships = memberships;
  }

  /// Validates and indexes the frames in a non-empty byte range.
  static ArrayEntryBatch decode(byte[] bytes, int from, int to) throws CorruptFrameException {
    CRC32C crc = new CRC32C();
    int[] offsets = new int[countFrames(bytes, from, to) + 1];
    int frames = 0;
    int at = from;
    boolean memberships = false;
    while (at < to) {
      memberships |= requireValidFrame(bytes, from, at, to, crc) == EntryType.MEMBERSHIP;
      if (frames > 0) {
        requireOrder(bytes, offsets[frames - 1], at);
      }
      offsets[frames++] = at;
      at += Frame.HEADER_BYTES + Frame.payloadLength(bytes, at);
    }
    offsets[frames] = at;
    return new ArrayEntryBatch(bytes, offsets, 0, frames, Frame.index(bytes, from), memberships);
  }

  /// Counts frames by their unvalidated lengths. The result is exact if all frames are valid.
  private static int countFrames(byte[] bytes, int from, int to) {
    int frames = 0;
    for (long at = from; at + Frame.HEADER_BYTES <= to; frames++) {
      at += Frame.HEADER_BYTES + Integer.toUnsignedLong(Frame.payloadLength(bytes, (int) at));
    }
    return frames;
  }

  private static EntryType requireValidFrame(byte[] bytes, int from, int at, int to, CRC32C crc)
      throws CorruptFrameException {
    if (!Frame.headerIsValid(bytes, at, to, crc)) {
      throw new CorruptFrameException(
          "the encoded log entries are corrupt: no valid frame header at byte " + (at - from));
    }
    if (!Frame.payloadIsValid(bytes, at, to, crc)) {
      throw new CorruptFrameException(
          "the payload of "
              + new EntryId(Frame.index(bytes, at), Frame.term(bytes, at))
              + " does not agree with its checksum");
    }
    String problem = EntryValidator.problem(bytes, at);
    if (problem != null) {
      throw new CorruptFrameException(
          "the frame of index "
              + Frame.index(bytes, at)
              + " at byte "
              + (at - from)
              + ": "
              + problem);
    }
    return EntryType.of(Frame.typeCode(bytes, at));
  }

  private static void requireOrder(byte[] bytes, int before, int at) throws CorruptFrameException {
    if (Frame.index(bytes, at) != Frame.index(bytes, before) + 1
        || Frame.term(bytes, at) < Frame.term(bytes, before)
        || Frame.time(bytes, at) < Frame.time(bytes, before)) {
      throw new CorruptFrameException(
          "log entries are out of order by index, term or timestamp: frame "
              + new EntryId(Frame.index(bytes, at), Frame.term(bytes, at))
              + " follows "
              + new EntryId(Frame.index(bytes, before), Frame.term(bytes, before)));
    }
  }

  int count() {
    return to - from;
  }

  int start() {
    return offsets[from];
  }

  int end() {
    return offsets[to];
  }

  int offset(long index) {
    return offsets[from + (int) (index - firstIndex)];
  }

  /// Returns the log index after the last entry.
  long endIndex() {
    return firstIndex + count();
  }

  long firstTerm() {
    return Frame.term(bytes, offsets[from]);
  }

  long firstTime() {
    return Frame.time(bytes, offsets[from]);
  }

  long lastTerm() {
    return Frame.term(bytes, offsets[to - 1]);
  }

  long lastTime() {
    return Frame.time(bytes, offsets[to - 1]);
  }

  /// Returns a view of the entries from `first` (inclusive) to `end` (exclusive), which must be in
  /// this batch.
  ArrayEntryBatch range(long first, long end) {
    int shift = from - (int) firstIndex;
    return new ArrayEntryBatch(
        bytes, offsets, (int) first + shift, (int) end + shift, first, memberships);
  }

  /// Copies the frames into a new array.
  ArrayEntryBatch copy() {
    int[] own = new int[count() + 1];
    for (int i = 0; i < own.length; i++) {
      own[i] = offsets[from + i] - start();
    }
    byte[] frames = Arrays.copyOfRange(bytes, start(), end());
    return new ArrayEntryBatch(frames, own, 0, count(), firstIndex, memberships);
  }

  /// Appends this batch's membership entries to `found`.
  void addMemberships(List<EntryBatch.MembershipAt> found) {
    for (int i = from; memberships && i < to; i++) {
      int at = offsets[i];
      if (Frame.typeCode(bytes, at) == EntryType.MEMBERSHIP.code()) {
        EntryId id = new EntryId(Frame.index(bytes, at), Frame.term(bytes, at));
        found.add(new EntryBatch.MembershipAt(id, Membership.decode(payload(bytes, at))));
      }
    }
  }

  /// A read-only view of the payload of the frame at that offset.
  static ByteBuffer payload(byte[] bytes, int at) {
    return ByteBuffer.wrap(bytes, at + Frame.HEADER_BYTES, Frame.payloadLength(bytes, at))
        .slice()
        .asReadOnlyBuffer();
  }
}
