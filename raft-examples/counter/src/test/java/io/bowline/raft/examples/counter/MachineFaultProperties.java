package io.bowline.raft.examples.counter;

import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.FaultArbitraries;
import io.bowline.raft.testkit.jqwik.RaftArbitraries;
import java.time.Duration;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;

/// Counter properties that hold under process, power, disk and clock faults.
@Tag("slow")
class MachineFaultProperties {
  private final FaultArbitraries faults =
      RaftArbitraries.faults(CounterRun.NODES, CounterRun.CLIENTS);

  /// The simulation that each property runs. It uses the real state machine, unless
  /// [PropertiesDetectBugsTest] substitutes a buggy one.
  CounterRun run = new CounterRun(Counters::new);

  @FaultProperty
  void acknowledgedIncrementsSurviveCrashes(
      @ForAll("crashes") FaultSchedule faults, @ForAll("seeds") long seed) {
    run.check(seed, faults, CounterChecks::assertNoLostIncrements);
  }

  @FaultProperty
  void acknowledgedIncrementsSurvivePowerCuts(
      @ForAll("powerCuts") FaultSchedule faults, @ForAll("seeds") long seed) {
    run.check(seed, faults, CounterChecks::assertNoLostIncrements);
  }

  @FaultProperty
  void replicasAgreeAfterTornWrites(
      @ForAll("powerCuts") FaultSchedule faults, @ForAll("seeds") long seed) {
    run.check(seed, faults, CounterChecks::assertReplicasAgree);
  }

  @FaultProperty
  void readsAreNotStaleAfterProcessPauses(
      @ForAll("pauses") FaultSchedule faults, @ForAll("seeds") long seed) {
    run.check(seed, faults, CounterChecks::assertNoStaleReads);
  }

  @FaultProperty
  void serviceRecoversAfterDiskFaultsEnd(
      @ForAll("slowDisks") FaultSchedule faults, @ForAll("seeds") long seed) {
    run.check(seed, faults, CounterChecks::assertServiceRecovers);
  }

  @FaultProperty
  void acknowledgedIncrementsSurviveDiskErrors(
      @ForAll("failingDisks") FaultSchedule faults, @ForAll("seeds") long seed) {
    run.check(seed, faults, CounterChecks::assertNoLostIncrements);
  }

  @FaultProperty
  void repliesIncreaseDespiteClockFaults(
      @ForAll("clocks") FaultSchedule faults, @ForAll("seeds") long seed) {
    run.check(seed, faults, CounterChecks::assertRepliesIncrease);
  }

  @Provide
  Arbitrary<FaultSchedule> crashes() {
    return RaftArbitraries.schedules(faults.crashes(), faults.crashesInCalls(), faults.stops());
  }

  @Provide
  Arbitrary<FaultSchedule> powerCuts() {
    return RaftArbitraries.schedules(
        faults.powerCuts(), faults.powerCutsOfAll(), faults.doublePowerCuts());
  }

  @Provide
  Arbitrary<FaultSchedule> pauses() {
    return RaftArbitraries.schedules(faults.pauses());
  }

  @Provide
  Arbitrary<FaultSchedule> slowDisks() {
    return RaftArbitraries.schedules(faults.slowDisks(), faults.fullDisks())
        // Inject the faults early, so that the last one ends before the simulation does.
        .within(Duration.ofSeconds(6));
  }

  @Provide
  Arbitrary<FaultSchedule> failingDisks() {
    return RaftArbitraries.schedules(
        faults.failedForces(), faults.failedWrites(), faults.powerCuts());
  }

  @Provide
  Arbitrary<FaultSchedule> clocks() {
    return RaftArbitraries.schedules(faults.clockRates(), faults.suspensions());
  }

  @Provide
  Arbitrary<Long> seeds() {
    return RaftArbitraries.seeds();
  }
}
