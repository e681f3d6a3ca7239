package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.rocksdb.Scripts.Script;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Compares the hash that a batch keeps up to date with one that reads all rows.
class StateHashTest {
  private static final Table<Long, Long> ROWS = Table.of("rows", KeyCodec.int64(), Codec.int64());

  private final RocksStateMachine<Script, Boolean> state =
      RocksStateMachine.inMemory(Scripts.APPLICATION);

  @Test
  void hashAfterEachCommandOfABatchEqualsThatOfAllRows() throws Exception {
    var reference = RocksStateMachine.inMemory(Scripts.APPLICATION);
    Random random = new Random(1);
    for (int round = 0; round < 200; round++) {
      List<Script> batch = new ArrayList<>();
      for (int i = random.nextInt(5); i >= 0; i--) {
        Script writes = randomWrites(random.nextLong());
        Scripts.apply(reference, writes);
        long expected = reference.stateHash();
        boolean isHashed = random.nextInt(4) > 0;
        batch.add(tx -> {
          writes.run(tx);
          if (isHashed) {
            assertThat(state.stateHash()).isEqualTo(expected);
          }
        });
      }
      Scripts.apply(state, batch.toArray(Script[]::new));
    }
  }

  private static Script randomWrites(long seed) {
    return tx -> {
      Random random = new Random(seed);
      for (int i = random.nextInt(6); i > 0; i--) {
        switch (random.nextInt(8)) {
          case 0 -> tx.rollback();
          case 1, 2 -> tx.delete(ROWS, random.nextLong(8));
          default -> tx.put(ROWS, random.nextLong(8), random.nextLong(3));
        }
      }
    };
  }

  @Test
  void hashFollowsHeldWritesAFailedBatchAndReplacedTables() throws Exception {
    byte[] empty = Scripts.snapshot(state);
    state.holdWritesAfter(0);
    writeAndCompareHashes(1);
    writeAndCompareHashes(2);

    state.discardHeldWrites();
    writeAndCompareHashes(3);

    Script failing =
        _ -> {
          throw new IllegalStateException("planted");
        };
    assertThatThrownBy(() -> Scripts.apply(state, tx -> tx.put(ROWS, 7L, 7L), failing))
        .hasMessage("planted");
    writeAndCompareHashes(4);

    state.restore(new ByteArrayInputStream(empty));
    writeAndCompareHashes(5);

    state.replaceDamagedDatabase();
    writeAndCompareHashes(6);
  }

  private void writeAndCompareHashes(long index) throws Exception {
    long[] hashInBatch = new long[1];
    Scripts.applyAt(
        state,
        index,
        tx -> {
          tx.put(ROWS, 0L, index);
          hashInBatch[0] = state.stateHash();
        });

    assertThat(hashInBatch[0]).isEqualTo(state.stateHash());
  }

  @Test
  void rowsThatSwapTheirValuesChangeTheHash() throws Exception {
    Scripts.apply(state, tx -> tx.put(ROWS, 1L, 1L), tx -> tx.put(ROWS, 2L, 2L));
    long before = state.stateHash();

    Scripts.apply(state, tx -> tx.put(ROWS, 1L, 2L), tx -> tx.put(ROWS, 2L, 1L));

    assertThat(state.stateHash()).isNotEqualTo(before);
  }
}
