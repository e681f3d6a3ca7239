package io.bowline.raft.examples.counter;

import io.bowline.raft.StateMachine;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.Pictured;
import io.bowline.raft.testkit.jqwik.RaftArbitraries;
import io.bowline.raft.testkit.jqwik.RaftDomain;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import java.util.List;
import java.util.function.Supplier;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.domains.Domain;
import net.jqwik.api.domains.DomainContext;

/// Property tests that run the counters in the simulator with random faults and increments. On
/// failure, jqwik shrinks both to a minimal example.
@Pictured
@Domain(RaftDomain.class)
@Domain(DomainContext.Global.class)
class CountersProperties {
  @Property(tries = 20, edgeCases = EdgeCasesMode.NONE)
  void everyReplyEqualsTheRunningTotal(
      @ForAll FaultSchedule faults,
      @ForAll("increments") List<Command> increments,
      @ForAll("seeds") long seed) {
    check(Counters::new, faults, increments, seed);
  }

  static void check(
      Supplier<StateMachine<Command, List<Count>>> machine,
      FaultSchedule faults,
      List<Command> increments,
      long seed) {
    RunPlan plan =
        RunPlan.of(seed)
            .withNodes(3)
            .withClients(2)
            .withMaxOperations(increments.size())
            .withSchedule(faults);
    ServiceUnderTest<Command, List<Count>, StateMachine<Command, List<Count>>> counters =
        ServiceUnderTest.of(machine, Counters.COMMANDS, Counters.COUNTS)
            .asking(increments)
            .explainedBy(
                0L,
                (sum, add) -> sum + add.number(),
                (sum, _) -> List.of(new Count("visits", sum)));

    RaftProperty.run(plan, counters);
  }

  @Provide
  Arbitrary<List<Command>> increments() {
    Arbitrary<Long> amounts = Arbitraries.longs().between(1, 9);
    return RaftArbitraries.commands(amounts.map(amount -> new Command("visits", amount)));
  }

  @Provide
  Arbitrary<Long> seeds() {
    return RaftArbitraries.seeds();
  }
}
