package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.IDENTITY;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.storage.common.RebuildJournal;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests stored data whose checksums are valid, but whose content is not.
class MalformedDataTest {
  private static final int PAGE = 4096;
  private static final int APPEND = 0;
  private static final int BALLOT = 5;

  // Offsets in a block of the shared log.
  private static final int BLOCK_LENGTH = 4;
  private static final int RECORD_KIND = 48;
  private static final int RECORD_LENGTH = 52;
  private static final int RECORD_CONTENT = 72;

  private final HostFixture hosts = new HostFixture();
  private final CrashDisk disk = hosts.disk;

  private static ByteBuffer wrap(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static void putChecksum(ByteBuffer bytes, int at, int from, int length) {
    bytes.putInt(at, FieldCodec.checksum(bytes, from, length, new CRC32C()));
  }

  /// Creates a host directory, and edits the first block that starts with a record of a kind.
  private void editBlock(int kind, Consumer<ByteBuffer> edit) throws IOException {
    hosts.create("a", 1);
    hosts.stop();
    byte[] file = disk.content(StorageFixture.segment(1)).clone();
    int at = PAGE;
    while (wrap(file).getInt(at + RECORD_KIND) != kind
        || wrap(file).getInt(at + BLOCK_LENGTH) == 0) {
      at += PAGE;
    }
    ByteBuffer block = wrap(file).slice(at, PAGE).order(ByteOrder.LITTLE_ENDIAN);
    edit.accept(block);
    putChecksum(block, 40, RECORD_KIND, Math.min(block.getInt(BLOCK_LENGTH), PAGE - RECORD_KIND));
    putChecksum(block, 44, 0, 44);
    disk.overwrite(StorageFixture.segment(1), file);
  }

  private void overwriteIdentity(ByteBuffer file) {
    byte[] bytes = new byte[file.limit()];
    putChecksum(file, bytes.length - 4, 0, bytes.length - 4);
    file.get(0, bytes);
    disk.overwrite(IDENTITY, bytes);
  }

  private String salvagePlan() throws IOException {
    return new HostSalvage(disk, DIRECTORY, null, null).text();
  }

  @ParameterizedTest
  @ValueSource(ints = {-855638016, 4000, Integer.MAX_VALUE})
  void salvageSkipsARecordWithAnInvalidLength(int length) throws IOException {
    editBlock(APPEND, block -> block.putInt(RECORD_LENGTH, length));

    assertThat(salvagePlan()).contains("a record with an invalid length");
  }

  @Test
  void salvageSkipsABlockWhoseLengthOverflows() throws IOException {
    editBlock(BALLOT, block -> block.putInt(BLOCK_LENGTH, Integer.MAX_VALUE));

    assertThat(salvagePlan()).contains("a keeps entries up to 1@3");
  }

  @ParameterizedTest
  @CsvSource({"4, 3", "8, -1"})
  void hostWithAMalformedVoteDoesNotOpen(int length, long term) throws IOException {
    editBlock(
        BALLOT,
        block ->
            block
                .putInt(BLOCK_LENGTH, RECORD_CONTENT - RECORD_KIND + length)
                .putInt(RECORD_LENGTH, length)
                .putLong(RECORD_CONTENT, term));

    assertThatThrownBy(() -> hosts.host(1)).hasMessageContaining("records are inconsistent");
  }

  @Test
  void identityWithoutAnyStartIsRefused() throws IOException {
    StorageFixture.bootstrap(disk).close();
    byte[] valid = disk.content(IDENTITY);
    // Remove the only nonce, which follows the fixed fields.
    ByteBuffer file = FieldCodec.buffer(valid.length - Long.BYTES);
    file.put(valid, 0, 264).put(valid, 272, valid.length - 272);
    file.putInt(12, file.limit()).putLong(16, 0).putInt(44, 0);
    overwriteIdentity(file);

    assertThatThrownBy(() -> StorageFixture.resume(disk)).hasMessageContaining("boot counter 0");
  }

  @Test
  void hostIdentityWithoutAnyStartIsRefused() throws IOException {
    hosts.host(1);
    hosts.stop();
    byte[] valid = disk.content(IDENTITY);
    ByteBuffer file = wrap(Arrays.copyOf(valid, valid.length - Long.BYTES));
    file.putInt(12, 0).putLong(24, 0);
    overwriteIdentity(file);

    assertThatThrownBy(() -> hosts.host(1)).hasMessageContaining("boot counter 0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "journal", "journal 6ab2", "a/b 6ab2af91bddb9b0cbc5d4bbbece78f8f"})
  void rebuildJournalWithAMalformedLineIsRefused(String line) throws IOException {
    RebuildJournal journal = new RebuildJournal(disk, DIRECTORY);
    journal.begin(List.of());
    String body = "bowline rebuild 1\n" + line + "\n";
    int checksum =
        FieldCodec.checksum(wrap(body.getBytes(US_ASCII)), 0, body.length(), new CRC32C());
    Path file = journal.root().resolve("1.moving");
    disk.overwrite(file, (body + HexFormat.of().toHexDigits(checksum)).getBytes(US_ASCII));

    assertThatThrownBy(journal::replicas)
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(file.toString());
  }

  @Test
  void snapshotThatEndsInsideItsPaddingIsNotSent() throws IOException {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 5, 0, 1);
    byte[] file = disk.content(Snapshots.file(5));
    disk.overwrite(Snapshots.file(5), Arrays.copyOf(file, file.length - 1));

    try (SnapshotReader reader = files.open(new EntryId(5, 3), Snapshots.FREE)) {
      assertThatThrownBy(() -> BackupFormat.write(reader, _ -> {}))
          .isInstanceOf(CorruptFileException.class);
    }
  }

  @Test
  void snapshotWithAMalformedFooterCountsAsCorrupt() throws IOException {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 5, 0, 1);
    byte[] file = disk.content(Snapshots.file(5)).clone();
    ByteBuffer footer = wrap(file).slice(file.length - PAGE, PAGE).order(ByteOrder.LITTLE_ENDIAN);
    putChecksum(footer.putInt(40, 8), 44, 64, 8);
    putChecksum(footer, 60, 0, 60);
    disk.overwrite(Snapshots.file(5), file);

    try (SnapshotReader reader = files.open(new EntryId(5, 3), Snapshots.FREE)) {
      assertThatThrownBy(() -> reader.state().readAllBytes()).matches(CorruptFileException::caused);
    }
  }
}
