package io.bowline.raft.examples.recipes;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;

class CounterSimTest {
  @SimTest(seeds = 5)
  void survivesFaults(SimCluster cluster) {
    cluster.run(
        ServiceUnderTest.of(Counter::new, Codec.int64(), Codec.int64())
            .asking(random -> random.nextLong(1, 10))
            .querying(_ -> 0L)
            .hashedBy(counter -> counter.query(0L))
            .explainedBy(0L, Long::sum, (total, _) -> total));
  }
}
