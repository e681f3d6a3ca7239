package io.bowline.raft.rocksdb;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.junit.conformance.DurableStateConformance;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class RocksConformanceTest
    extends DurableStateConformance<Long, Long, RocksStateMachine<Long, Long>> {
  private static final Table<Long, Long> WINDOW =
      Table.of("window", KeyCodec.int64(), Codec.int64());
  private static final Table<String, Long> TOTALS =
      Table.of("totals", KeyCodec.utf8(), Codec.int64());

  /// Keeps the last five numbers, and adds up their sums.
  private static long apply(long number, RocksTransaction tx) {
    tx.put(WINDOW, -number, number);
    tx.delete(WINDOW, 5 - number);
    long sum = tx.scan(WINDOW).mapToLong(Map.Entry::getValue).sum();
    long total = tx.get(TOTALS, "all").orElse(0L) + sum;
    tx.put(TOTALS, "all", total);
    return total;
  }

  @Override
  protected RocksStateMachine<Long, Long> open(Path directory) throws IOException {
    return RocksStateMachine.open(directory, RocksConformanceTest::apply, 4 << 20);
  }

  @Override
  protected List<Long> commands() {
    return IntStream.range(0, 30).asLongStream().boxed().toList();
  }

  @Override
  protected long fingerprint(RocksStateMachine<Long, Long> state) {
    return state.stateHash();
  }
}
