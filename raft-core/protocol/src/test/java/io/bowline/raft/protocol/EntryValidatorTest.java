package io.bowline.raft.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/// Tests that decoding rejects frames with correct checksums but invalid content.
class EntryValidatorTest {
  private static final int FLAGS = 5;
  private static final int RESERVED = 6;
  private static final int TERM = 8;
  private static final int INDEX = 16;
  private static final int TIME = 24;
  private static final int HEADER_CRC = 36;

  private static byte[] frame(EntryType type, byte[] payload) {
    EntryBatch batch =
        EntryBatch.builder(new EntryId(5, 2), 1, payload.length, 0).add(type, payload).build();
    byte[] bytes = new byte[(int) batch.byteLength()];
    batch.slice(0).get(bytes);
    return bytes;
  }

  private static void assertRejected(byte[] bytes) {
    assertThatThrownBy(() -> EntryBatch.decode(bytes, 0, bytes.length))
        .isInstanceOf(CorruptFrameException.class);
  }

  /// A session command shorter than its header would otherwise halt the node when applied.
  @Test
  void rejectsPayloadThatDoesNotMatchEntryType() throws CorruptFrameException {
    byte[] three = {1, 2, 3};
    byte[] header = new byte[SessionHeader.BYTES];
    byte[] longer = new byte[SessionHeader.BYTES + 1];

    assertRejected(frame(EntryType.NO_OP, three));
    assertRejected(frame(EntryType.MEMBERSHIP, three));
    assertRejected(frame(EntryType.SESSION_OPEN, three));
    assertRejected(frame(EntryType.SESSION_COMMAND, three));
    assertRejected(frame(EntryType.SESSION_CLOSE, three));
    assertRejected(frame(EntryType.SESSION_CLOSE, longer));

    for (byte[] good :
        List.of(
            frame(EntryType.COMMAND, three),
            frame(EntryType.NO_OP, new byte[0]),
            frame(EntryType.SESSION_COMMAND, longer),
            frame(EntryType.SESSION_CLOSE, header))) {
      assertThat(EntryBatch.decode(good, 0, good.length).count()).isEqualTo(1);
    }
  }

  @Test
  void rejectsPaddedOrTruncatedMembership() {
    byte[] members = Membership.of(Member.voter(NodeId.of("n1"), "local:1")).encode();

    assertRejected(frame(EntryType.MEMBERSHIP, Arrays.copyOf(members, members.length + 1)));
    assertRejected(frame(EntryType.MEMBERSHIP, Arrays.copyOf(members, members.length - 1)));
  }

  @Test
  void rejectsOutOfRangeTermIndexOrTime() {
    for (long number : new long[] {-1, EntryId.MAX_NUMBER + 1, Long.MAX_VALUE, Long.MIN_VALUE}) {
      for (int field : new int[] {TERM, INDEX, TIME}) {
        byte[] bytes = frame(EntryType.COMMAND, new byte[4]);
        ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).putLong(field, number);
        assertRejected(withValidChecksum(bytes));
      }
    }
    byte[] none = frame(EntryType.COMMAND, new byte[4]);
    ByteBuffer.wrap(none).order(ByteOrder.LITTLE_ENDIAN).putLong(INDEX, 0);
    assertRejected(withValidChecksum(none));
  }

  @Test
  void rejectsUnknownFlagsAndReservedBits() {
    for (int field : new int[] {FLAGS, RESERVED, RESERVED + 1}) {
      byte[] bytes = frame(EntryType.COMMAND, new byte[4]);
      bytes[field] |= 1;
      assertRejected(withValidChecksum(bytes));
    }
  }

  /// Recomputes the header checksum.
  private static byte[] withValidChecksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, HEADER_CRC);
    ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).putInt(HEADER_CRC, (int) crc.getValue());
    assertThat(Frame.headerIsValid(bytes, 0, bytes.length, new CRC32C())).isTrue();
    return bytes;
  }
}
