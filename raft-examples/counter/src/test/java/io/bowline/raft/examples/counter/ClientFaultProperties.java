package io.bowline.raft.examples.counter;

import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.FaultArbitraries;
import io.bowline.raft.testkit.jqwik.RaftArbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Provide;

/// Counter properties that hold when clients crash before receiving a reply and nodes restart.
class ClientFaultProperties {
  private final FaultArbitraries faults =
      RaftArbitraries.faults(CounterRun.NODES, CounterRun.CLIENTS);

  /// The simulation that each property runs. It uses the real state machine, unless
  /// [PropertiesDetectBugsTest] substitutes a buggy one.
  CounterRun run = new CounterRun(Counters::new);

  @FaultProperty
  void crashedClientsIncrementIsAppliedAtMostOnce(
      @ForAll("clientCrashes") FaultSchedule faults, @ForAll("seeds") long seed) {
    run.check(seed, faults, CounterChecks::assertNoDuplicateIncrements);
  }

  @FaultProperty
  void acknowledgedIncrementsSurviveClientAndNodeRestarts(
      @ForAll("restarts") FaultSchedule faults, @ForAll("seeds") long seed) {
    run.check(seed, faults, CounterChecks::assertNoLostIncrements);
  }

  @Provide
  Arbitrary<FaultSchedule> clientCrashes() {
    return RaftArbitraries.schedules(
        faults.clientCrashes(), faults.clientPauses(), faults.crashes());
  }

  @Provide
  Arbitrary<FaultSchedule> restarts() {
    return RaftArbitraries.schedules(
        faults.clientCrashes(), faults.stops(), faults.rollingRestarts());
  }

  @Provide
  Arbitrary<Long> seeds() {
    return RaftArbitraries.seeds();
  }
}
