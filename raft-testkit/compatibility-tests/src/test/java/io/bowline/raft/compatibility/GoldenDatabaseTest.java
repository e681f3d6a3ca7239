package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.GoldenDatabaseGroup.MEMBERS;
import static io.bowline.raft.compatibility.GoldenDatabaseGroup.TIMEOUT;
import static io.bowline.raft.compatibility.GoldenDatabaseGroup.openDatabase;
import static io.bowline.raft.compatibility.GoldenDatabaseWriter.LAST_SEQUENCE;
import static io.bowline.raft.compatibility.GoldenDatabaseWriter.snapshot;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;

/// Opens the RocksDB databases that [GoldenDatabaseWriter] wrote with each release. A failure means
/// that users could not upgrade or roll back, so never regenerate the data.
@Tag("slow")
@ParameterizedClass
@ValueSource(
    strings = {
      "33adec5a",
      "fd01f100",
      "bf041975",
      "8074054a",
      "848ca5ec",
      "4eb4bbc8",
      "712cc152",
      "e1caec45",
      "2b2b76ac",
      "6e9b7a4d"
    })
class GoldenDatabaseTest {
  /// A table file ends with a checksum type, 40 bytes, the format version and a magic number.
  private static final int FOOTER_BYTES = 53;

  private final String release;
  @TempDir Path data;

  GoldenDatabaseTest(String release) {
    this.release = release;
  }

  @BeforeEach
  void extract() throws IOException {
    ReleasedBuild.unzip(Path.of("src/test/resources/golden", release + "-database.zip"), data);
  }

  @Test
  void groupContinuesWithItsSessionsAndTimers() throws Exception {
    assertGroupContinues(data);
  }

  static void assertGroupContinues(Path data) throws Exception {
    long session = Long.parseLong(Files.readString(data.resolve("session.txt")));
    try (GoldenDatabaseGroup group = new GoldenDatabaseGroup(data)) {
      group.start(false);

      assertThat(group.submit(session, 1, "note retry")).isEqualTo("a");
      assertThat(group.submit(session, LAST_SEQUENCE, "note retry")).isEqualTo("abc");
      for (String id : MEMBERS) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(group.notes(id)).isEqualTo("abcyx"));
        assertThat(group.featureLevel(id)).isEqualTo(3);
      }
      assertThat(group.submit(session, LAST_SEQUENCE + 1, "note d")).isEqualTo("abcyxd");
    }
  }

  @Test
  void databasesAndSnapshotsHoldWhatTheReleaseRead() throws Exception {
    for (String id : MEMBERS) {
      byte[] released = Files.readAllBytes(data.resolve(id + ".snapshot"));
      try (var opened = openDatabase(data.resolve(id + "-db"));
          var restored = openDatabase(data.resolve(id + "-restored"))) {
        restored.restore(new ByteArrayInputStream(released));

        assertThat(snapshot(opened)).isEqualTo(released);
        assertThat(snapshot(restored)).isEqualTo(released);
      }
    }
  }

  /// A new version of RocksDB may change its defaults, and the release must read our files.
  @Test
  void flushesAndRestoresWriteTheFileFormatOfTheRelease() throws Exception {
    Path fresh = data.resolve("fresh");
    try (GoldenDatabaseGroup group = new GoldenDatabaseGroup(Files.createDirectory(fresh))) {
      group.start(true);
      group.submit(group.openSession(), 1, "note a");
      await().atMost(TIMEOUT).until(() -> group.notes("n0").equals("a"));
    }
    try (var restored = openDatabase(data.resolve("restored"))) {
      restored.restore(new ByteArrayInputStream(Files.readAllBytes(data.resolve("n0.snapshot"))));
    }

    Set<String> released = fileFormats(data.resolve("n0-db"));
    assertThat(fileFormats(fresh.resolve("n0-db"))).isEqualTo(released);
    assertThat(fileFormats(data.resolve("restored"))).isEqualTo(released);
  }

  private static Set<String> fileFormats(Path database) throws Exception {
    Set<String> formats = new TreeSet<>();
    try (Options options = new Options()) {
      RocksDB.listColumnFamilies(options, database.toString())
          .forEach(name -> formats.add("column family " + new String(name, UTF_8)));
    }
    List<Path> tables;
    try (Stream<Path> files = Files.list(database)) {
      tables = files.filter(file -> file.toString().endsWith(".sst")).toList();
    }
    assertThat(tables).as("table files in %s", database).isNotEmpty();
    for (Path table : tables) {
      ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(table)).order(ByteOrder.LITTLE_ENDIAN);
      int end = bytes.limit();
      formats.add(
          "table magic %x, format version %d, checksum type %d"
              .formatted(
                  bytes.getLong(end - Long.BYTES),
                  bytes.getInt(end - Long.BYTES - Integer.BYTES),
                  bytes.get(end - FOOTER_BYTES)));
    }
    return formats;
  }
}
