package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.engine.DatabaseOwnership;
import io.bowline.raft.rocksdb.engine.Engine;
import io.bowline.raft.rocksdb.engine.HoldingEngine;
import io.bowline.raft.rocksdb.engine.KeySpan;
import io.bowline.raft.rocksdb.engine.RocksEngine;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

class RocksStateMachineTest {
  private static final Table<Long, String> NAMES =
      Table.of("names", KeyCodec.int64(), Codec.utf8());

  @TempDir private Path directory;

  private static List<String> names(RocksStateMachine<?, ?> state) {
    return state.inspect(view -> view.scan(NAMES).map(Map.Entry::getValue).toList());
  }

  private static Scripts.Script fill(int count) {
    return tx -> IntStream.range(0, count).forEach(i -> tx.put(NAMES, (long) i, "name" + i));
  }

  @Test
  void tellsTheNodeItsDirectory() throws Exception {
    try (var state = Scripts.open(directory)) {
      assertThat(state.location()).contains(directory);
    }
  }

  @Test
  void failedCommandRollsBackItsBatchAndCloseKeepsTheEarlierOnes() throws Exception {
    try (var state = Scripts.open(directory)) {
      Scripts.apply(state, tx -> tx.put(NAMES, 1L, "kept"));

      assertThatThrownBy(() ->
              Scripts.apply(state, tx -> tx.put(NAMES, 2L, "lost"), tx -> tx.put(NAMES, 3L, null)))
          .isInstanceOf(NullPointerException.class);
      assertThat(names(state)).containsExactly("kept");
    }

    try (var state = Scripts.open(directory)) {
      assertThat(names(state)).containsExactly("kept");
      assertThat(state.stored().getFirst().value()).containsExactly(1);
    }
  }

  @Test
  void cachedReadsFollowWritesRollbacksAndRestores() throws Exception {
    byte[] snapshot = snapshotOf(fill(1));
    try (var state = Scripts.open(directory)) {
      List<String> seen = new ArrayList<>();
      Scripts.Script read = tx -> seen.add(tx.get(NAMES, 0L).orElse("absent"));
      String tooLargeToCache = "x".repeat(500);

      for (String value : List.of("first", tooLargeToCache, "last")) {
        Scripts.apply(state, read, tx -> tx.put(NAMES, 0L, value));
      }
      assertThatThrownBy(() ->
              Scripts.apply(
                  state, read, tx -> tx.put(NAMES, 0L, "lost"), tx -> tx.put(NAMES, 1L, null)))
          .isInstanceOf(NullPointerException.class);
      Scripts.apply(state, read, tx -> tx.delete(NAMES, 0L));
      Scripts.apply(state, read);
      state.restore(new ByteArrayInputStream(snapshot));
      Scripts.apply(state, read);
      state.restore(new ByteArrayInputStream(snapshotOf(fill(0))));
      Scripts.apply(state, read);

      assertThat(seen)
          .containsExactly(
              "absent", "first", tooLargeToCache, "last", "last", "absent", "name0", "absent");
    }
  }

  @Test
  void storageErrorFailsTheBatchEvenIfTheApplicationCatchesIt() throws Exception {
    try (var state = Scripts.open(directory)) {
      state.restore(new ByteArrayInputStream(snapshotOf(fill(5000))));
    }
    try (Stream<Path> files = Files.list(directory)) {
      Path table = files.filter(file -> file.toString().endsWith(".sst")).findAny().orElseThrow();
      byte[] bytes = Files.readAllBytes(table);
      bytes[10] ^= 1;
      Files.write(table, bytes);
    }

    try (var state = Scripts.open(directory)) {
      Scripts.Script careless = tx -> assertThatThrownBy(() -> tx.get(NAMES, 0L)).isNotNull();

      assertThatThrownBy(() -> Scripts.apply(state, careless))
          .isInstanceOf(UncheckedIOException.class)
          .hasMessageContaining("checksum")
          .cause()
          .isInstanceOfSatisfying(
              StorageException.class,
              error -> assertThat(error.isCorrupt() && !error.retryable()).isTrue());
      assertThatThrownBy(() -> Scripts.snapshot(state)).hasMessageContaining("checksum");
    }
  }

