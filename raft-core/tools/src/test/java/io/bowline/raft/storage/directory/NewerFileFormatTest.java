package io.bowline.raft.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that a file from a newer release prevents startup, is not reported as corrupt, and is left
/// unchanged.
class NewerFileFormatTest {
  private static final String SNAPSHOT =
      "snapshots/00000000000000000005-00000000000000000003.snapshot";

  private final CrashDisk disk = new CrashDisk();

  /// Creates the directory of a sole voter with two snapshots and a complete log. Such a node can
  /// start despite some corrupt files, so the tests would notice if a newer format were treated as
  /// corruption.
  @BeforeEach
  void write() throws IOException {
    Membership alone = Membership.of(Member.voter(StorageFixture.NODE, "localhost:1"));
    try (RaftStorage storage =
        StorageFixture.on(disk, StorageFixture.SMALL)
            .bootstrap(
                StorageFixture.CLUSTER,
                StorageFixture.GROUP,
                StorageFixture.NODE,
                alone,
                new SplittableRandom(1))) {
      storage.saveFounding(
          Founding.complete(alone.naming(StorageFixture.NODE, storage.identity().incarnation())));
      StorageFixture.saveBallot(storage, 3);
      StorageFixture.append(storage, Entries.batch(1, 3, 6, 10));
      Snapshots.publish(Objects.requireNonNull(storage.snapshots()), 3, 0, 10);
      Snapshots.publish(Objects.requireNonNull(storage.snapshots()), 5, 0, 10);
    }
  }

  /// Each row includes the offset of the file's checksum. The value -1 means that the checksum is
  /// at the end of the file, and -2 that it is at the end given by the size field at byte 12.
  @ParameterizedTest
  @CsvSource({
    "identity, -2",
    "peers, -1",
    "ballot, 508",
    "ballot.copy, 508",
    "log/00000000000000000001.log, 508",
    SNAPSHOT + ", 60"
  })
  void newerFormatVersionIsRejected(String name, int checksum) throws IOException {
    Path file = StorageFixture.DIRECTORY.resolve(name);
    ByteBuffer bytes = ByteBuffer.wrap(content(file)).order(ByteOrder.LITTLE_ENDIAN).putInt(8, 99);
    int at = checksum > 0 ? checksum : (checksum == -1 ? bytes.limit() : bytes.getInt(12)) - 4;
    bytes.putInt(at, FieldCodec.checksum(bytes, 0, at, new CRC32C()));

    requireRefused(
        file,
        bytes.array(),
        "needs feature level " + (Membership.FEATURE_LEVEL + 1) + " or higher");
  }

  @Test
  void newerSnapshotErrorNamesRequiredFeatureLevel() throws IOException {
    Path file = StorageFixture.DIRECTORY.resolve(SNAPSHOT);
    ByteBuffer bytes = ByteBuffer.wrap(content(file)).order(ByteOrder.LITTLE_ENDIAN).putInt(64, 7);
    bytes.putInt(44, FieldCodec.checksum(bytes, 64, bytes.getInt(40), new CRC32C()));
    bytes.putInt(60, FieldCodec.checksum(bytes, 0, 60, new CRC32C()));

    requireRefused(file, bytes.array(), "needs feature level 7,");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void startFailsWithoutWritingIfTheLogCommittedAnUnsupportedFeatureLevel(boolean crashed)
      throws IOException {
    CrashDisk afterCrash = appendFeatureLevelRaise(7);
    CrashDisk stopped = crashed ? afterCrash : disk;
    long written = stopped.written();

    assertThatThrownBy(() -> StorageFixture.resume(stopped, StorageFixture.SMALL))
        .hasMessageContainingAll("index 7", "needs feature level 9");
    assertThat(stopped.written()).isEqualTo(written);
  }

  @Test
  void startSucceedsIfTheUnsupportedFeatureLevelIsNotYetCommitted() throws IOException {
    appendFeatureLevelRaise(6);
    try (RaftStorage storage = StorageFixture.resume(disk, StorageFixture.SMALL)) {
      assertThat(storage.log().last().index()).isEqualTo(8);
    }
  }

  /// Appends, at index 7, a membership entry that requires a newer library version (feature level),
  /// and one more entry. Returns the disk as a crash would leave it.
  private CrashDisk appendFeatureLevelRaise(long commitIndex) throws IOException {
    try (RaftStorage storage = StorageFixture.resume(disk, StorageFixture.SMALL)) {
      Membership old = storage.identity().list();
      byte[] raise = new Membership(old.members(), old.settings().withLevels(9, 1)).encode();
      long time = storage.log().lastTime();
      StorageFixture.append(
          storage,
          EntryBatch.builder(new EntryId(7, 3), 1, raise.length, time)
              .add(EntryType.MEMBERSHIP, raise)
              .build());
      Recovery.await(
          done -> storage.append(List.of(Entries.batch(8, 3, 1, 10)), commitIndex, done));
      return disk.copy().afterProcessCrash();
    }
  }

  @Test
  void corruptVersionFieldIsNotReportedAsNewerFormat() {
    byte[] corrupt = content(StorageFixture.IDENTITY);
    corrupt[8] = 99;
    disk.overwrite(StorageFixture.IDENTITY, corrupt);

    assertThatThrownBy(() -> StorageFixture.resume(disk, StorageFixture.SMALL))
        .isInstanceOf(IOException.class)
        .hasMessageNotContaining("feature level");
  }

  private byte[] content(Path file) {
    return disk.content(file).clone();
  }

  private void requireRefused(Path file, byte[] newer, String level) throws IOException {
    byte[] known = content(file);
    disk.overwrite(file, newer.clone());

    assertThatThrownBy(() -> StorageFixture.resume(disk, StorageFixture.SMALL))
        .hasMessageContainingAll(
            file.getFileName().toString(),
            level,
            "has level " + Membership.FEATURE_LEVEL,
            "upgrade.md")
        .hasMessageNotContaining("damaged-log.md")
        .hasRootCauseInstanceOf(NewerFormatException.class);

    assertThat(disk.content(file)).isEqualTo(newer);
    disk.overwrite(file, known);
    assertThat(StorageFixture.contents(StorageFixture.resume(disk, StorageFixture.SMALL)))
        .hasSize(6);
  }
}
