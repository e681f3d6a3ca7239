package io.bowline.raft.protocol;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Payload;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// An immutable sequence of consecutive log entries, encoded as the [Frame]s used on the wire and
/// on disk. Slicing and joining share the backing arrays without copying.
public final class EntryBatch {
  /// The empty batch.
  public static final EntryBatch EMPTY = new EntryBatch(new ArrayEntryBatch[0]);

  /// A membership, and the entry that holds it.
  public record MembershipAt(EntryId id, Membership membership) {}

  private final ArrayEntryBatch[] slices;
  private final long firstIndex;
  private final int count;
  private final long byteLength;

  private EntryBatch(ArrayEntryBatch[] slices) {
    this.slices = slices;
    int entries = 0;
    long bytes = 0;
    for (ArrayEntryBatch slice : slices) {
      entries += slice.count();
      bytes += slice.end() - slice.start();
    }
    this.firstIndex = slices.length == 0 ? 0 : slices[0].firstIndex;
    this.count = entries;
    this.byteLength = bytes;
  }

  /// Decodes frames from a peer or from disk. Validates headers, payloads, and the order of
  /// indexes, terms and times. The array is not copied and must not be modified afterwards.
  ///
  /// @throws CorruptFrameException if validation fails
  public static EntryBatch decode(byte[] bytes, int from, int to) throws CorruptFrameException {
    if (from == to) {
      return EMPTY;
    }
    return new EntryBatch(new ArrayEntryBatch[] {ArrayEntryBatch.decode(bytes, from, to)});
  }

  /// Joins batches whose indexes follow one another.
  public static EntryBatch join(List<EntryBatch> batches) {
    if (batches.size() == 1) {
      return batches.getFirst();
    }
    List<ArrayEntryBatch> all = new ArrayList<>();
    for (EntryBatch batch : batches) {
      for (ArrayEntryBatch slice : batch.slices) {
        long expected = all.isEmpty() ? slice.firstIndex : all.getLast().endIndex();
        if (slice.firstIndex != expected) {
          throw new IllegalArgumentException(
              "cannot join batches that are not consecutive: entries from "
                  + slice.firstIndex
                  + " do not follow those before "
                  + expected);
        }
        all.add(slice);
      }
    }
    return all.isEmpty() ? EMPTY : new EntryBatch(all.toArray(new ArrayEntryBatch[0]));
  }

  /// Returns the number of entries.
  public int count() {
    return count;
  }

  /// Returns whether the batch has no entries.
  public boolean isEmpty() {
    return count == 0;
  }

  /// Returns the total size in bytes, including frame headers.
  public long byteLength() {
    return byteLength;
  }

  /// Index of the first entry; the batch must not be empty.
  public long firstIndex() {
    if (count == 0) {
      throw new ArrayIndexOutOfBoundsException("an empty batch has no first index");
    }
    return firstIndex;
  }

  /// Index of the last entry; the batch must not be empty.
  public long lastIndex() {
    return firstIndex() + count - 1;
  }

  /// The last entry; the batch must not be empty.
  public EntryId last() {
    return new EntryId(lastIndex(), termAt(lastIndex()));
  }

  /// The term of an entry in this batch.
  public long termAt(long index) {
    ArrayEntryBatch slice = sliceOf(index);
    return Frame.term(slice.bytes, slice.offset(index));
  }

  /// Returns the leader-assigned timestamp (replicated time) of an entry in this batch, in
  /// nanoseconds.
  public long timeAt(long index) {
    ArrayEntryBatch slice = sliceOf(index);
    return Frame.time(slice.bytes, slice.offset(index));
  }

  /// Returns the leader-assigned timestamp of the last entry, in nanoseconds. The batch must not be
  /// empty.
  public long lastTime() {
    return slices[slices.length - 1].lastTime();
  }

  /// Returns whether terms and times never decrease. Checks only the boundaries between backing
  /// arrays, because building or decoding guarantees the order within each.
  public boolean isOrdered() {
    for (int i = 1; i < slices.length; i++) {
      ArrayEntryBatch before = slices[i - 1];
      ArrayEntryBatch next = slices[i];
      if (next.firstTerm() < before.lastTerm() || next.firstTime() < before.lastTime()) {
        return false;
      }
    }
    return true;
  }

  /// Returns the encoded size in bytes of the entry at the given log index, including its header.
  public int frameBytes(long index) {
    ArrayEntryBatch slice = sliceOf(index);
    return slice.offsets[slice.from + (int) (index - slice.firstIndex) + 1] - slice.offset(index);
  }

