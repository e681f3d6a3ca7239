package io.bowline.raft.storage.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.protocol.SnapshotMeta;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that snapshot fields are validated even if their checksums are correct.
class SnapshotMetadataCodecTest {
  private static final SnapshotMeta META = Snapshots.meta(10);
  private static final long POSITION = 8192;

  private static ByteBuffer meta() {
    return ByteBuffer.wrap(SnapshotMetadataCodec.encode(META)).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static SnapshotMeta decode(long index, long term, long time, long changed, long changedIn)
      throws IOException {
    ByteBuffer in =
        meta()
            .position(4)
            .putLong(index)
            .putLong(term)
            .putLong(time)
            .putLong(changed)
            .putLong(changedIn);
    return SnapshotMetadataCodec.decode(META.id(), in.rewind());
  }

  @Test
  void boundaryValuesAreAccepted() throws IOException {
    assertThat(decode(1, 1, 0, 0, 0).last()).isEqualTo(new EntryId(1, 1));
    assertThat(decode(7, 2, 0, 7, 2).membership().id()).isEqualTo(new EntryId(7, 2));
  }

  @ParameterizedTest
  @CsvSource({
    "0, 1, 0, 0, 0",
    "1, 0, 0, 0, 0",
    "4611686018427387905, 1, 0, 0, 0",
    "1, 4611686018427387905, 0, 0, 0",
    "1, 1, -1, 0, 0",
    "1, 1, 0, -1, 0",
    "1, 1, 0, 2, 0",
    "1, 1, 0, 0, -1",
    "1, 1, 0, 0, 2"
  })
  void outOfRangeValuesAreRejected(long index, long term, long time, long changed, long changedIn) {
    assertThatThrownBy(() -> decode(index, term, time, changed, changedIn))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("invalid snapshot metadata");
  }

  @Test
  void unsupportedFeatureLevelOrTruncationIsRejected() {
    for (int level : new int[] {0, Membership.FEATURE_LEVEL + 1}) {
      assertThatThrownBy(() -> SnapshotMetadataCodec.decode(META.id(), meta().putInt(0, level)))
          .hasMessageContaining("needs feature level " + level);
    }
    for (int length = 0; length < meta().limit(); length++) {
      ByteBuffer cut = meta().limit(length);
      assertThatThrownBy(() -> SnapshotMetadataCodec.decode(META.id(), cut))
          .isInstanceOf(IOException.class);
    }
  }

  /// Decodes a state chunk of `payload` zeros after overwriting one header field.
  private static SnapshotChunkHeader chunk(int payload, int field, int value, int found)
      throws IOException {
    ByteBuffer in = FieldCodec.buffer(SnapshotChunkHeader.HEADER_BYTES + payload);
    CRC32C crc = new CRC32C();
    int sum = FieldCodec.checksum(in, SnapshotChunkHeader.HEADER_BYTES, payload, crc);
    new SnapshotChunkHeader(SnapshotChunkHeader.Kind.STATE, 1, META.id(), POSITION, payload, sum)
        .encode(in, crc);
    in.putInt(field, value).putInt(60, FieldCodec.checksum(in, 0, 60, crc));
    return SnapshotChunkHeader.decode(in, found, POSITION, crc);
  }

  @ParameterizedTest
  @CsvSource({"0, 4096", "4032, 4096", "4033, 8192", "262080, 262144"})
  void chunkIsPaddedToPageBoundary(int payload, int padded) throws IOException {
    assertThat(chunk(payload, 48, SnapshotCompression.MAX_CODE, 64 + payload).end())
        .isEqualTo(POSITION + padded);
  }

  @ParameterizedTest
  @CsvSource({
    "0, 1, 74, no valid chunk header",
    "8, 2, 74, newer version",
    "12, 5, 74, newer version",
    "12, 2, 74, newer version",
    "48, -1, 74, newer version",
    "48, 256, 74, newer version",
    "32, 4096, 74, was written for",
    "40, -1, 74, was written for",
    "40, 262081, 74, was written for",
    "44, 1, 74, checksum",
    "8, 1, 73, checksum",
    "8, 1, 63, the file ends at byte 8255"
  })
  void invalidChunkIsRejected(int field, int value, int found, String why) {
    assertThatThrownBy(() -> chunk(10, field, value, found))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(why);
  }
}
