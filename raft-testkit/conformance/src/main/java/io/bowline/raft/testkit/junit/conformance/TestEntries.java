package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.testkit.engine.Prng;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// Creates log entries whose payloads are derived from their index and term, so that tests can
/// recompute the expected bytes instead of storing them.
final class TestEntries {
  /// An entry's ID and its encoded frame, including the header.
  record EncodedEntry(EntryId id, ByteBuffer frame) {
    @Override
    public String toString() {
      return id + ":" + frame.remaining();
    }
  }

  private static final List<EntryType> TYPES = List.of(EntryType.values());

  private TestEntries() {}

  /// Returns `count` commands of one term, each with a payload of length `bytes`.
  static EntryBatch commands(long first, long term, int count, int bytes) {
    EntryBatch.Builder builder =
        EntryBatch.builder(
            new EntryId(first, term), count, (long) count * bytes, time(first, term));
    for (long index = first; index < first + count; index++) {
      builder.add(EntryType.COMMAND, payload(index, term, bytes));
    }
    return builder.build();
  }

  /// Returns a batch with a single entry of the given type.
  static EntryBatch one(long index, long term, EntryType type, byte[] payload) {
    return EntryBatch.builder(new EntryId(index, term), 1, payload.length, time(index, term))
        .add(type, payload)
        .build();
  }

  /// Returns entries of one term and time, with random types and sizes.
  static EntryBatch random(EntryId first, int count, int maxBytes, long time, Prng random) {
    EntryType[] types = new EntryType[count];
    byte[][] payloads = new byte[count][];
    long bytes = 0;
    for (int i = 0; i < count; i++) {
      long index = first.index() + i;
      types[i] = random.chance(0.7) ? EntryType.COMMAND : TYPES.get(random.nextInt(TYPES.size()));
      payloads[i] =
          switch (types[i]) {
            case COMMAND -> payload(index, first.term(), (int) random.logUniform(1, maxBytes) - 1);
            case MEMBERSHIP ->
                StorageFixture.INITIAL
                    .naming(StorageFixture.OTHER, Incarnation.draw(random))
                    .encode();
            default -> payloadOf(types[i], index, first.term());
          };
      bytes += payloads[i].length;
    }
    EntryBatch.Builder builder = EntryBatch.builder(first, count, bytes, time);
    for (int i = 0; i < count; i++) {
      builder.add(types[i], payloads[i]);
    }
    return builder.build();
  }

  /// Returns the timestamp to store in a test entry. It increases with the term and index.
  static long time(long index, long term) {
    return term * 1_000_000_000L + index * 1_000;
  }

  static byte[] payload(long index, long term, int bytes) {
    byte[] payload = new byte[bytes];
    Prng random = new Prng(index * 31 + term);
    for (int at = 0; at < bytes; at += Long.BYTES) {
      long bits = random.nextLong();
      for (int i = at; i < Math.min(bytes, at + Long.BYTES); i++) {
        payload[i] = (byte) (bits >>> ((i - at) * Byte.SIZE));
      }
    }
    return payload;
  }

  /// Returns a valid payload for the entry type.
  static byte[] payloadOf(EntryType type, long index, long term) {
    return switch (type) {
      case COMMAND -> payload(index, term, 40);
      case NO_OP -> new byte[0];
      case MEMBERSHIP -> StorageFixture.INITIAL.encode();
      case SESSION_OPEN -> payload(index, term, SessionKey.BYTES);
      case SESSION_COMMAND -> payload(index, term, SessionHeader.BYTES + 40);
      case SESSION_CLOSE -> payload(index, term, SessionHeader.BYTES);
    };
  }

  /// Splits a batch into its individual entries.
  static List<EncodedEntry> of(EntryBatch batch) {
    List<EncodedEntry> entries = new ArrayList<>(batch.count());
    if (batch.isEmpty()) {
      return entries;
    }
    ByteBuffer all = bytes(batch);
    int at = 0;
    for (long index = batch.firstIndex(); index <= batch.lastIndex(); index++) {
      int length = batch.frameBytes(index);
      entries.add(new EncodedEntry(new EntryId(index, batch.termAt(index)), all.slice(at, length)));
      at += length;
    }
    return entries;
  }

  /// Returns the encoded bytes of all entries in the batch, including their headers.
  static ByteBuffer bytes(EntryBatch batch) {
    ByteBuffer all = ByteBuffer.allocate(Math.toIntExact(batch.byteLength()));
    batch.writeTo(all::put);
    return all.flip();
  }
}
