package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Runs queries in a small JVM, which exits if any thread really runs out of memory.
@Tag("slow")
@Timeout(120)
class QueryHeapGuardTest {
  @ParameterizedTest
  // The parallel collector can keep an eighth of the heap as survivor space.
  @CsvSource({"-XX:+UseSerialGC, 7", "-XX:+UseG1GC, 7", "-XX:+UseParallelGC, 5"})
  void queryFailsBeforeTheHeapIsFullButMayUseMostOfIt(String collector, String eighths)
      throws Exception {
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                collector,
                "-Xms128m",
                "-Xmx128m",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Child.class.getName(),
                eighths)
            .redirectErrorStream(true)
            .start();

    assertThat(new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .contains("unpaged: the heap is almost full", "large: true");
    assertThat(child.waitFor()).isZero();
  }

  static final class Child implements RocksApplication<Scripts.Script, Boolean> {
    private static final int ROW_BYTES = 1_000;
    private static final Table<Long, byte[]> ROWS =
        Table.of("rows", KeyCodec.int64(), Codec.bytes());
    private long rowsToList = Long.MAX_VALUE;

    @Override
    public Boolean apply(Scripts.Script unused, RocksTransaction tx) {
      LongStream.range(0, 100).forEach(key -> tx.put(ROWS, key, new byte[ROW_BYTES]));
      return true;
    }

    @Override
    public Boolean query(Scripts.Script unused, RocksView view) {
      return Stream.generate(() -> ROWS)
              .flatMap(view::scan)
              .map(row -> row.getValue().clone())
              .limit(rowsToList)
              .toList()
              .size()
          == rowsToList;
    }

    public static void main(String[] args) throws Exception {
      Child application = new Child();
      var state = RocksStateMachine.inMemory(application);
      Scripts.apply(state, _ -> {});
      System.gc();
      Runtime jvm = Runtime.getRuntime();
      long usable =
          jvm.maxMemory() / 8 * Integer.parseInt(args[0]) - (jvm.totalMemory() - jvm.freeMemory());
      try {
        state.query(_ -> {});
      } catch (OutOfMemoryError e) {
        System.out.println("unpaged: " + e.getMessage());
      }
      application.rowsToList = usable / (ROW_BYTES + 32);
      System.out.println("large: " + state.query(_ -> {}));
    }
  }
}
