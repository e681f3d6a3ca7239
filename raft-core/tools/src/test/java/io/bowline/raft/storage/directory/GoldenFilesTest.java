package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.idle;
import static io.bowline.raft.storage.directory.StorageFixture.recovered;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static io.bowline.raft.storage.directory.StorageFixture.segment;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.directory.archive.ArchiveFixture;
import io.bowline.raft.storage.directory.archive.ArchiveSearch;
import io.bowline.raft.storage.directory.archive.ArchiveVerifier;
import io.bowline.raft.storage.group.IdentityFile;
import io.bowline.raft.storage.group.PeersFile;
import io.bowline.raft.storage.group.TermVoteFile;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/// Compares storage files byte for byte with golden files, to catch format changes and keep old
/// files readable (docs/design/formats.md). `-Dgolden=rewrite` regenerates them.
class GoldenFilesTest {
  private static final Path GOLDEN = Path.of("src/test/resources/golden/storage");
  private static final int LINE = 16;

  private static final Map<String, Path> FILES =
      new TreeMap<>(
          Map.of(
              "identity", DIRECTORY.resolve(IdentityFile.NAME),
              "peers", DIRECTORY.resolve(PeersFile.NAME),
              "ballot", DIRECTORY.resolve(TermVoteFile.NAME),
              "ballot.copy", DIRECTORY.resolve(TermVoteFile.COPY),
              "segment-sealed", segment(1),
              "segment-open", segment(2)));

  /// Writes one log block of each kind (append, overwrite and empty sync marker), then restarts the
  /// storage so that the segment file also gets a footer.
  private static CrashDisk writeAndRestart() throws StorageException {
    CrashDisk disk = new CrashDisk();
    RandomGenerator random = counter();
    RaftStorage storage =
        StorageFixture.on(disk, PACKED)
            .bootstrap(
                StorageFixture.CLUSTER,
                StorageFixture.GROUP,
                StorageFixture.NODE,
                StorageFixture.INITIAL,
                random);
    storage.saveFounding(Founding.written(StorageFixture.bootstrapRecord(storage)));
    storage.saveFounding(Founding.complete(StorageFixture.bootstrapRecord(storage)));
    storage.remember(
        StorageFixture.OTHER.incarnation(), new BootId(3, 0x7766554433221100L), _ -> false);
    saveBallot(storage, 1);
    SessionKey key = new SessionKey(0x2122232425262728L, 0x3132333435363738L);
    SessionHeader header = new SessionHeader(3, key, 7, 5);
    int payloads = 5 + SessionKey.BYTES + SessionHeader.BYTES + 28;
    EntryBatch first =
        EntryBatch.builder(new EntryId(1, 1), 4, payloads, 1_000)
            .add(EntryType.NO_OP, new byte[0])
            .add(EntryType.COMMAND, "hello".getBytes(StandardCharsets.US_ASCII))
            .add(EntryType.SESSION_OPEN, key.payload())
            .add(EntryType.SESSION_COMMAND, header, Payload.of(new byte[28]))
            .build();
    append(storage, first);
    byte[] membership = StorageFixture.INITIAL.encode();
    EntryBatch second =
        EntryBatch.builder(new EntryId(5, 1), 1, membership.length, 2_000)
            .add(EntryType.MEMBERSHIP, membership)
            .build();
    append(storage, 3, second);
    saveBallot(storage, 2);
    append(storage, 3, Entries.batch(4, 2, 2, 600));
    idle(storage);
    storage.close();
    StorageFixture.on(disk, PACKED)
        .resume(StorageFixture.CLUSTER, StorageFixture.GROUP, StorageFixture.NODE, random)
        .close();
    return disk;
  }

  private static RandomGenerator counter() {
    long[] next = {0x1111111111111111L};
    return () -> next[0] += 0x0101010101010101L;
  }

  @Test
  void writtenFilesMatchGoldenFiles() throws Exception {
    CrashDisk disk = writeAndRestart();
    for (Map.Entry<String, Path> file : FILES.entrySet()) {
      requireGolden(file.getKey(), disk.content(file.getValue()));
    }
  }

  private static void requireGolden(String name, byte[] content) throws IOException {
    Path golden = GOLDEN.resolve(name + ".hex");
    String dump = dump(content);
    if ("rewrite".equals(System.getProperty("golden"))) {
      Files.createDirectories(GOLDEN);
      Files.writeString(golden, dump);
    }
    assertThat(dump).as(golden.toString()).isEqualTo(Files.readString(golden));
  }

