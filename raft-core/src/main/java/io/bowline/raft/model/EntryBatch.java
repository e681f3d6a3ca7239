package io.bowline.raft.model;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive entries as the frames that they are on the wire and on disk: slices of arrays that
 * nobody changes any more. Immutable; cutting and joining copy no frame.
 */
public final class EntryBatch {
  /** No entries. */
  public static final EntryBatch EMPTY = new EntryBatch(new ArrayEntryBatch[0]);

  /** A membership, and the entry that holds it. */
  public record MembershipAt(EntryId id, Membership membership) {}

  private final ArrayEntryBatch[] slices;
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
    this.count = entries;
    this.byteLength = bytes;
  }

  /**
   * Takes frames that came from a peer or a disk; checks each header, payload, the order of indexes
   * and terms. The array is kept, not copied.
   *
   * @throws CorruptFrameException if anything is amiss
   */
  public static EntryBatch decode(byte[] bytes, int from, int to) throws CorruptFrameException {
    if (from == to) {
      return EMPTY;
    }
    return new EntryBatch(new ArrayEntryBatch[] {ArrayEntryBatch.decode(bytes, from, to)});
  }

  /** Joins batches whose indexes follow one another. */
  public static EntryBatch join(List<EntryBatch> batches) {
    if (batches.size() == 1) {
      return batches.get(0);
    }
    List<ArrayEntryBatch> all = new ArrayList<>();
    for (EntryBatch batch : batches) {
      for (ArrayEntryBatch slice : batch.slices) {
        long expected = all.isEmpty() ? slice.firstIndex : all.get(all.size() - 1).endIndex();
        if (slice.firstIndex != expected) {
          throw new IllegalArgumentException(
              "entries from " + slice.firstIndex + " do not follow those before " + expected);
        }
        all.add(slice);
      }
    }
    return all.isEmpty() ? EMPTY : new EntryBatch(all.toArray(new ArrayEntryBatch[0]));
  }

  /** How many entries. */
  public int count() {
    return count;
  }

  /** Whether there are none. */
  public boolean isEmpty() {
    return count == 0;
  }

  /** Bytes of all frames. */
  public long byteLength() {
    return byteLength;
  }

  /** Index of the first entry; the batch must not be empty. */
  public long firstIndex() {
    return slices[0].firstIndex;
  }

  /** Index of the last entry; the batch must not be empty. */
  public long lastIndex() {
    return firstIndex() + count - 1;
  }

  /** The last entry; the batch must not be empty. */
  public EntryId last() {
    return new EntryId(lastIndex(), termAt(lastIndex()));
  }

  /** The term of an entry in this batch. */
  public long termAt(long index) {
    ArrayEntryBatch slice = sliceOf(index);
    return Frame.term(slice.bytes, slice.offset(index));
  }

  /** Replicated time of an entry in this batch, ns. */
  public long timeAt(long index) {
    ArrayEntryBatch slice = sliceOf(index);
    return Frame.time(slice.bytes, slice.offset(index));
  }

  /** Replicated time of the last entry, ns; the batch must not be empty. */
  public long lastTime() {
    return slices[slices.length - 1].lastTime();
  }

  /**
   * Whether terms and times never fall from one array to the next; within one they never do, for it
   * was encoded with one of each, or checked when it was decoded.
   */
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

  /** Bytes of the frame at that index, header included. */
  public int frameBytes(long index) {
    ArrayEntryBatch slice = sliceOf(index);
    return slice.offsets[slice.from + (int) (index - slice.firstIndex) + 1] - slice.offset(index);
  }

  private ArrayEntryBatch sliceOf(long index) {
    for (ArrayEntryBatch slice : slices) {
      if (index >= slice.firstIndex && index - slice.firstIndex < slice.count()) { // end may wrap
        return slice;
      }
    }
    throw new IndexOutOfBoundsException("no entry " + index + " in " + this);
  }

  /** The entries' terms as runs, oldest first. Terms never fall, so one look often tells all. */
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

  /** The membership entries among them, oldest first. */
  public List<MembershipAt> memberships() {
    List<MembershipAt> found = List.of();
    for (ArrayEntryBatch slice : slices) {
      if (slice.memberships) { // seldom
        found = found.isEmpty() ? new ArrayList<>(1) : found;
        slice.addMemberships(found);
      }
    }
    return found;
  }

  /** The entries {@code first} to {@code last}, which must be in this batch. */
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

  /** The same in memory of its own, so that nothing else stays there because of it. */
  public EntryBatch copy() {
    return new EntryBatch(
        Stream.of(slices).map(ArrayEntryBatch::copy).toArray(ArrayEntryBatch[]::new));
  }

  /** As many entries from {@code first} on as fit into {@code maxBytes}, but at least one. */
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

  /** How many arrays the frames lie in. */
  public int sliceCount() {
    return slices.length;
  }

  /** The frames of one array, as a read-only view: nothing is copied. */
  public ByteBuffer slice(int i) {
    ArrayEntryBatch slice = slices[i];
    return ByteBuffer.wrap(slice.bytes, slice.start(), slice.end() - slice.start())
        .asReadOnlyBuffer();
  }

  /** Hands each array with the range that the frames take to a sink, in order, without a copy. */
  public <X extends Exception> void writeTo(Sink<X> sink) throws X {
    for (ArrayEntryBatch slice : slices) {
      sink.write(slice.bytes, slice.start(), slice.end() - slice.start());
    }
  }

  /** Takes bytes; must not change them nor keep the array beyond the call. */
  @FunctionalInterface
  public interface Sink<X extends Exception> {
    /** Takes {@code length} bytes from {@code offset} on. */
    void write(byte[] bytes, int offset, int length) throws X;
  }

  /** A cursor before the first entry. */
  public Cursor cursor() {
    return new Cursor(slices);
  }

  /** Walks over the entries without an object for each; one thread at a time. */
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

    /** Moves to the next entry; false at the end. */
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
        throw new IllegalStateException("next() comes first");
      }
      return bytes;
    }

    /** This entry's index. */
    public long index() {
      return Frame.index(bytes(), at);
    }

    /** This entry's term. */
    public long term() {
      return Frame.term(bytes(), at);
    }

    /** This entry's replicated time, ns. */
    public long time() {
      return Frame.time(bytes(), at);
    }

    /** What its payload is. */
    public EntryType type() {
      return EntryType.of(Frame.typeCode(bytes(), at));
    }

    /** A read-only view of its payload. */
    public ByteBuffer payload() {
      return ArrayEntryBatch.payload(bytes(), at);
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

  /** A builder of {@code count} frames with {@code payloadBytes} of payload in all. */
  public static Builder builder(EntryId first, int count, long payloadBytes, long time) {
    return new Builder(first, count, payloadBytes, time);
  }

  /** Encodes entries of one term and time into one array: their one and only encoding. */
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

    /** Adds an entry whose payload is that array. */
    public Builder add(EntryType type, byte[] payload) {
      return add(type, Payload.of(payload));
    }

    /** Adds an entry with that payload. */
    public Builder add(EntryType type, Payload payload) {
      put(payload, at + Frame.HEADER_BYTES);
      return seal(type, payload.length());
    }

    /** Adds a session's command: header and command make the payload. */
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

    /** The batch; the builder is used up. */
    public EntryBatch build() {
      if (frames != offsets.length - 1 || at != bytes.length) {
        throw new IllegalStateException(
            frames
                + " frames of "
                + at
                + " bytes were added, "
                + (offsets.length - 1)
                + " of "
                + bytes.length
                + " were announced");
      }
      ArrayEntryBatch slice =
          new ArrayEntryBatch(bytes, offsets, 0, frames, first.index(), memberships);
      return new EntryBatch(new ArrayEntryBatch[] {slice});
    }
  }
}
