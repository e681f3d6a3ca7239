package io.bowline.raft.testkit.groups;

import static io.bowline.raft.testkit.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.storage.directory.HostRecovery;
import io.bowline.raft.storage.shared.SharedLogInspection;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.testkit.groups.DamageCluster.Layout;
import io.bowline.raft.testkit.groups.DamageCluster.Machine;
import io.bowline.raft.testkit.simulation.Prng;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a replica in a host directory keeps its restore marker under a new incarnation. */
class RestoreMarkerTest {
  private final DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY);
  private final Path directory = cluster.directory(GROUP);

  private SnapshotFiles snapshots(Disk disk) throws IOException {
    SharedLogInspection log = SharedLogInspection.open(disk, directory);
    return new SnapshotFiles(
        disk, log.snapshotDirectory(log.group(GROUP).identity().incarnation()), 0);
  }

  @Test
  void renewedReplicaStillRepeatsAnInterruptedRestore() throws IOException {
    cluster.startAndFill().machines.forEach(Machine::crash);
    Machine machine = cluster.machines.get(2);
    snapshots(machine.disk.process()).setRestoring(true);

    assertThat(
            HostRecovery.renew(
                machine.disk.process(), directory, List.of(GROUP), new Prng(1), result -> {}))
        .allMatch(result -> result.refusal() == null);
    machine.disk.powerCut(0);

    assertThat(snapshots(machine.disk.process()).isRestoring()).isTrue();
  }
}
