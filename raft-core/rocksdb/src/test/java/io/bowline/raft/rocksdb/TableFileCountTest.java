package io.bowline.raft.rocksdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.model.Codec;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests that the number of table files follows the data, and not the number of syncs.
@Tag("slow")
class TableFileCountTest {
  private static final Table<Long, byte[]> ROWS = Table.of("rows", KeyCodec.int64(), Codec.bytes());
  private static final int ROWS_PER_SYNC = 20;
  private static final int SYNCS_PER_DAY = 24 * 3600 / 50;

  enum Keys {
    RISING,
    FALLING,
    PREFIXED,
    QUEUE,
    RANDOM
  }

  private final Random random = new Random(1);
  @TempDir private Path directory;
  private RocksStateMachine<Scripts.Script, Boolean> state;
  private volatile long freeBytes = 1L << 40;
  private long rows;

  @BeforeEach
  void open() throws IOException {
    var disk =
        new ForwardingDisk(new FileDisk()) {
          @Override
          public long usableBytes(Path path) {
            return freeBytes;
          }
        };
    state =
        RocksStateMachine.create(
            RocksConfig.defaults().openEngine(directory, disk), Scripts.APPLICATION);
  }

  @AfterEach
  void close() {
    state.close();
  }

  private void writeAndSync(Keys keys, int syncs) throws Exception {
    for (int i = 0; i < syncs; i++) {
      Scripts.apply(state, tx -> write(tx, keys));
      state.beginSync().call();
    }
  }

  private void write(RocksTransaction tx, Keys keys) {
    for (int i = 0; i < ROWS_PER_SYNC; i++, rows++) {
      long key =
          switch (keys) {
            case RISING, QUEUE -> rows;
            case FALLING -> -rows;
            case PREFIXED -> ((rows % 100) << 32) + rows;
            case RANDOM -> random.nextLong();
          };
      byte[] value = new byte[64];
      random.nextBytes(value);
      tx.put(ROWS, key, value);
      if (keys == Keys.QUEUE) {
        tx.delete(ROWS, key);
      }
    }
  }

  private List<File> tableFiles() {
    return Arrays.stream(directory.toFile().listFiles((_, name) -> name.endsWith(".sst")))
        .sorted()
        .toList();
  }

  private long storedRows() {
    return state.inspect(view -> view.scan(ROWS).count());
  }

  @ParameterizedTest
  @EnumSource
  void syncsLeaveFewFilesAndAllRows(Keys keys) throws Exception {
    writeAndSync(keys, 100);
    state.close();
    open();

    assertThat(tableFiles().size()).isLessThan(60);
    assertThat(storedRows()).isEqualTo(keys == Keys.QUEUE ? 0 : rows);
  }

  /// With so little space, a flush still fits, but a compaction must wait.
  private void accumulateSmallFiles() throws Exception {
    freeBytes = 3 << 20;
    writeAndSync(Keys.RISING, 100);
    state.close();
    assertThat(tableFiles()).hasSizeGreaterThan(90);
    freeBytes = 1L << 40;
  }

  @Test
  void compactsSmallFilesThatExistedBeforeTheStart() throws Exception {
    accumulateSmallFiles();
    open();

    writeAndSync(Keys.RISING, 6);

    assertThat(tableFiles()).hasSizeLessThan(40);
    assertThat(storedRows()).isEqualTo(rows);
  }

  @Test
  void corruptSmallFileStopsNeitherSyncsNorOtherCompactions() throws Exception {
    accumulateSmallFiles();
    Path damaged = tableFiles().getFirst().toPath();
    byte[] bytes = Files.readAllBytes(damaged);
    assertThat(new String(bytes, ISO_8859_1)).contains("bowline.tables");
    bytes[100] ^= 1;
    Files.write(damaged, bytes);
    open();

    writeAndSync(Keys.RISING, 6);

    assertThat(tableFiles()).hasSizeLessThan(60).contains(damaged.toFile());
  }

  /// Prints the figures of docs/performance.md.
  @Tag("long")
  @EnabledOnOs(OS.LINUX)
  @ParameterizedTest
  @EnumSource
  void dayOfSyncsLeavesAtMost100Files(Keys keys) throws Exception {
    long descriptors = descriptors();
    long written = writtenBytes();

    writeAndSync(keys, SYNCS_PER_DAY);

    System.out.printf(
        "%s: %d files, %d more descriptors, %.1f MB written%n",
        keys, tableFiles().size(), descriptors() - descriptors, (writtenBytes() - written) / 1e6);
    assertThat(tableFiles().size()).isLessThanOrEqualTo(100);
  }

  private static long descriptors() {
    return new File("/proc/self/fd").list().length;
  }

  private static long writtenBytes() throws IOException {
    return Files.readAllLines(Path.of("/proc/self/io")).stream()
        .filter(line -> line.startsWith("wchar: "))
        .mapToLong(line -> Long.parseLong(line.substring("wchar: ".length())))
        .sum();
  }
}
