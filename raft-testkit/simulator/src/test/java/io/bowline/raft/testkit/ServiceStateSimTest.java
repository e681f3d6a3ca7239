package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.testkit.SampleStore.Bug;
import io.bowline.raft.testkit.SampleStore.Durable;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that the simulator exercises the snapshot and persistence methods of a user's state
/// machine. Use `-Dbowline.seeds` to run more seeds.
class ServiceStateSimTest {
  @SimTest(seeds = 2)
  void simulationPassesForBugFreeStoreWithOneKey(SimCluster cluster) {
    assertRoundTrips(cluster.run(SampleStore.modelled(() -> new SampleStore(Bug.NONE), 1)));
  }

  @SimTest(seeds = 2)
  void simulationPassesForBugFreeStoreThatPersistsItsOwnState(SimCluster cluster) {
    assertRoundTrips(cluster.run(SampleStore.modelled(() -> new Durable(Bug.NONE), 3)));
  }

  @SimTest(seeds = 2)
  @Tag("slow")
  void simulationPassesForStoreThatLosesOnlyItsOpenTransactionInACrash(SimCluster cluster) {
    assertRoundTrips(
        cluster.run(
            SampleStore.modelled(() -> new Durable(Bug.NONE), 8).recoveredBy(Durable::reopen)));
  }

  private static void assertRoundTrips(RunReport report) {
    assertThat(report.stateCalls().roundTrips()).isPositive();
  }

  /// Simulates the service with the seeds and settings of a default [SimTest], and returns the name
  /// of the first check that fails.
  private static String firstFailedCheck(Application<?, ?> service) {
    for (long seed = 1; seed <= 20; seed++) {
      SimulationFailure failure =
          new SimulatedRun(RunPlan.of(seed), RunObserver.NONE, service).run().failure();
      if (failure != null) {
        return failure.check();
      }
    }
    return "none";
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "SNAPSHOT_OMITS_A_KEY",
    "SNAPSHOT_SHARES_LIVE_STATE",
    "SNAPSHOT_THROWS",
    "RESTORE_DISCARDS_STATE",
    "RESTORE_KEEPS_OLD_VALUES"
  })
  void defaultSeedsFindSnapshotBug(Bug bug) {
    assertThat(firstFailedCheck(SampleStore.service(() -> new SampleStore(bug), 8)))
        .isIn("SNAPSHOT_IS_STATE", "STATE_MACHINE_EQUALITY");
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "RECORDS_NOT_STORED, false",
    "DELETES_IGNORED, false",
    "STORE_DOES_NOTHING, false",
    "RECORDS_COMMITTED_LATE, true"
  })
  void defaultSeedsFindDurableStateBug(Bug bug, boolean rollsBack) {
    var service = SampleStore.service(() -> new Durable(bug), 8);

    assertThat(firstFailedCheck(rollsBack ? service.recoveredBy(Durable::reopen) : service))
        .isIn("DURABLE_STATE", "STATE_MACHINE_EQUALITY");
  }

  @Test
  void shortPropertyBasedSimulationDetectsBugInSnapshotRestore() {
    var service = SampleStore.service(() -> new SampleStore(Bug.RESTORE_DISCARDS_STATE), 1);
    RunPlan plan = RunPlan.of(1).withNodes(3).withAreas(Set.of()).withMaxOperations(20);

    assertThatThrownBy(() -> RaftProperty.run(plan, service))
        .hasMessageContaining("SNAPSHOT_IS_STATE");
  }

  @ParameterizedTest
  @CsvSource({
    "RESTORE_KEEPS_OLD_KEYS, a used",
    "RESTORE_KEEPS_INTERRUPTED_INPUT, a partly restored"
  })
  void everyRunDetectsRestoreThatKeepsRemains(Bug bug, String target) {
    SimulatedCluster cluster = SimulatedCluster.of(1);
    var store = cluster.serve(() -> new Durable(bug), Codec.utf8(), Codec.utf8());
    store.write("a1");
    store.write("a2");

    assertThatThrownBy(cluster::settle).hasMessageContaining("was restored into " + target);
  }

  @Test
  void waitingForScriptedClusterToSettleDetectsBugInSnapshotRestore() {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    var store =
        cluster.serve(
            () -> new SampleStore(Bug.RESTORE_DISCARDS_STATE), Codec.utf8(), Codec.utf8());
    store.write("a1");
    store.write("a2");

    assertThatThrownBy(cluster::settle).hasMessageContaining("Expected command a2 -> a1");
  }

  @Test
  void restartedNodeRestoresItsSnapshot() {
    assertThat(snapshotAndRestart(() -> new SampleStore(Bug.NONE)))
        .isEqualTo(new StateCalls(1, 1, 0, 0, 0));
  }

  @Test
  void restartedNodeKeepsItsDurableState() {
    assertThat(snapshotAndRestart(() -> new Durable(Bug.NONE)))
        .isEqualTo(new StateCalls(1, 0, 0, 1, 0));
  }

  private static StateCalls snapshotAndRestart(Supplier<SampleStore> machine) {
    SimulatedCluster cluster = SimulatedCluster.of(1);
    var store = cluster.serve(machine, Codec.utf8(), Codec.utf8());
    store.write("a1");
    assertThat(cluster.snapshot(cluster.leader())).isInstanceOf(SnapshotOutcome.Taken.class);
    cluster.restart(cluster.leader());
    assertThat(store.read("a")).isEqualTo("a1");
    return cluster.stateCalls();
  }

  @Test
  void crashRecoveryFunctionIsRejectedUnlessStateMachineImplementsDurableState() {
    var service = SampleStore.service(() -> new SampleStore(Bug.NONE), 1).recoveredBy(old -> old);

    assertThatThrownBy(service::replica).hasMessageContaining("SampleStore is not a DurableState");
  }
}
