package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.model.Codec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Env;
import org.rocksdb.Priority;

class RocksConfigTest {
  private static final Table<Long, String> NAMES =
      Table.of("names", KeyCodec.int64(), Codec.utf8());
  private static final RocksConfig SMALL = RocksConfig.defaults().withMemoryBytes(4 << 20);

  @TempDir private Path root;
  private final List<RocksStateMachine<Scripts.Script, Boolean>> opened = new ArrayList<>();

  private RocksStateMachine<Scripts.Script, Boolean> open(RocksConfig config) throws IOException {
    var state =
        RocksStateMachine.open(root.resolve("db" + opened.size()), Scripts.APPLICATION, config);
    opened.add(state);
    return state;
  }

  private static void writeFile(RocksStateMachine<Scripts.Script, Boolean> state, long key)
      throws Exception {
    Scripts.apply(state, tx -> tx.put(NAMES, key, "x".repeat(100_000)));
    state.beginSync().call();
  }

  @AfterEach
  void close() {
    opened.forEach(RocksStateMachine::close);
  }

  @Test
  void databasesShareOneCacheUpToTheirNumber() throws Exception {
    RocksConfig shared = RocksConfig.defaults().withSharedMemory(8 << 20, 2);
    var busy = open(shared);
    var idle = open(shared.withOption("compression", "kZSTD"));
    writeFile(busy, 1);
    assertThat(busy.<Boolean>inspect(view -> view.get(NAMES, 1L).isPresent())).isTrue();

    assertThat(idle.databaseMetrics().get("cache.bytes")).isGreaterThan(100_000);
    assertThatThrownBy(() -> open(shared)).hasMessageContaining("maxDatabases");
    busy.close();
    assertThat(open(shared).stored()).isEmpty();
  }

  @Test
  void optionTakesEffectAndSizeIsReported() throws Exception {
    var compressed = open(SMALL);
    var plain = open(SMALL.withOption("compression", "kNoCompression"));
    writeFile(compressed, 1);
    writeFile(plain, 1);

    assertThat(compressed.databaseMetrics().get("bytes")).isBetween(1L, 20_000L);
    assertThat(plain.databaseMetrics().get("bytes")).isGreaterThan(100_000);
    assertThat(plain.databaseMetrics())
        .containsEntry("stalled", 0L)
        .containsEntry("pending.merge.bytes", 0L);
  }

  @Test
  void unsafeOptionsAndBadValuesAreRefusedWithoutTakingMemory() throws Exception {
    RocksConfig shared = RocksConfig.defaults().withSharedMemory(4 << 20, 1);

    assertThatThrownBy(() -> shared.withOption("atomic_flush", "false"))
        .hasMessageContainingAll("atomic_flush", "unsafe");
    assertThatThrownBy(() -> shared.withOption("bytes_per_sync", "1;paranoid_checks=false"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> open(shared.withOption("compression", "best")))
        .hasMessageContaining("compression=best");
    assertThatThrownBy(() -> shared.withSharedMemory(4 << 20, 2)).hasMessageContaining("8388608");
    assertThat(open(shared.withOption("rate_limiter_bytes_per_sec", "50M")).stored()).isEmpty();
  }

  @Test
  void threadPoolsGrowWithTheDatabases() throws Exception {
    for (int i = 0; i < 4; i++) {
      open(SMALL);
    }

    assertThat(Env.getDefault().getBackgroundThreads(Priority.HIGH)).isGreaterThanOrEqualTo(4);
    assertThat(Env.getDefault().getBackgroundThreads(Priority.LOW)).isGreaterThanOrEqualTo(2);
  }

  @Test
  @Tag("slow")
  void openFilesDoNotGrowWithTheData() throws Exception {
    Path descriptors = Path.of("/proc/self/fd");
    assumeTrue(Files.isDirectory(descriptors), "needs Linux");
    var state = open(SMALL);
    for (long key = 0; key < 60; key++) {
      writeFile(state, key);
    }
    assertThat(state.<Long>inspect(view -> view.scan(NAMES).count())).isEqualTo(60);

    String prefix = root.toRealPath().toString();
    try (Stream<Path> links = Files.list(descriptors)) {
      assertThat(links.filter(link -> target(link).startsWith(prefix))).hasSizeBetween(1, 30);
    }
  }

  private static String target(Path link) {
    try {
      return Files.readSymbolicLink(link).toString();
    } catch (IOException _) {
      return ""; // closed meanwhile
    }
  }
}