  @Test
  void snapshotMatchesGoldenFileAndIsReadable() throws Exception {
    CrashDisk disk = new CrashDisk();
    Snapshots.publish(Snapshots.on(disk), 7, 40, 24);
    requireGolden("snapshot", disk.content(Snapshots.file(7)));

    disk.overwrite(Snapshots.file(7), load(GOLDEN.resolve("snapshot.hex")));

    Snapshots.assertIntact(Snapshots.on(disk), new EntryId(7, 3), 40, 24);
  }

  @Test
  void metadataSnapshotMatchesGoldenFileAndIsReadable() throws Exception {
    CrashDisk disk = new CrashDisk();
    Snapshots.on(disk).publishMetadata(Snapshots.metaAtLevel3(7), false);
    requireGolden("metadata-snapshot", disk.content(Snapshots.file(7)));

    disk.overwrite(Snapshots.file(7), load(GOLDEN.resolve("metadata-snapshot.hex")));

    assertThat(Snapshots.on(disk).newest()).isEqualTo(Snapshots.metaAtLevel3(7));
    assertThat(Snapshots.on(disk).keptFull()).isEmpty();
  }

  @Test
  void backupMatchesGoldenFileAndRestores() throws Exception {
    requireGolden("backup", RestorationTest.backup());

    CrashDisk disk = new CrashDisk();
    RestorationTest.restore(load(GOLDEN.resolve("backup.hex")), disk);
    RestorationTest.requireRestored(disk);
  }

  @Test
  void archiveMatchesGoldenFileAndIsReadable() throws Exception {
    CrashDisk disk = new CrashDisk();
    ArchiveFixture fixture = new ArchiveFixture(disk).begin(7, 1_000);
    fixture.appendUpTo(8, 1_500);
    fixture.appendUpTo(10, 9_000);
    requireGolden("archive", disk.content(ArchiveFixture.FOLDER.resolve("0000000001.open")));

    // The names are part of the format.
    CrashDisk stored = new CrashDisk();
    stored.createDirectories(ArchiveFixture.FOLDER);
    stored.overwrite(
        ArchiveFixture.FOLDER.resolve("0000000001-7-10-1000-9000-984.entries"),
        load(GOLDEN.resolve("archive.hex")));
    stored.overwrite(
        ArchiveFixture.FOLDER.resolve("00000000000000000007-3-1000-1-1.backup"),
        load(GOLDEN.resolve("backup.hex")));
    List<Archive> found = Archive.find(stored, ArchiveFixture.DIRECTORY);

    assertThat(new ArchiveVerifier(found.getFirst()).verify(_ -> {})).isEmpty();
    assertThat(ArchiveSearch.locate(found, Instant.ofEpochSecond(8)).last())
        .isEqualTo(new EntryId(9, 3));
  }

  @Test
  void theGoldenFilesAreReadBack() throws Exception {
    CrashDisk disk = writeAndRestart();
    for (Map.Entry<String, Path> file : FILES.entrySet()) {
      disk.overwrite(file.getValue(), load(GOLDEN.resolve(file.getKey() + ".hex")));
    }

    RaftStorage storage = StorageFixture.resume(disk.afterProcessCrash());

    assertThat(recovered(storage))
        .containsExactly("1@1:0", "2@1:5", "3@1:16", "4@2:600", "5@2:600");
    assertThat(storage.ballot().term()).isEqualTo(2);
    assertThat(storage.identity().startCounter()).isEqualTo(3);
    assertThat(storage.log().memberships()).isEmpty(); // the membership entry was overwritten
    assertThat(storage.report().blocks()).isEqualTo(4);
  }

  /// Formats a hex dump with 16 bytes per line, omitting all-zero lines.
  private static String dump(byte[] bytes) {
    HexFormat hex = HexFormat.of().withDelimiter(" ");
    StringBuilder text = new StringBuilder();
    text.append("length ").append(bytes.length).append('\n');
    for (int at = 0; at < bytes.length; at += LINE) {
      int end = Math.min(at + LINE, bytes.length);
      boolean zeros = true;
      for (int i = at; i < end; i++) {
        zeros &= bytes[i] == 0;
      }
      if (!zeros) {
        text.append(String.format("%05x: ", at)).append(hex.formatHex(bytes, at, end)).append('\n');
      }
    }
    return text.toString();
  }

  private static byte[] load(Path golden) throws IOException {
    List<String> lines = Files.readAllLines(golden);
    byte[] bytes = new byte[Integer.parseInt(lines.getFirst().replace("length ", ""))];
    HexFormat hex = HexFormat.of().withDelimiter(" ");
    for (String line : lines.subList(1, lines.size())) {
      byte[] part = hex.parseHex(line.substring(7));
      System.arraycopy(part, 0, bytes, Integer.parseInt(line.substring(0, 5), 16), part.length);
    }
    return bytes;
  }
}
