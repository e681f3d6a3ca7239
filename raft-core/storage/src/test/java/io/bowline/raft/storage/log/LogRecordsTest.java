package io.bowline.raft.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.storage.directory.StorageFixture;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests encoding and validation of block headers, segment headers and footers.
class LogRecordsTest {
  /// The record's position in the buffer, deliberately different from its file offset.
  private static final int AT = 24;

  private static final long OFFSET = 1024;
  private static final BlockHeader BLOCK =
      new BlockHeader(
          BlockHeader.Kind.OVERWRITE,
          -5,
          OFFSET,
          9,
          8,
          11,
          new EntryId(19, 2),
          20,
          new EntryId(22, 3),
          3,
          400,
          17,
          -7);
  private static final BlockHeader SYNC =
      new BlockHeader(
          BlockHeader.Kind.SYNC,
          -5,
          OFFSET,
          9,
          8,
          11,
          new EntryId(19, 2),
          20,
          new EntryId(19, 2),
          0,
          0,
          17,
          0);
  private static final SegmentFooter FOOTER =
      new SegmentFooter(-5, OFFSET, 4, 9, new EntryId(22, 3), 6, 21, -7);
  private static final SegmentHeader HEADER =
      new SegmentHeader(
          StorageFixture.CLUSTER,
          StorageFixture.GROUP,
          StorageFixture.NODE,
          new Incarnation(-1, -2),
          4,
          512,
          -5,
          7,
          20,
          new EntryId(19, 2));

  /// Encodes a record into a buffer that is prefilled with garbage and ends right after the
  /// record's checksum.
  private static ByteBuffer bytes(Consumer<ByteBuffer> record) {
    byte[] used = new byte[AT + SegmentFooter.BYTES];
    Arrays.fill(used, (byte) -1);
    ByteBuffer out = ByteBuffer.wrap(used).order(ByteOrder.LITTLE_ENDIAN);
    record.accept(out.position(AT));
    return out.limit(AT + 128);
  }

  private static ByteBuffer withValidChecksum(ByteBuffer record) {
    return record.putInt(AT + 124, FieldCodec.checksum(record, AT, 124, new CRC32C()));
  }

  private static @Nullable BlockHeader block(ByteBuffer in) throws StorageException {
    return BlockHeader.decode(in, AT, OFFSET, new CRC32C());
  }

  private static @Nullable SegmentFooter footer(ByteBuffer in) {
    return SegmentFooter.decode(in, AT, OFFSET, new CRC32C());
  }

  private static ByteBuffer flipped(ByteBuffer in, int at) {
    return in.put(at, (byte) (in.get(at) ^ 1));
  }

  @Test
  void headersAndFooterRoundTrip() throws StorageException {
    assertThat(block(bytes(BLOCK::encode))).isEqualTo(BLOCK);
    assertThat(block(bytes(SYNC::encode))).isEqualTo(SYNC);
    assertThat(footer(bytes(FOOTER::encode))).isEqualTo(FOOTER);
    assertThat(SegmentHeader.decode(HEADER.encode())).isEqualTo(HEADER);
  }

  @Test
  void footerFillsExactlyOneSector() {
    ByteBuffer out = FieldCodec.buffer(1024).position(AT);

    FOOTER.encode(out);

    assertThat(out.position()).isEqualTo(AT + SegmentFooter.BYTES);
  }

  @Test
  void corruptOrTruncatedRecordIsRejected() throws StorageException {
    for (int at = AT; at < AT + 128; at++) {
      assertThat(block(flipped(bytes(BLOCK::encode), at))).isNull();
      assertThat(block(bytes(BLOCK::encode).limit(at))).isNull();
      assertThat(footer(flipped(bytes(FOOTER::encode), at))).isNull();
      assertThat(footer(bytes(FOOTER::encode).limit(at))).isNull();
    }
    for (int at = 0; at < SegmentHeader.BYTES; at++) {
      assertThat(SegmentHeader.decode(flipped(HEADER.encode(), at))).isNull();
      assertThat(SegmentHeader.decode(HEADER.encode().limit(at))).isNull();
    }
  }

  @Test
  void wrongMagicOrOffsetIsRejectedDespiteValidChecksum() throws StorageException {
    for (int field : new int[] {0, 16}) {
      assertThat(block(withValidChecksum(flipped(bytes(BLOCK::encode), AT + field)))).isNull();
      assertThat(footer(withValidChecksum(flipped(bytes(FOOTER::encode), AT + field)))).isNull();
    }
    ByteBuffer header = flipped(HEADER.encode(), 0);
    assertThat(
            SegmentHeader.decode(
                header.putInt(508, FieldCodec.checksum(header, 0, 508, new CRC32C()))))
        .isNull();
  }

  @Test
  void outOfRangeFieldIsRejected() throws StorageException {
    for (long number : new long[] {-1, FieldCodec.MAX_NUMBER + 1}) {
      for (int field : new int[] {24, 32, 40, 48, 56, 64, 72, 80, 96}) {
        assertThat(block(withValidChecksum(bytes(BLOCK::encode).putLong(AT + field, number))))
            .isNull();
      }
      for (int field = 24; field <= 64; field += Long.BYTES) {
        assertThat(footer(withValidChecksum(bytes(FOOTER::encode).putLong(AT + field, number))))
            .isNull();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "APPEND, 9, 19, 20, 22, 3, 400, it calls itself durable",
    "APPEND, 8, 18, 20, 22, 3, 400, a gap before it",
    "APPEND, 8, 19, 20, 22, 4, 400, another count",
    "APPEND, 8, 19, 20, 18, -1, 400, a count below zero",
    "APPEND, 8, 19, 20, 19, 0, 400, no entries",
    "APPEND, 8, 19, 20, 22, 3, 0, no bytes",
    "APPEND, 8, 19, 20, 22, 3, -1, a length below zero",
    "APPEND, 8, -1, 0, 2, 3, 400, an entry at index 0",
    "APPEND, 8, 4611686018427387903, 4611686018427387904, 4611686018427387906, 3, 400, too far",
    "SYNC, 8, 4611686018427387904, 4611686018427387905, 4611686018427387904, 0, 0, too far",
    "SYNC, 8, 19, 20, 19, 1, 0, entries",
    "SYNC, 8, 19, 20, 19, 0, 40, bytes",
    "SYNC, 8, 19, 20, 20, 0, 0, it moves the end"
  })
  void inconsistentBlockHeaderIsRejected(
      BlockHeader.Kind kind,
      long durable,
      long previous,
      long first,
      long last,
      int count,
      int length,
      String why)
      throws StorageException {
    BlockHeader wrong =
        new BlockHeader(
            kind,
            1,
            OFFSET,
            9,
            durable,
            11,
            new EntryId(previous, 2),
            first,
            new EntryId(last, 2),
            count,
            length,
            17,
            0);

    assertThat(block(bytes(wrong::encode))).as(why).isNull();
  }

  @Test
  void unknownKindOrFlagRequiresNewerVersion() {
    for (int field : new int[] {4, 5}) {
      assertThatThrownBy(
              () -> block(withValidChecksum(bytes(BLOCK::encode).put(AT + field, (byte) 9))))
          .hasMessageContaining("newer version");
    }
  }
}
