package io.bowline.raft.rocksdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Codec;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests which damage a pass of the scrubber finds, and how a damaged database keeps running.
@Timeout(120)
class ScrubTest {
  private static final Table<Long, byte[]> VALUES =
      Table.of("values", KeyCodec.int64(), Codec.bytes());
  private static final int KEYS = 40;
  private static final int VALUE_BYTES = 2_000;

  /// With these limits, a few flushes start a merge, and a few more would stop all writes.
  private static final RocksConfig CONFIG =
      RocksConfig.defaults()
          .withMemoryBytes(4 << 20)
          .withOption("level0_file_num_compaction_trigger", "2")
          .withOption("level0_slowdown_writes_trigger", "3")
          .withOption("level0_stop_writes_trigger", "4");

  private final Random random = new Random(1);
  @TempDir private Path directory;
  private RocksStateMachine<Scripts.Script, Boolean> state;

  /// The file that holds all keys at first.
  private File table;

  private void open(Disk disk) throws IOException {
    state = RocksStateMachine.create(CONFIG.openEngine(directory, disk), Scripts.APPLICATION);
  }

  /// A restore leaves one table file, which no merge rewrites until keys are overwritten.
  private void create(Disk disk) throws Exception {
    open(disk);
    var source = RocksStateMachine.inMemory(Scripts.APPLICATION);
    Scripts.apply(source, this::putAll);
    state.restore(new ByteArrayInputStream(Scripts.snapshot(source)));
    table = files(".*\\.sst").getFirst();
  }

  @AfterEach
  void close() {
    state.close();
  }

  private void putAll(RocksTransaction tx) {
    for (long key = 0; key < KEYS; key++) {
      byte[] value = new byte[VALUE_BYTES];
      random.nextBytes(value);
      tx.put(VALUES, key, value);
    }
  }

  private void overwriteAndFlush() throws Exception {
    Scripts.apply(state, this::putAll);
    state.beginSync().call();
  }

  /// Returns whether merges delete the first table file while the keys are overwritten.
  private boolean overwriteUntilMerged() throws Exception {
    for (int i = 0; i < 100 && table.exists(); i++) {
      overwriteAndFlush();
    }
    return !table.exists();
  }

  private List<File> files(String pattern) {
    return Stream.of(directory.toFile().listFiles((_, name) -> name.matches(pattern)))
        .sorted(Comparator.naturalOrder())
        .toList();
  }

  private static void flipBit(File file, long offset) throws IOException {
    try (RandomAccessFile open = new RandomAccessFile(file, "rw")) {
      open.seek(offset);
      int value = open.read();
      open.seek(offset);
      open.write(value ^ 1);
    }
  }

  private void scrub() throws Exception {
    scrub(() -> true);
  }

