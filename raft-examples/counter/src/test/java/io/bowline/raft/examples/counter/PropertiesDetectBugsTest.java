package io.bowline.raft.examples.counter;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.examples.counter.BrokenCounters.Bug;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.testkit.RunEnd;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.service.ClientCall;
import io.bowline.raft.testkit.service.ClientCall.Ending;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Request;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests that each counter property fails on the bug that it is meant to detect.
@Tag("slow")
class PropertiesDetectBugsTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long SEED = 1;

  /// A sample of the faults that the properties generate.
  private static final FaultSchedule FAULTS =
      FaultSchedule.parse(
          """
          2s for 1s Isolate node=n1
          4s for 1s PowerCut node=n2 survival=0.5
          6s for 1s ClientCrash client=0
          """);

  private static void assertDetected(Bug bug, BiConsumer<CounterRun, FaultSchedule> property) {
    assertThatThrownBy(() -> property.accept(new CounterRun(BrokenCounters.with(bug)), FAULTS))
        .isInstanceOf(AssertionError.class)
        .hasMessageStartingWith("END broken");
  }

  @Test
  void everyDurabilityPropertyDetectsLostIncrement() {
    assertDetected(
        Bug.LOST_INCREMENT,
        (run, f) -> network(run).noAcknowledgedIncrementIsLostInAPartition(f, SEED));
    assertDetected(
        Bug.LOST_INCREMENT,
        (run, f) -> machines(run).acknowledgedIncrementsSurviveCrashes(f, SEED));
    assertDetected(
        Bug.LOST_INCREMENT,
        (run, f) -> machines(run).acknowledgedIncrementsSurvivePowerCuts(f, SEED));
    assertDetected(
        Bug.LOST_INCREMENT,
        (run, f) -> machines(run).acknowledgedIncrementsSurviveDiskErrors(f, SEED));
    assertDetected(
        Bug.LOST_INCREMENT,
        (run, f) -> clients(run).acknowledgedIncrementsSurviveClientAndNodeRestarts(f, SEED));
  }

  @Test
  void detectsDuplicateIncrement() {
    assertDetected(
        Bug.DUPLICATE_INCREMENT,
        (run, f) -> network(run).duplicatedMessagesDoNotDuplicateIncrements(f, SEED));
    assertDetected(
        Bug.DUPLICATE_INCREMENT,
        (run, f) -> clients(run).crashedClientsIncrementIsAppliedAtMostOnce(f, SEED));
  }

  @Test
  void detectsDivergentReplica() {
    assertDetected(
        Bug.DIVERGENT_REPLICA,
        (run, f) -> network(run).replicasAgreeAfterPartialPartitionsAndFlappingLinks(f, SEED));
    assertDetected(
        Bug.DIVERGENT_REPLICA, (run, f) -> machines(run).replicasAgreeAfterTornWrites(f, SEED));
  }

  @Test
  void detectsStaleRead() {
    // The seed also chooses the share of reads, and some seeds make almost none.
    List<Long> seeds = List.of(1L, 2L, 3L, 4L);
    assertDetected(
        Bug.STALE_READ,
        (run, f) ->
            seeds.forEach(seed -> network(run).readsAreNotStaleWhenMessagesAreDelayed(f, seed)));
    assertDetected(
        Bug.STALE_READ,
        (run, f) ->
            seeds.forEach(seed -> machines(run).readsAreNotStaleAfterProcessPauses(f, seed)));
  }

  @Test
  void detectsTwoIncrementsThatReturnTheSameValue() {
    assertDetected(
        Bug.DUPLICATE_REPLY, (run, f) -> machines(run).repliesIncreaseDespiteClockFaults(f, SEED));
  }

  @Test
  void serviceRecoveryPropertyFailsWhenDiskFaultEndsAfterTheSimulation() {
    FaultSchedule endless = FaultSchedule.parse("1s for 3600s DiskFull node=n1");
    CounterRun run = new CounterRun(Counters::new);

    assertThatThrownBy(() -> machines(run).serviceRecoversAfterDiskFaultsEnd(endless, SEED))
        .hasMessageContaining("acknowledged after 3601.000 s");
  }

  @Test
  void sequentialModelDetectsReplyWithWrongCounterTotal() {
    List<Command> increments = Collections.nCopies(100, new Command("visits", 1));

    for (Bug bug : List.of(Bug.LOST_INCREMENT, Bug.DUPLICATE_INCREMENT, Bug.DUPLICATE_REPLY)) {
      assertThatThrownBy(
              () -> CountersProperties.check(BrokenCounters.with(bug), FAULTS, increments, SEED))
          .hasMessageStartingWith("MODEL broken");
    }
  }

  private static NetworkFaultProperties network(CounterRun run) {
    NetworkFaultProperties properties = new NetworkFaultProperties();
    properties.run = run;
    return properties;
  }

  private static MachineFaultProperties machines(CounterRun run) {
    MachineFaultProperties properties = new MachineFaultProperties();
    properties.run = run;
    return properties;
  }

  private static ClientFaultProperties clients(CounterRun run) {
    ClientFaultProperties properties = new ClientFaultProperties();
    properties.run = run;
    return properties;
  }

  // Builds the result of a simulation by hand. Some checks can fail only through a bug in Raft
  // itself, so a buggy state machine cannot be used to test them.

  private static RunEnd<Command, List<Count>> syntheticResult(
      long startNanos, long endNanos, Ending ending, Counters counters) {
    Command command = new Command("ticket 1", 1);
    ClientCall<Command, List<Count>> call =
        new ClientCall<>(
            new Request<>(command, false),
            0,
            startNanos,
            endNanos,
            ending,
            1,
            List.of(new Count("", 1)));
    Replica<Command, List<Count>> replica = Replica.of(counters, _ -> 0, _ -> {});
    return new RunEnd<>(
        List.of(call), List.of(replica), FaultSchedule.parse("2s for 3s Isolate node=n1"));
  }

  @Test
  void detectsRefusedIncrementThatWasApplied() {
    Counters counters = new Counters();
    assertThatCode(() ->
            CounterChecks.assertRefusedNotApplied(syntheticResult(1, 2, Ending.REFUSED, counters)))
        .doesNotThrowAnyException();

    counters.apply(new SingleCommandBatch(new Command("ticket 1", 1)));

    assertThatThrownBy(() ->
            CounterChecks.assertRefusedNotApplied(syntheticResult(1, 2, Ending.REFUSED, counters)))
        .hasMessageContaining("ticket 1");
  }

  @Test
  void detectsAcknowledgementByIsolatedNode() {
    Counters counters = new Counters();
    RunEnd<Command, List<Count>> meanwhile =
        syntheticResult(3 * SECOND, 4 * SECOND, Ending.ACKNOWLEDGED, counters);
    RunEnd<Command, List<Count>> afterwards =
        syntheticResult(3 * SECOND, 6 * SECOND, Ending.ACKNOWLEDGED, counters);

    assertThatThrownBy(() -> CounterChecks.assertIsolatedNodeAcknowledgesNothing(meanwhile))
        .hasMessageContaining("Isolate node=n1");
    assertThatCode(() -> CounterChecks.assertIsolatedNodeAcknowledgesNothing(afterwards))
        .doesNotThrowAnyException();
  }

  @Test
  void detectsServiceThatNeverRecovers() {
    Counters counters = new Counters();
    RunEnd<Command, List<Count>> before =
        syntheticResult(1 * SECOND, 2 * SECOND, Ending.ACKNOWLEDGED, counters);
    RunEnd<Command, List<Count>> after =
        syntheticResult(6 * SECOND, 7 * SECOND, Ending.ACKNOWLEDGED, counters);

    assertThatThrownBy(() -> CounterChecks.assertServiceRecovers(before))
        .hasMessageContaining("acknowledged after 5.000 s");
    assertThatCode(() -> CounterChecks.assertServiceRecovers(after)).doesNotThrowAnyException();
  }
}
