package io.bowline.raft.examples.recipes;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.RaftArbitraries;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import java.time.Duration;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

class CounterPropertyTest {
  private static final Duration LENGTH = Duration.ofSeconds(20);

  @Property(tries = 20, edgeCases = EdgeCasesMode.NONE)
  void addsEachNumberOnce(@ForAll("faults") FaultSchedule faults, @ForAll("seeds") long seed) {
    RaftProperty.run(
        RunPlan.of(seed).withNodes(3).withClients(2).withLength(LENGTH).withSchedule(faults),
        ServiceUnderTest.of(Counter::new, Codec.int64(), Codec.int64())
            .asking(random -> random.nextLong(1, 10))
            .hashedBy(counter -> counter.query(0L))
            .explainedBy(0L, Long::sum, (total, _) -> total));
  }

  @Provide
  Arbitrary<FaultSchedule> faults() {
    return RaftArbitraries.schedules(RaftArbitraries.faults(3, 2).any()).atLeast(1).within(LENGTH);
  }

  @Provide
  Arbitrary<Long> seeds() {
    return RaftArbitraries.seeds();
  }
}
