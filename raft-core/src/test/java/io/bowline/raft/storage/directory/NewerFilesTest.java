package io.bowline.raft.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Fields;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A file that a newer version has written stops the start, is no damage, and stays as it is. */
class NewerFilesTest {
  private static final String SNAPSHOT =
      "snapshots/00000000000000000005-00000000000000000003.snapshot";

  private final CrashDisk disk = new CrashDisk();

  /** Of the only voter, with an older snapshot and the whole log: it could do without much. */
  @BeforeEach
  void write() throws IOException {
    Membership alone = Membership.of(Member.voter(Fixture.NODE, "localhost:1"));
    try (RaftStorage storage =
        Fixture.on(disk, Fixture.SMALL)
            .bootstrap(
                Fixture.CLUSTER, Fixture.GROUP, Fixture.NODE, alone, new SplittableRandom(1))) {
      storage.saveFounding(
          Founding.complete(alone.naming(Fixture.NODE, storage.identity().incarnation())));
      Fixture.saveBallot(storage, 3);
      Fixture.append(storage, Entries.batch(1, 3, 6, 10));
      Snapshots.publish(Objects.requireNonNull(storage.snapshots()), 3, 0, 10);
      Snapshots.publish(Objects.requireNonNull(storage.snapshots()), 5, 0, 10);
    }
  }

  /** A checksum at -1 is the file's last four bytes; at -2 the last of the size at byte 12. */
  @ParameterizedTest
  @CsvSource({
    "identity, -2",
    "peers, -1",
    "ballot, 508",
    "ballot.copy, 508",
    "log/00000000000000000001.log, 508",
    SNAPSHOT + ", 60"
  })
  void aHigherFormatVersion(String name, int checksum) throws IOException {
    Path file = Fixture.DIRECTORY.resolve(name);
    ByteBuffer bytes = ByteBuffer.wrap(content(file)).order(ByteOrder.LITTLE_ENDIAN).putInt(8, 99);
    int at = checksum > 0 ? checksum : (checksum == -1 ? bytes.limit() : bytes.getInt(12)) - 4;
    bytes.putInt(at, Fields.checksum(bytes, 0, at, new CRC32C()));

    requireRefused(file, bytes.array(), "needs feature level 2 or higher");
  }

  @Test
  void aSnapshotNamesItsLevel() throws IOException {
    Path file = Fixture.DIRECTORY.resolve(SNAPSHOT);
    ByteBuffer bytes = ByteBuffer.wrap(content(file)).order(ByteOrder.LITTLE_ENDIAN).putInt(64, 7);
    bytes.putInt(44, Fields.checksum(bytes, 64, bytes.getInt(40), new CRC32C()));
    bytes.putInt(60, Fields.checksum(bytes, 0, 60, new CRC32C()));

    requireRefused(file, bytes.array(), "needs feature level 7,");
  }

  @Test
  void aVersionThatHasRottedIsDamage() {
    byte[] rotted = content(Fixture.IDENTITY);
    rotted[8] = 99;
    disk.spoil(Fixture.IDENTITY, rotted);

    assertThatThrownBy(() -> Fixture.resume(disk, Fixture.SMALL))
        .isInstanceOf(IOException.class)
        .hasMessageNotContaining("feature level");
  }

  private byte[] content(Path file) {
    return disk.content(file).clone();
  }

  private void requireRefused(Path file, byte[] newer, String level) throws IOException {
    byte[] known = content(file);
    disk.spoil(file, newer.clone());

    assertThatThrownBy(() -> Fixture.resume(disk, Fixture.SMALL))
        .hasMessageContainingAll(file.getFileName().toString(), level, "has level 1", "upgrade.md")
        .hasMessageNotContaining("damaged-log.md")
        .hasRootCauseInstanceOf(NewerFormatException.class);

    assertThat(disk.content(file)).isEqualTo(newer);
    disk.spoil(file, known);
    assertThat(Fixture.contents(Fixture.resume(disk, Fixture.SMALL))).hasSize(6);
  }
}
