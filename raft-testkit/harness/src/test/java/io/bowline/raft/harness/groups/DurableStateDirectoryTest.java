package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.storage.directory.HostRenewal;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.testkit.engine.Prng;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests what a durable state machine relies on in the data directory after a stop.
class DurableStateDirectoryTest {
  private static SnapshotFiles snapshots(Machine machine, Path directory) throws IOException {
    Disk disk = machine.disk.process();
    SharedLogInspection log = SharedLogInspection.open(disk, directory);
    return new SnapshotFiles(
        disk, log.snapshotDirectory(log.group(GROUP).identity().incarnation()), 0);
  }

  @ParameterizedTest
  @EnumSource
  void frequentRestartsDoNotPreventSnapshots(Layout layout) {
    DamageCluster cluster = new DamageCluster(1, layout, 1, 1);
    var database = new DurableHashingStateMachine(requireNonNull(cluster.groups.get(GROUP)), 0);
    cluster.stateMachines = (_, _) -> database;
    cluster.groupOptions =
        group -> group.snapshots(SnapshotConfig.defaults().withEveryLogBytes(50_000));
    Machine machine = cluster.machines.getFirst();
    for (int restart = 0; restart < 6; restart++) {
      machine.start();
      cluster.write(GROUP, "x".repeat(15_000));
      cluster.simulation.run(Duration.ofMillis(500));
    }

    machine.start();
    cluster.awaitHealthy();

    assertThat(database.restores).isZero();
    assertThat(cluster.get(machine.node(GROUP)::status).snapshots().newest()).isNotNull();
  }

  @Test
  void renewedReplicaStillRepeatsAnInterruptedRestore() throws IOException {
    DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY);
    Path directory = cluster.directory(GROUP);
    cluster.startAndFill().machines.forEach(Machine::crash);
    Machine machine = cluster.machines.get(2);
    snapshots(machine, directory).marks().setRestoring(true);

    assertThat(
            HostRenewal.renew(
                machine.disk.process(), directory, List.of(GROUP), new Prng(1), _ -> {}))
        .allMatch(result -> result.refusal() == null);
    machine.disk.powerCut(0);

    assertThat(snapshots(machine, directory).marks().isRestoring()).isTrue();
  }
}
