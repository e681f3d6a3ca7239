package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.ServiceStatus;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests that retried work appears in a node's status while it fails, and only then.
class FailingWorkTest {
  private final DamageCluster cluster = new DamageCluster(1, Layout.GROUP_DIRECTORY, 3, 1);
  private boolean failsSnapshots;

  private List<String> failingWork(Machine machine) {
    return cluster.get(machine.node(GROUP)::status).service().failures().stream()
        .map(ServiceStatus.Failure::work)
        .toList();
  }

  private Machine follower() {
    return cluster.machines.get((cluster.leader(GROUP).slot + 1) % 3);
  }

  @Test
  void backupFailsUntilOneSucceeds() {
    Machine machine = cluster.startAndFill().leader(GROUP);
    assertThat(failingWork(machine)).isEmpty();

    machine.disk.setHandlesExhausted(true);
    cluster.get(() -> machine.node(GROUP).admin().backup(OutputStream.nullOutputStream()));
    assertThat(failingWork(machine)).contains("backup");

    machine.disk.setHandlesExhausted(false);
    cluster.get(() -> machine.node(GROUP).admin().backup(OutputStream.nullOutputStream()));
    assertThat(failingWork(machine)).isEmpty();
  }

  @Test
  void handshakeWriteFailsWhileFileDescriptorsAreExhausted() {
    Machine leader = cluster.startAndFill().leader(GROUP);

    leader.disk.setHandlesExhausted(true);
    follower().start();
    cluster.simulation.run(Duration.ofSeconds(3));
    assertThat(failingWork(leader)).contains("handshake_write");

    leader.disk.setHandlesExhausted(false);
    cluster.simulation.run(Duration.ofSeconds(3));
    assertThat(failingWork(leader)).isEmpty();
  }

  @Test
  void automaticSnapshotFailsUntilOneSucceeds() {
    cluster.groupOptions =
        group -> group.snapshots(SnapshotConfig.defaults().withEveryLogBytes(1 << 20));
    injectSnapshotFailures();
    Machine leader = cluster.startAndFill().leader(GROUP);

    failsSnapshots = true;
    writeOneInterval();
    assertThat(failingWork(leader)).containsExactly("snapshot");

    failsSnapshots = false;
    writeOneInterval();
    assertThat(failingWork(leader)).isEmpty();
  }

  @Test
  void snapshotTransferFailsUntilTheFollowerStoresOne() {
    injectSnapshotFailures();
    cluster.startAndFill();
    Machine lagging = follower();
    lagging.crash();
    for (int i = 0; i < 3; i++) {
      writeOneInterval();
      cluster.get(() -> cluster.leader(GROUP).node(GROUP).snapshot());
    }

    failsSnapshots = true;
    lagging.start();
    cluster.simulation.run(Duration.ofSeconds(3));
    assertThat(failingWork(lagging)).containsExactly("snapshot_receive");

    failsSnapshots = false;
    cluster.awaitHealthy();
    assertThat(failingWork(lagging)).isEmpty();
  }

  private void injectSnapshotFailures() {
    cluster.diskWrapper =
        disk ->
            new ForwardingDisk(disk) {
              @Override
              public void rename(Path from, Path to) throws IOException {
                if (failsSnapshots && to.toString().contains("snapshots")) {
                  throw new IOException("injected");
                }
                super.rename(from, to);
              }
            };
  }

  private void writeOneInterval() {
    for (int i = 0; i < 40; i++) {
      cluster.write(GROUP, "x".repeat(30_000));
    }
    cluster.simulation.run(Duration.ofSeconds(1));
  }
}