  /// Runs a pass, and the action at the first point where the scrubber could pause.
  private void scrub(Callable<?> action) throws Exception {
    try (StateSnapshot view = state.scrubbingView()) {
      view.writeTo(
          new OutputStream() {
            private boolean hasRun;

            @Override
            public void write(int value) {
              throw new AssertionError("a pass writes arrays");
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
              if (!hasRun) {
                hasRun = true;
                try {
                  action.call();
                } catch (Exception e) {
                  throw new AssertionError(e);
                }
              }
            }
          });
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private void assertFindsFlip(File file, long offset) throws Exception {
    flipBit(file, offset);
    assertThatThrownBy(this::scrub, "byte %d of %d in %s", offset, file.length(), file)
        .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.isCorrupt()).isTrue());
    flipBit(file, offset);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void findsAFlipInEachPartOfATableFile(boolean directReads) throws Exception {
    create(directReads ? new FileDisk() : FileDisk.throughPageCache());
    state.inspect(view -> view.get(VALUES, 0L)); // caches the first block
    scrub();

    assertFindsFlip(table, 10);
    // RocksDB leaves this property of a restored file out of its checksum.
    String property = "global_seqno";
    int unchecked =
        Files.readString(table.toPath(), ISO_8859_1).indexOf(property) + property.length();
    // The last data block, then the filters, the indexes, the properties and the footer.
    for (long at = KEYS * VALUE_BYTES; at < table.length(); at += 23) {
      if (at < unchecked || at >= unchecked + Long.BYTES) {
        assertFindsFlip(table, at);
      }
    }
    scrub();
  }

  @Test
  void compactionsStayPausedAcrossAReopening() throws Exception {
    create(new FileDisk());
    assertFindsFlip(table, 10);

    state.reopenDatabase();

    assertThat(overwriteUntilMerged()).isFalse();
    scrub();
    assertThat(overwriteUntilMerged()).isTrue();
  }

  @Test
  void databaseWhoseCompactionMetCorruptionDoesNotReopen() throws Exception {
    create(new FileDisk());
    flipBit(table, table.length() / 2);
    assertThatThrownBy(this::overwriteUntilMerged).hasMessageContaining("checksum");

    assertThatThrownBy(state::reopenDatabase).hasMessageContaining("checksum");

    state.replaceDamagedDatabase();
    overwriteAndFlush();
  }

  @Test
  void findsAFlipInBowlinesRecords() throws Exception {
    create(new FileDisk());
    overwriteAndFlush();

    int found = 0;
    for (File file : files(".*\\.sst")) {
      // The properties at the end of a file name its column family.
      if (Files.readString(file.toPath(), ISO_8859_1).contains("bowline.records")) {
        assertFindsFlip(file, 1);
        found++;
      }
    }
    assertThat(found).isOne();
  }

  @ParameterizedTest
  @ValueSource(strings = {"CURRENT", "MANIFEST-.*"})
  void findsAFlipInTheFilesThatOnlyAStartReads(String pattern) throws Exception {
    create(new FileDisk());
    File file = files(pattern).getFirst();

    for (long at = 0; at < file.length(); at += 1 + at / 32) {
      assertFindsFlip(file, at);
    }
    scrub();
  }

  @Test
  void verifiesAManifestOfManyBlocksButNotItsGrowingTail() throws Exception {
    create(new FileDisk());
    // The manifest holds the first and last key of each table file.
    Table<String, byte[]> names = Table.of("names", KeyCodec.utf8(), Codec.bytes());
    var source = RocksStateMachine.inMemory(Scripts.APPLICATION);
    Scripts.apply(source, tx -> tx.put(names, "x".repeat(200_000), new byte[0]));
    state.restore(new ByteArrayInputStream(Scripts.snapshot(source)));
    File manifest = files("MANIFEST-.*").getFirst();
    assertThat(manifest.length()).isGreaterThan(400_000);

    assertFindsFlip(manifest, manifest.length() - 1);
    try (RandomAccessFile open = new RandomAccessFile(manifest, "rw")) {
      long length = open.length();
      open.seek(length);
      open.writeBytes("half a record");
      scrub();
      open.setLength(length - 1);
    }
    assertThatThrownBy(this::scrub).hasMessageContaining(manifest.getName());
  }

  @Test
  void otherFilesAreEmptyOrDoNotMatterToAStart() throws Exception {
    create(new FileDisk());
    overwriteAndFlush();
    long hash = state.stateHash();

    for (File file : files("(?!CURRENT|MANIFEST|.*\\.sst).*")) {
      if (file.length() > 0) {
        assertThat(file.getName()).matches("IDENTITY|LOG|OPTIONS-.*");
        flipBit(file, file.length() / 2);
      }
    }
    scrub();
    state.close();
    open(new FileDisk());

    assertThat(state.stateHash()).isEqualTo(hash);
  }

  @Test
  void readErrorCountsOnlyIfItRecurs() throws Exception {
    int[] failures = {1};
    create(
        new ForwardingDisk(new FileDisk()) {
          @Override
          public DiskFile open(Path path) throws IOException {
            return new ForwardingDiskFile(super.open(path)) {
              @Override
              public int read(ByteBuffer target, long position) throws IOException {
                if (failures[0]-- > 0) {
                  throw new IOException("Input/output error");
                }
                return super.read(target, position);
              }
            };
          }
        });
    scrub();

    failures[0] = 2;
    assertThatThrownBy(this::scrub)
        .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.isUnreadable()).isTrue());
  }

  private static long bytesReadFromDevices() throws IOException {
    return Files.readAllLines(Path.of("/proc/thread-self/io")).stream()
        .filter(line -> line.startsWith("read_bytes: "))
        .mapToLong(line -> Long.parseLong(line.substring("read_bytes: ".length())))
        .sum();
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void everyPassReadsFromTheDevice() throws Exception {
    create(new FileDisk());
    scrub();
    long start = bytesReadFromDevices();
    try (DiskFile file = new FileDisk().open(table.toPath())) {
      file.read(ByteBuffer.allocate(1 << 20), 0);
    }
    long before = bytesReadFromDevices();
    assumeTrue(before - start >= table.length(), "the temporary directory has no direct I/O");

    scrub();

    assertThat(bytesReadFromDevices() - before).isGreaterThanOrEqualTo(table.length());
  }

  @Test
  void pausedPassPinsNoOldDataAndSkipsDeletedFiles() throws Exception {
    create(new FileDisk());
    byte[] value = state.inspect(view -> view.get(VALUES, 0L).orElseThrow());
    overwriteAndFlush();
    List<File> listed = files(".*\\.sst");
    byte[] current = state.inspect(view -> view.get(VALUES, 0L).orElseThrow());

    scrub(() -> {
      for (int i = 0; i < 100 && (isStored(value) || isStored(current)); i++) {
        overwriteAndFlush();
      }
      assertThat(isStored(value) || isStored(current)).isFalse();
      return assertThat(listed).filteredOn(file -> !file.exists()).hasSizeGreaterThan(1);
    });
  }

  /// Whether a table file contains the value, which is random and therefore not compressed.
  private boolean isStored(byte[] value) throws IOException {
    String start = new String(value, 100, 100, ISO_8859_1);
    for (File file : files(".*\\.sst")) {
      try {
        if (Files.readString(file.toPath(), ISO_8859_1).contains(start)) {
          return true;
        }
      } catch (NoSuchFileException _) {
        // A compaction has merged the file into another.
        return isStored(value);
      }
    }
    return false;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void knownDamageDoesNotStopWritesAtTheNextMerge(boolean foundByScrub) throws Exception {
    create(new FileDisk());
    flipBit(table, table.length() / 2);
    assertThatThrownBy(foundByScrub ? this::scrub : state::stateHash)
        .hasMessageContaining("checksum mismatch");

    for (int i = 0; i < 12; i++) {
      overwriteAndFlush();
    }

    assertThat(state.inspect(view -> view.get(VALUES, 0L)).isPresent()).isTrue();
  }

  @Test
  void pausedMergesResumeBeforeOverwritesFillTheVolume() throws Exception {
    long volumeBytes = 16 << 20;
    create(
        new ForwardingDisk(new FileDisk()) {
          @Override
          public long usableBytes(Path path) {
            return volumeBytes - files(".*").stream().mapToLong(File::length).sum();
          }
        });
    flipBit(table, table.length() / 2);
    assertThatThrownBy(this::scrub).hasMessageContaining("checksum mismatch");

    // These keys follow the damaged file, so no merge has to read it.
    byte[] value = new byte[256 << 10];
    for (long written = 0; written < volumeBytes; written += value.length) {
      random.nextBytes(value);
      Scripts.apply(state, tx -> tx.put(VALUES, (long) KEYS, value));
      state.beginSync().call();
      assertThat(state.isOutOfDiskSpace()).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void mergesResumeAfterAHealingOrACleanPass(boolean heals) throws Exception {
    create(new FileDisk());
    byte[] snapshot = Scripts.snapshot(state);
    assertFindsFlip(table, 10);

    if (heals) {
      state.replaceDamagedDatabase();
      state.restore(new ByteArrayInputStream(snapshot));
      table = files(".*\\.sst").getFirst();
    } else {
      scrub();
    }

    assertThat(overwriteUntilMerged()).isTrue();
  }
}