  private ArrayEntryBatch sliceOf(long index) {
    for (ArrayEntryBatch slice : slices) {
      // Compare by subtracting, because firstIndex + count could overflow.
      if (index >= slice.firstIndex && index - slice.firstIndex < slice.count()) {
        return slice;
      }
    }
    throw new IndexOutOfBoundsException("no entry " + index + " in " + this);
  }

  /// Returns the runs of entries with the same term, oldest first.
  @SuppressWarnings("MixedMutabilityReturnType") // callers only read the list
  public List<TermRun> termRuns() {
    if (count > 0 && termAt(firstIndex()) == termAt(lastIndex())) {
      return List.of(new TermRun(termAt(firstIndex()), firstIndex(), lastIndex()));
    }
    List<TermRun> runs = new ArrayList<>(1);
    long first = 0;
    long term = 0;
    for (ArrayEntryBatch slice : slices) {
      for (int i = slice.from; i < slice.to; i++) {
        long next = Frame.term(slice.bytes, slice.offsets[i]);
        if (next != term) {
          long index = slice.firstIndex + i - slice.from;
          if (first > 0) {
            runs.add(new TermRun(term, first, index - 1));
          }
          term = next;
          first = index;
        }
      }
    }
    if (first > 0) {
      runs.add(new TermRun(term, first, lastIndex()));
    }
    return runs;
  }

  /// Returns the membership entries in this batch, oldest first.
  public List<MembershipAt> memberships() {
    List<MembershipAt> found = List.of();
    for (ArrayEntryBatch slice : slices) {
      if (slice.memberships) {
        found = found.isEmpty() ? new ArrayList<>(1) : found;
        slice.addMemberships(found);
      }
    }
    return found;
  }

  /// Returns the entries `first` to `last`, inclusive, which must be in this batch.
  public EntryBatch range(long first, long last) {
    if (count > 0 && first == firstIndex() && last == lastIndex()) {
      return this;
    }
    if (first > last) {
      return EMPTY;
    }
    if (first < firstIndex() || last > lastIndex()) {
      throw new IndexOutOfBoundsException("no entries " + first + " to " + last + " in " + this);
    }
    List<ArrayEntryBatch> cut = new ArrayList<>(slices.length);
    for (ArrayEntryBatch s : slices) {
      long from = Math.max(first, s.firstIndex);
      long end = Math.min(last + 1, s.endIndex());
      if (from < end) {
        cut.add(s.range(from, end));
      }
    }
    return new EntryBatch(cut.toArray(new ArrayEntryBatch[0]));
  }

  /// Returns a copy that does not keep the original, possibly larger, arrays in memory.
  public EntryBatch copy() {
    return new EntryBatch(
        Stream.of(slices).map(ArrayEntryBatch::copy).toArray(ArrayEntryBatch[]::new));
  }

  /// As many entries from `first` on as fit into `maxBytes`, but at least one.
  public EntryBatch cut(long first, long maxBytes) {
    long bytes = 0;
    long index = first;
    while (index <= lastIndex()) {
      bytes += frameBytes(index);
      if (bytes > maxBytes && index > first) {
        break;
      }
      index++;
    }
    return range(first, index - 1);
  }

  /// Returns the number of separate byte array ranges in which this batch's entries are stored.
  public int sliceCount() {
    return slices.length;
  }

  /// Returns a read-only view of the encoded entries in the i-th of this batch's byte array ranges,
  /// without copying.
  public ByteBuffer slice(int i) {
    ArrayEntryBatch slice = slices[i];
    return ByteBuffer.wrap(slice.bytes, slice.start(), slice.end() - slice.start())
        .asReadOnlyBuffer();
  }

  /// Writes the encoded frames to the sink in order, one call per slice, without copying.
  public <X extends Exception> void writeTo(Payload.Sink<X> sink) throws X {
    for (ArrayEntryBatch slice : slices) {
      sink.write(slice.bytes, slice.start(), slice.end() - slice.start());
    }
  }

  /// A cursor before the first entry.
  public Cursor cursor() {
    return new Cursor(slices);
  }

  /// Iterates over entries without allocating per entry. Not thread-safe.
  public static final class Cursor {
    private final ArrayEntryBatch[] slices;
    private int slice;
    private int frame;
    private int at;
    private byte @Nullable [] bytes;

    private Cursor(ArrayEntryBatch[] slices) {
      this.slices = slices;
      this.frame = slices.length == 0 ? 0 : slices[0].from;
    }

