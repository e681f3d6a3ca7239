package io.bowline.raft.rocksdb;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.RocksDB;

/// Tests which damage makes a database unusable, instead of failing or blocking its report.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DisasterToolTest {
  private static final Table<Long, Long> ROWS = Table.of("rows", KeyCodec.int64(), Codec.int64());
  private static final String UNUSABLE = "bowline-database-1 unusable because";

  @TempDir private Path directory;

  @BeforeEach
  void createDatabase() throws Exception {
    try (var state = Scripts.open(directory)) {
      Scripts.apply(state, tx -> tx.put(ROWS, 1L, 2L));
    }
  }

  @Test
  void manifestOnWhichRocksDbHangsIsUnusable() throws Exception {
    Path manifest = directory.resolve(Files.readString(directory.resolve("CURRENT")).strip());
    byte[] record = new byte[20];
    record[4] = 1; // the length
    record[6] = 5; // the type
    Files.write(manifest, record, StandardOpenOption.APPEND);

    assertThat(describe()).contains(UNUSABLE, "corrupt record");
  }

  /// The reason is in Bowline's own words, because the operating system translates its errors.
  @ParameterizedTest
  @CsvSource({"MANIFEST-.*, names no manifest", ".*sst, .sst is missing"})
  void databaseThatLacksAFileIsUnusable(String name, String reason) throws Exception {
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.filter(one -> one.getFileName().toString().matches(name)).toList()) {
        Files.delete(file);
      }
    }

    assertThat(describe()).contains(UNUSABLE, reason);
  }

  @Test
  void databaseWhoseRestoreHasDroppedItsTablesIsUnusable() throws Exception {
    dropFamilies(2);

    assertThat(describe()).contains(UNUSABLE, "restore");
  }

  @Test
  void databaseWithoutBowlinesRecordsFailsTheReport() throws Exception {
    dropFamilies(1, 2);

    assertThat(describe()).contains("cannot be read").doesNotContain(UNUSABLE);
  }

  private void dropFamilies(int... positions) throws Exception {
    List<ColumnFamilyDescriptor> families =
        Stream.of("default", "bowline.records.1", "bowline.tables.1")
            .map(name -> new ColumnFamilyDescriptor(name.getBytes(US_ASCII)))
            .toList();
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (DBOptions options = new DBOptions();
        RocksDB database = RocksDB.open(options, directory.toString(), families, handles)) {
      for (int position : positions) {
        database.dropColumnFamily(handles.get(position));
      }
    }
  }

  private String describe() {
    StringWriter output = new StringWriter();
    PrintWriter out = new PrintWriter(output);
    new DisasterTool().run(out, out, "describe", directory.toString());
    return output.toString();
  }
}
