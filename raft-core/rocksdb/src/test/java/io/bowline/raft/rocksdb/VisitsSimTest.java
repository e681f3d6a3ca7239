package io.bowline.raft.rocksdb;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;

class VisitsSimTest {
  private static final Table<String, Long> COUNTS =
      Table.of("counts", KeyCodec.utf8(), Codec.int64());

  private static final RocksApplication<String, Long> VISITS =
      (guest, tx) -> {
        long count = tx.get(COUNTS, guest).orElse(0L) + 1;
        tx.put(COUNTS, guest, count);
        return count;
      };

  @SimTest(seeds = 2, firstSeed = 5, nodes = 3, clients = 2)
  void countsEachVisitOnceUnderRandomFaults(SimCluster cluster) {
    cluster.run(
        ServiceUnderTest.of(() -> RocksStateMachine.inMemory(VISITS), Codec.utf8(), Codec.int64())
            .recoveredBy(RocksStateMachine::afterCrash)
            .hashedBy(RocksStateMachine::stateHash)
            .asking(_ -> "ada")
            .explainedBy(0L, (count, _) -> count + 1, (count, _) -> count));
  }
}