  @Test
  void recreatedDatabaseIsEmptyAndAcceptsARestore() throws Exception {
    try (var state = Scripts.open(directory)) {
      Scripts.apply(state, fill(3));
      state.beginSync().call();
      Scripts.apply(state, fill(5));

      state.replaceDamagedDatabase();

      assertThat(names(state)).isEmpty();
      assertThat(state.stored()).isEmpty();
      state.restore(new ByteArrayInputStream(snapshotOf(fill(1))));
    }
    try (var state = Scripts.open(directory)) {
      assertThat(names(state)).containsExactly("name0");
    }
  }

  @Test
  void databaseOpensAfterACrashInEachStepOfRecreating() throws Exception {
    for (String deleted : List.of(".*\\.log", ".*\\.log|CURRENT", ".*\\.log|CURRENT|.*\\.sst")) {
      try (var state = Scripts.open(directory)) {
        Scripts.apply(state, fill(3));
      }
      Files.createFile(directory.resolve("bowline.creating"));
      try (Stream<Path> files = Files.list(directory)) {
        for (Path file : files.toList()) {
          if (file.getFileName().toString().matches(deleted)) {
            Files.delete(file);
          }
        }
      }

      try (var state = Scripts.open(directory)) {
        assertThat(names(state)).hasSize(deleted.contains("CURRENT") ? 0 : 3);
      }
    }
  }

  private static byte[] snapshotOf(Scripts.Script script) throws Exception {
    var source = RocksStateMachine.inMemory(Scripts.APPLICATION);
    Scripts.apply(source, script);
    return Scripts.snapshot(source);
  }

