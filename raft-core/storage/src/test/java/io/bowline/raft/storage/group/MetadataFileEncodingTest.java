package io.bowline.raft.storage.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests encoding and validation of the identity, peers and ballot files.
class MetadataFileEncodingTest {
  private static final Path FILE = Path.of("/file");
  private static final Incarnation OWN = StorageFixture.SELF.incarnation();
  private static final Membership RECORD = Snapshots.meta(1).founding();
  private static final Identity IDENTITY =
      new Identity(
          StorageFixture.CLUSTER,
          StorageFixture.GROUP,
          StorageFixture.NODE,
          OWN,
          List.of(new Incarnation(1, 2), new Incarnation(3, 4)),
          StorageFixture.INITIAL,
          Founding.complete(RECORD),
          new Identity.Starts(2, List.of(-1L, -2L)),
          new Identity.Past(
              true, List.of(new Identity.Recovered(new FoundingId(5, 6), new EntryId(7, 8)))),
          "a copy");
  private static final TermVoteSlot SLOT =
      new TermVoteSlot(
          7,
          StorageFixture.CLUSTER,
          OWN,
          new Ballot(3, StorageFixture.OTHER),
          new LogRecoveryHints(11, 12, new EntryId(13, 2), 14, 15));

  /// Returns a copy with one int replaced and the trailing checksum recomputed.
  private static byte[] with(byte[] intact, int at, int value) {
    byte[] bytes = intact.clone();
    ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).putInt(at, value);
    out.putInt(bytes.length - 4, FieldCodec.checksum(out, 0, bytes.length - 4, new CRC32C()));
    return bytes;
  }

  /// Returns every truncation of the file, and a copy with a flipped bit for every byte.
  private static List<byte[]> corruptions(byte[] intact) {
    List<byte[]> all = new ArrayList<>();
    for (int at = 0; at < intact.length; at++) {
      byte[] flipped = intact.clone();
      flipped[at] ^= (byte) 0x80;
      all.add(flipped);
      all.add(Arrays.copyOf(intact, at));
    }
    return all;
  }

  private static Map<Incarnation, BootId> bootIds(int count) {
    Map<Incarnation, BootId> bootIds = new LinkedHashMap<>();
    for (int i = 0; i < count; i++) {
      bootIds.put(new Incarnation(i, 9), new BootId(i + 1, -i));
    }
    return bootIds;
  }

  private static Map<Incarnation, BootId> peers(byte[] bytes) throws IOException {
    CrashDisk disk = new CrashDisk();
    WholeFile.write(disk, FILE, bytes);
    return PeersFile.read(disk, FILE, IDENTITY);
  }

  private static byte[] slot() {
    byte[] bytes = new byte[512];
    SLOT.encode().get(bytes);
    return bytes;
  }

  private static @Nullable TermVoteSlot slot(byte[] bytes, int place) throws StorageException {
    return TermVoteSlot.decode(FILE, ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN), place);
  }

  @Test
  void allFilesRoundTrip() throws IOException {
    assertThat(IdentityFile.decode(FILE, IdentityFile.encode(IDENTITY))).isEqualTo(IDENTITY);
    assertThat(peers(PeersFile.encode(OWN, bootIds(PeersFile.MAX_PEERS))))
        .isEqualTo(bootIds(PeersFile.MAX_PEERS));
    assertThat(slot(slot(), 1)).isEqualTo(SLOT);
  }

  @Test
  void corruptIdentityOrPeersFileThrowsAndCorruptVoteRecordDecodesToNull() throws StorageException {
    for (byte[] bytes : corruptions(IdentityFile.encode(IDENTITY))) {
      assertThatThrownBy(() -> IdentityFile.decode(FILE, bytes))
          .isInstanceOf(StorageException.class);
    }
    for (byte[] bytes : corruptions(PeersFile.encode(OWN, bootIds(2)))) {
      assertThatThrownBy(() -> peers(bytes)).isInstanceOf(StorageException.class);
    }
    for (byte[] bytes : corruptions(slot())) {
      assertThat(slot(bytes, 1)).isNull();
    }
    assertThat(slot(slot(), 0)).as("slot in the wrong position").isNull();
    assertThat(slot(with(slot(), 0, 1), 1)).as("wrong magic number").isNull();
  }

  @ParameterizedTest
  @CsvSource({
    "0, 1, magic",
    "8, 4, version 4",
    "12, 8, checksum",
    "16, 3, nonces",
    "40, -1, negative",
    "44, -1, negative",
    "48, -1, negative",
    "56, -1, negative",
    "60, -1, negative",
    "40, 1, do not agree",
    "52, 4, state 4",
    "256, 2, flags 2",
    "260, -1, negative",
    "260, 2, do not agree"
  })
  void invalidIdentityIsRejectedWithReason(int at, int value, String why) {
    assertThatThrownBy(
            () -> IdentityFile.decode(FILE, with(IdentityFile.encode(IDENTITY), at, value)))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(why);
  }

  @ParameterizedTest
  @CsvSource({
    "0, 1, magic",
    "8, 2, version 2",
    "12, 1, checksum",
    "16, 1, another directory",
    "52, -1, duplicate or invalid",
    "64, 0, duplicate or invalid"
  })
  void invalidPeersFileIsRejectedWithReason(int at, int value, String why) {
    assertThatThrownBy(() -> peers(with(PeersFile.encode(OWN, bootIds(2)), at, value)))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(why);
  }

  @ParameterizedTest
  @CsvSource({"8, 3, version 3", "12, 1, flags 1", "20, -1, out of range", "92, -1, out of range"})
  void invalidTermAndVoteRecordIsRejectedWithReason(int at, int value, String why) {
    assertThatThrownBy(() -> slot(with(slot(), at, value), 1))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(why);
  }

  @Test
  void identityRecognizesTheDirectorysEarlierIdsAsItsOwn() {
    assertThat(IDENTITY.owns(new Incarnation(3, 4))).isTrue();
    assertThat(IDENTITY.owns(new Incarnation(4, 3))).isFalse();
  }
}
