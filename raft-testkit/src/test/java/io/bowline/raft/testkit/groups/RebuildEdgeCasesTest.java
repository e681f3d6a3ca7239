package io.bowline.raft.testkit.groups;

import static io.bowline.raft.testkit.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.testkit.groups.DamageCluster.Layout;
import io.bowline.raft.testkit.groups.DamageCluster.Machine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Corrupts the bytes from which a start decides whether it may rebuild. */
class RebuildEdgeCasesTest {
  private static DamageCluster start(Layout layout) {
    DamageCluster cluster = new DamageCluster(1, layout, 3, 1);
    cluster.hostOptions = host -> host.rebuildFromPeers(Duration.ZERO);
    return cluster.startAndFill();
  }

  private static void flip(Machine machine, Path file, int offset) {
    Objects.requireNonNull(machine.disk.fileAt(file)).damage(offset, new byte[] {4}, true);
  }

  private static void restart(DamageCluster cluster, Machine machine) {
    machine.start();
    for (int i = 0; i < 15 && machine.isUp() && machine.refusal != null; i++) {
      cluster.simulation.run(Duration.ofSeconds(1));
      machine.open();
    }
    assertThat(machine.refusal).isNull();
  }

  private static void assertRebuilds(DamageCluster cluster, Machine machine) {
    Incarnation old = machine.incarnation(GROUP);
    restart(cluster, machine);
    cluster.awaitHealthy();
    assertThat(machine.incarnation(GROUP)).isNotEqualTo(old);
  }

  @Test
  void rebuildsIfTheFirstHeaderOfACompactedLogIsCorrupt() {
    DamageCluster cluster = start(Layout.GROUP_DIRECTORY);
    Machine machine = cluster.machines.get(0);
    machine.flip(ByteKind.ENTRY);
    cluster.await(
        "a repair compacts the log", () -> machine.host().scrubStatus().repairedFiles() > 0);
    cluster.awaitHealthy();
    cluster.awaitHealthy();
    machine.crash();
    Path log = cluster.directory(GROUP).resolve("log");
    String oldest =
        machine.disk.list(log).stream()
            .filter(name -> name.endsWith(".log"))
            .findFirst()
            .orElseThrow();
    assertThat(oldest).doesNotEndWith("01.log");

    flip(machine, log.resolve(oldest), 24);

    assertRebuilds(cluster, machine);
  }

  @Test
  void rebuildsIfTheReplicaIdOfAVoteRecordIsCorrupt() {
    DamageCluster cluster = start(Layout.HOST_DIRECTORY);
    Machine machine = cluster.machines.get(0);
    machine.crash();
    ByteKind.Location term = machine.flip(ByteKind.TERM_AND_VOTE).get(0);

    flip(machine, term.file(), term.offset() - 1);

    assertRebuilds(cluster, machine);
  }

  @Test
  void rebuildsAgainIfTheNewFilesAreCorruptedBeforeAllReplicasExist() {
    DamageCluster cluster = start(Layout.HOST_DIRECTORY);
    Machine machine = cluster.machines.get(0);
    machine.crash();
    machine.flip(ByteKind.ENTRY);
    cluster.diskWrapper =
        disk ->
            new ForwardingDisk(disk) {
              @Override
              public void rename(Path from, Path to) throws IOException {
                if (to.endsWith("1.replacing")) {
                  machine.crash();
                }
                super.rename(from, to);
              }
            };
    restart(cluster, machine);
    assertThat(machine.disk.list(cluster.directory(GROUP).resolve("set-aside")))
        .contains("1.creating");

    machine.flip(ByteKind.IDENTITY);

    assertRebuilds(cluster, machine);
  }
}
