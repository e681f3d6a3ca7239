package com.example.store;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;

/// Tests the store in the simulator, with injected faults.
class StoreSimTest {
  @SimTest(seeds = 2, nodes = 3, clients = 2)
  void writeReturnsPreviousValue(SimCluster cluster) {
    cluster.run(
        ServiceUnderTest.of(Store::new, Codec.utf8(), Codec.utf8())
            .asking(random -> "key=" + random.nextInt(100))
            .querying(_ -> "key")
            .hashedBy(Store::stateHash)
            .explainedBy("", (_, put) -> put.substring("key=".length()), (before, _, _) -> before));
  }
}
