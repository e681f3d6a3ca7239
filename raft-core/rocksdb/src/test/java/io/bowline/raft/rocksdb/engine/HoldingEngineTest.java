package io.bowline.raft.rocksdb.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.rocksdb.engine.Engine.View;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HoldingEngineTest {
  private static final int MIB = 1 << 20;

  private final HoldingEngine engine = new HoldingEngine(new MemoryEngine());

  @Test
  void releasedRowsAreChargedOnceUntilTheirLastViewCloses() {
    engine.holdWritesAfter(0);
    holdOneMib(1);
    View first = engine.openView();
    View second = engine.openView();
    holdOneMib(2); // the views skip this row, but keep it on the heap
    assertThat(engine.holdWritesAfter(0) / MIB).isEqualTo(2);
    assertThat(engine.holdWritesAfter(2)).as("without held batches").isZero();

    holdOneMib(3);

    assertThat(engine.holdWritesAfter(2) / MIB).isEqualTo(3);
    first.close();
    assertThat(engine.holdWritesAfter(2) / MIB).isEqualTo(3);
    second.close();
    assertThat(engine.holdWritesAfter(2) / MIB).isEqualTo(1);
  }

  private void holdOneMib(int index) {
    NavigableMap<byte[], Optional<byte[]>> changes = KeySpan.newMap();
    changes.put(new byte[] {(byte) index}, Optional.of(new byte[MIB]));
    engine.write(changes, List.of(), () -> index);
  }
}
