package io.bowline.raft.storage.snapshot;

import static io.bowline.raft.storage.snapshot.SnapshotChunkHeader.ALIGNMENT;
import static io.bowline.raft.storage.snapshot.Snapshots.FREE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.SnapshotMeta;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that a backup is verified down to its chunks, and not only by its outer checksum.
class BackupFormatTest {
  private static final int HEADER_BYTES = 24;
  private static final Path FILE = Path.of("/backup");
  private static final EntryId LAST = new EntryId(7, 3);

  private final CrashDisk disk = new CrashDisk();

  /// Has one chunk each of metadata, sessions, state and footer.
  private final ByteBuffer backup;

  BackupFormatTest() throws IOException {
    SnapshotFiles files = Snapshots.on(new CrashDisk());
    Snapshots.publish(files, LAST.index(), 40, 24);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (SnapshotReader reader = files.open(LAST, FREE)) {
      BackupFormat.write(reader, out::write);
    }
    backup = ByteBuffer.wrap(out.toByteArray()).order(ByteOrder.LITTLE_ENDIAN);
  }

  private SnapshotMeta adopt() throws IOException {
    return BackupFormat.adopt(
        new ByteArrayInputStream(backup.array()), disk, Snapshots.DIRECTORY, meta -> meta);
  }

  private SnapshotMeta verify() throws IOException {
    WholeFile.write(disk, FILE, backup.array());
    return BackupFormat.verify(disk, FILE);
  }

  private void setChecksum(int at, int from, int length) {
    backup.putInt(at, FieldCodec.checksum(backup, from, length, new CRC32C()));
  }

  /// Makes the outer checksum match the edits, and expects both readers to refuse the backup.
  private void assertRefused(String reason) throws IOException {
    int end = backup.capacity() - Integer.BYTES;
    setChecksum(end, 0, end);

    assertThatIOException().isThrownBy(this::verify).withMessageContaining(reason);
    assertThatIOException().isThrownBy(this::adopt).withMessageContaining(reason);
    assertThat(Snapshots.on(disk).kept()).isEmpty();
  }

  @Test
  void intactBackupIsAdoptedDurablyWithoutItsSessionsOrATemporaryFile() throws IOException {
    assertThat(adopt()).isEqualTo(Snapshots.meta(7));

    CrashDisk restarted = disk.afterPowerCut(false);
    assertThat(restarted.files()).containsExactly(Snapshots.file(7));
    Snapshots.assertIntact(Snapshots.on(restarted), LAST, 0, 24);
    assertThat(verify()).isEqualTo(Snapshots.meta(7));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void corruptChunkIsRefused(int chunk) throws IOException {
    backup.array()[HEADER_BYTES + chunk * ALIGNMENT + SnapshotChunkHeader.HEADER_BYTES] ^= 1;

    assertRefused("the chunk at byte " + chunk * ALIGNMENT + " fail their checksum");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, Long.BYTES})
  void footerWithAWrongTotalIsRefused(int field) throws IOException {
    int footer = HEADER_BYTES + 3 * ALIGNMENT;
    int totals = footer + SnapshotChunkHeader.HEADER_BYTES;
    backup.putLong(totals + field, 1);
    setChecksum(footer + 44, totals, 2 * Long.BYTES);
    setChecksum(footer + 60, footer, 60);

    assertRefused("but its footer records");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, Integer.MAX_VALUE})
  void unknownVersionIsRefused(int version) throws IOException {
    backup.putInt(Long.BYTES, version);
    setChecksum(20, 0, 20);

    assertRefused("a backup of version " + version);
  }

  @Test
  void wrongMagicNumberIsRefusedDespiteAValidHeaderChecksum() throws IOException {
    backup.putLong(0, 1);
    setChecksum(20, 0, 20);

    assertRefused("the input is not a backup");
  }
}