    /// Moves to the next entry; false at the end.
    public boolean next() {
      while (slice < slices.length) {
        ArrayEntryBatch s = slices[slice];
        if (frame < s.to) {
          bytes = s.bytes;
          at = s.offsets[frame++];
          return true;
        }
        slice++;
        frame = slice < slices.length ? slices[slice].from : 0;
      }
      return false;
    }

    private byte[] bytes() {
      if (bytes == null) {
        throw new IllegalStateException("call next() before reading from the cursor");
      }
      return bytes;
    }

    /// This entry's index.
    public long index() {
      return Frame.index(bytes(), at);
    }

    /// This entry's term.
    public long term() {
      return Frame.term(bytes(), at);
    }

    /// Returns this entry's leader-assigned timestamp (replicated time), in nanoseconds.
    public long time() {
      return Frame.time(bytes(), at);
    }

    /// Returns this entry's type.
    public EntryType type() {
      return EntryType.of(Frame.typeCode(bytes(), at));
    }

    /// Returns a read-only view of this entry's payload.
    public ByteBuffer payload() {
      return ArrayEntryBatch.payload(bytes(), at);
    }

    /// Reads a little-endian long at a byte offset within this entry's payload, without allocating.
    ///
    /// @throws IndexOutOfBoundsException if the eight bytes are not all within the payload
    public long payloadLong(int offset) {
      return Frame.payloadLong(bytes(), at, offset);
    }
  }

  @Override
  public String toString() {
    if (isEmpty()) {
      return "[]";
    }
    EntryId last = new EntryId(lastIndex(), slices[slices.length - 1].lastTerm());
    return "[" + firstIndex() + ".." + last + ", " + byteLength + " bytes]";
  }

  /// Returns a builder for exactly `count` entries whose payloads total `payloadBytes`.
  public static Builder builder(EntryId first, int count, long payloadBytes, long time) {
    return new Builder(first, count, payloadBytes, time);
  }

  /// Builds a batch by encoding entries with the same term and timestamp into one array. The same
  /// bytes are later written to disk and sent to followers. Not thread-safe.
  public static final class Builder {
    private final byte[] bytes;
    private final int[] offsets;
    private final EntryId first;
    private final long time;
    private final CRC32C crc = new CRC32C();
    private boolean memberships;
    private int frames;
    private int at;

    private Builder(EntryId first, int count, long payloadBytes, long time) {
      this.first = first;
      this.time = time;
      this.offsets = new int[count + 1];
      this.bytes = new byte[Math.toIntExact(payloadBytes + (long) count * Frame.HEADER_BYTES)];
    }

    /// Adds an entry whose payload is that array.
    public Builder add(EntryType type, byte[] payload) {
      return add(type, Payload.of(payload));
    }

    /// Adds an entry with that payload.
    public Builder add(EntryType type, Payload payload) {
      put(payload, at + Frame.HEADER_BYTES);
      return seal(type, payload.length());
    }

    /// Adds an entry whose payload is the session header followed by the command.
    public Builder add(EntryType type, SessionHeader header, Payload command) {
      int start = at + Frame.HEADER_BYTES;
      header.encode(ByteBuffer.wrap(bytes, start, SessionHeader.BYTES));
      put(command, start + SessionHeader.BYTES);
      return seal(type, SessionHeader.BYTES + command.length());
    }

    private void put(Payload payload, int place) {
      payload.writeTo((from, offset, n) -> System.arraycopy(from, offset, bytes, place, n));
    }

    private Builder seal(EntryType type, int payloadLength) {
      memberships |= type == EntryType.MEMBERSHIP;
      EntryId id = new EntryId(first.index() + frames, first.term());
      Frame.seal(bytes, at, payloadLength, type, id, time, crc);
      offsets[frames++] = at;
      at += Frame.HEADER_BYTES + payloadLength;
      offsets[frames] = at;
      return this;
    }

    /// Returns the batch. The builder must not be reused.
    public EntryBatch build() {
      if (frames != offsets.length - 1 || at != bytes.length) {
        throw new IllegalStateException(
            "the batch has "
                + frames
                + " entries in "
                + at
                + " bytes, but its builder was sized for "
                + (offsets.length - 1)
                + " entries in "
                + bytes.length
                + " bytes");
      }
      ArrayEntryBatch slice =
          new ArrayEntryBatch(bytes, offsets, 0, frames, first.index(), memberships);
      return new EntryBatch(new ArrayEntryBatch[] {slice});
    }
  }
}