  @Test
  void escapedTransactionAndScanAreRefused() throws Exception {
    AtomicReference<RocksTransaction> escaped = new AtomicReference<>();
    var state = RocksStateMachine.inMemory(Scripts.APPLICATION);
    Scripts.apply(state, fill(3), escaped::set);
    var scan = state.inspect(view -> view.scan(NAMES));

    assertThatThrownBy(() -> escaped.get().put(NAMES, 1L, "x")).hasMessageContaining("returned");
    assertThatThrownBy(scan::toList).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void closeAndRestoreUnderReadersFailThemWithoutCrashing() throws Exception {
    var state = Scripts.open(directory);
    byte[] content = snapshotOf(fill(2000));
    for (boolean closing : List.of(false, true)) {
      state.restore(new ByteArrayInputStream(content));
      StateSnapshot unread = state.snapshot();
      CountDownLatch reading = new CountDownLatch(1);
      CompletableFuture<Long> reader =
          CompletableFuture.supplyAsync(() ->
              state.inspect(view -> {
                while (view.scan(NAMES).count() == 2000) {
                  reading.countDown();
                }
                return -1L;
              }));
      reading.await();

      if (closing) {
        state.close();
      } else {
        state.restore(new ByteArrayInputStream(content));
      }

      assertThatThrownBy(reader::join).hasCauseInstanceOf(IllegalStateException.class);
      assertThatThrownBy(() -> unread.writeTo(OutputStream.nullOutputStream()))
          .hasMessageContaining("closed");
      unread.close();
    }
    state.close();
    assertThatThrownBy(() -> Scripts.apply(state, fill(1))).hasMessageContaining("closed");
    assertThatThrownBy(() -> state.beginSync().call()).hasMessageContaining("closed");
  }

  @Test
  void scanQueryReadsAFixedViewAndStopsWhenCancelled() throws Exception {
    QueryType<String, Long> count = QueryType.of("count", Codec.utf8(), Codec.int64());
    var query = RocksQuery.scan(count, (view, _) -> view.scan(NAMES).count());
    try (Engine engine = new RocksEngine(directory, 4 << 20)) {
      NavigableMap<byte[], Optional<byte[]>> changes = KeySpan.newMap();
      changes.put(NAMES.encodeKey(1L), Optional.of(new byte[0]));
      engine.write(changes, List.of());
      @SuppressWarnings("unchecked")
      var handler =
          (QueryType.OnView<Engine.View, String, Long>)
              query
                  .handler(
                      new HoldingEngine(engine),
                      () -> QueryClock.NONE,
                      new TableChecker(engine, DeclaredTables.NONE, false))
                  .answerer();

      try (Engine.View view = handler.opener().call()) {
        changes.put(NAMES.encodeKey(2L), Optional.of(new byte[0]));
        engine.write(changes, List.of());
        Iterator<Boolean> cancelled = List.of(false, false, true).iterator();

        assertThat(handler.answerer().answer(view, "", () -> false)).isOne();
        assertThatThrownBy(() -> handler.answerer().answer(view, "", cancelled::next))
            .isInstanceOf(CancellationException.class);
      }
    }
  }

  @Test
  void secondOpenOfADirectoryIsRefused() throws Exception {
    try (var state = Scripts.open(directory)) {
      assertThatThrownBy(() -> Scripts.open(directory))
          .isInstanceOf(IOException.class)
          .hasMessageContaining(directory.toString())
          .hasMessageContaining("lock");
      assertThatThrownBy(() -> Scripts.open(directory.resolve("."))).hasMessageContaining("lock");
      assertThat(state.stored()).isEmpty();
    }
  }

  @Test
  void tableFilesKeepTheFormatOfEarlierReleases() throws Exception {
    try (var state = Scripts.open(directory)) {
      state.restore(new ByteArrayInputStream(snapshotOf(fill(1))));
      Scripts.apply(state, fill(2));
    }

    // A table file ends with its format version and a magic number of eight bytes.
    assertThat(files().entrySet())
        .filteredOn(file -> file.getKey().toString().endsWith(".sst"))
        .map(file -> file.getValue().order(ByteOrder.LITTLE_ENDIAN))
        .map(bytes -> bytes.getInt(bytes.limit() - 12))
        .containsOnly(7);
  }

  /// Creates a database that has only the default column family.
  private void createPlainDatabase() throws RocksDBException {
    RocksDB.loadLibrary();
    try (Options options = new Options().setCreateIfMissing(true)) {
      RocksDB.open(options, directory.toString()).close();
    }
  }

  private Map<Path, ByteBuffer> files() throws IOException {
    Map<Path, ByteBuffer> contents = new TreeMap<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        contents.put(file, ByteBuffer.wrap(Files.readAllBytes(file)));
      }
    }
    return contents;
  }

  private void assertRefusedUnchanged() throws IOException {
    Map<Path, ByteBuffer> before = files();
    assertThatThrownBy(() -> Scripts.open(directory))
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll(directory.toString(), "another program");
    assertThat(files()).isEqualTo(before);
  }

  @Test
  void databaseOfAnotherProgramIsRefusedUnchanged() throws Exception {
    createPlainDatabase();
    assertRefusedUnchanged();

    try (RocksDB other = RocksDB.open(directory.toString())) {
      other.put(new byte[] {1}, new byte[] {2});
      other.createColumnFamily(new ColumnFamilyDescriptor(new byte[] {'x'})).close();
    }
    assertRefusedUnchanged();
  }

  @Test
  void corruptManifestIsToldFromAnotherProgramsAndRefusedUnchanged() throws Exception {
    try (var state = Scripts.open(directory)) {
      Scripts.apply(state, fill(1));
    }
    // RocksDB takes a record that seems to end beyond the file for an interrupted write.
    flipLengthOfFirstManifestRecord();
    Map<Path, ByteBuffer> before = files();

    assertThatThrownBy(() -> Scripts.open(directory))
        .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.isCorrupt()).isTrue());
    assertThat(files()).isEqualTo(before);
  }

  @Test
  void corruptDatabaseOfAnotherProgramIsRefusedUnchanged() throws Exception {
    createPlainDatabase();
    flipLengthOfFirstManifestRecord();

    assertRefusedUnchanged();
  }

  private void flipLengthOfFirstManifestRecord() throws IOException {
    Path manifest = directory.resolve(Files.readString(directory.resolve("CURRENT")).strip());
    byte[] bytes = Files.readAllBytes(manifest);
    bytes[5] ^= 0x40;
    Files.write(manifest, bytes);
  }

  @Test
  void databaseThatLostItsCurrentFileIsRefusedUnchanged() throws Exception {
    try (var state = Scripts.open(directory)) {
      Scripts.apply(state, fill(1));
    }
    Files.delete(directory.resolve("CURRENT"));

    assertRefusedUnchanged();
  }

  @Test
  void firstOpenThatCrashedBeforeCreatingTheColumnFamiliesIsFinished() throws Exception {
    DatabaseOwnership.claim(directory);
    createPlainDatabase();

    try (var state = Scripts.open(directory)) {
      Scripts.apply(state, fill(1));
    }

    try (var state = Scripts.open(directory)) {
      assertThat(names(state)).containsExactly("name0");
    }
  }

  @Test
  void estimateIsCloseToTheSnapshotSizeEvenIfTheValuesCompressWell() throws Exception {
    try (var state = Scripts.open(directory)) {
      Scripts.apply(
          state,
          tx -> IntStream.range(0, 500).forEach(i -> tx.put(NAMES, (long) i, "x".repeat(4000))));
      long actual = Scripts.snapshot(state).length;

      assertThat(state.estimatedSnapshotBytes()).isBetween(actual * 9 / 10, actual * 11 / 10);
    }
  }

  @Test
  void simulatedCrashLosesOnlyTheNewestUnsyncedTransactions() throws Exception {
    var state = RocksStateMachine.inMemory(Scripts.APPLICATION);
    List<Integer> losses = new ArrayList<>();
    int synced = 0;
    for (int count = 1; count <= 40; count++) {
      Callable<Void> sync = state.beginSync();
      Scripts.apply(state, fill(count));
      if (count % 10 == 0) {
        sync.call();
        synced = count - 1;
      }

      List<String> survivors = names(state.afterCrash());

      assertThat(survivors.size()).isBetween(synced, count);
      assertThat(survivors).isEqualTo(names(state).subList(0, survivors.size()));
      losses.add(count - survivors.size());
    }
    assertThat(losses).contains(0, 1, 2);
  }

  @Test
  void wholeScanFindsCorruptionInABlockThatAnEarlierOneHasRead() throws Exception {
    try (var source = RocksStateMachine.inMemory(Scripts.APPLICATION);
        var state = Scripts.open(directory)) {
      // A restore leaves one table file, which no merge rewrites.
      Random random = new Random(1);
      for (long key = 0; key < 30; key++) {
        long id = key;
        Scripts.apply(source, tx -> tx.put(NAMES, id, new BigInteger(16_000, random).toString(16)));
      }
      state.restore(new ByteArrayInputStream(Scripts.snapshot(source)));
      var _ = Scripts.snapshot(state);

      File tables =
          Stream.of(directory.toFile().listFiles((_, name) -> name.endsWith(".sst")))
              .max(Comparator.comparingLong(File::length))
              .orElseThrow();
      try (RandomAccessFile file = new RandomAccessFile(tables, "rw")) {
        file.seek(file.length() / 2);
        int value = file.read();
        file.seek(file.length() / 2);
        file.write(value ^ 1);
      }

      assertThatThrownBy(() -> Scripts.snapshot(state)).hasMessageContaining("checksum mismatch");
    }
  }
}
