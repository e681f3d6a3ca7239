package io.bowline.raft.examples.counter;

import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.util.List;
import org.junit.jupiter.api.Tag;

/// Runs the counter state machine under simulated crashes, network faults and disk faults.
@Tag("long")
class CountersSimTest {
  @SimTest(seeds = 10)
  void everyReplyEqualsTheRunningTotal(SimCluster cluster) {
    cluster.run(
        ServiceUnderTest.of(Counters::new, Counters.COMMANDS, Counters.COUNTS)
            .asking(random -> new Command("visits", random.nextInt(1, 10)))
            .querying(_ -> new Command("visits", 0))
            .explainedBy(
                0L,
                (sum, add) -> sum + add.number(),
                (sum, _) -> List.of(new Count("visits", sum))));
  }
}
