package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.testkit.disk.SimulatedFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Corrupts the bytes from which a start decides whether it may rebuild.
class RebuildEdgeCasesTest {
  private static final int FIRST_NONCE_OFFSET = 184;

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
    Machine machine = cluster.machines.getFirst();
    machine.flip(ByteKind.ENTRY);
    cluster.await(
        "a repair compacts the log", () -> machine.host().scrubStatus().repairedFiles() > 0);
    cluster.awaitHealthy();
    cluster.awaitHealthy();
    machine.crash();
    Path log = cluster.directory(GROUP).resolve("log");
    List<String> segments =
        machine.disk.list(log).stream().filter(name -> name.endsWith(".log")).toList();
    assertThat(segments.getFirst()).doesNotEndWith("01.log");

    // If the snapshot reached a later segment with an intact header, the log would start there.
    segments.forEach(name -> flip(machine, log.resolve(name), 24));

    assertRebuilds(cluster, machine);
  }

  @Test
  void rebuildsIfTheReplicaIdOfAVoteRecordIsCorrupt() {
    DamageCluster cluster = start(Layout.HOST_DIRECTORY);
    Machine machine = cluster.machines.getFirst();
    machine.crash();
    ByteKind.Location term = machine.flip(ByteKind.TERM_AND_VOTE).getFirst();

    flip(machine, term.file(), term.offset() - 1);

    assertRebuilds(cluster, machine);
  }

  @Test
  void rebuildsAgainIfTheNewFilesAreCorruptedBeforeAllReplicasExist() {
    DamageCluster cluster = start(Layout.HOST_DIRECTORY);
    Machine machine = cluster.machines.getFirst();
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

  private static void assertRefused(DamageCluster cluster, Machine machine, String why) {
    machine.start();
    for (int i = 0; i < 15 && machine.refusal != null; i++) {
      cluster.simulation.run(Duration.ofSeconds(1));
      machine.open();
    }
    assertThat(machine.refusal).hasMessageContaining(why);
    assertThat(machine.disk.list(cluster.directory(GROUP))).doesNotContain("set-aside");
  }

  /// Stops a host that also holds a group with voters on the given hosts, which no peer opens.
  private static Machine stopWithUnknownGroup(DamageCluster cluster, List<Integer> slots) {
    Machine machine = cluster.machines.getFirst();
    GroupId group = GroupId.of("unknown");
    cluster.groups.put(group, new ReferenceGroup(cluster.simulation, group, slots));
    machine.open();
    if (slots.size() == 1) {
      cluster.write(group, "only here");
    }
    cluster.groups.remove(group);
    machine.crash();
    return machine;
  }

  /// Zeroes every block, so that no record is left.
  private static void eraseLog(DamageCluster cluster, Machine machine) {
    Path log = cluster.directory(GROUP).resolve("log");
    for (String name : machine.disk.list(log)) {
      SimulatedFile file = Objects.requireNonNull(machine.disk.fileAt(log.resolve(name)));
      file.damage(SimulatedFile.PAGE, new byte[(int) file.size()], false);
    }
  }

  private static void deleteReplicaList(DamageCluster cluster, Machine machine) throws IOException {
    Path list = cluster.directory(GROUP).resolve("replicas");
    for (String name : machine.disk.list(list)) {
      machine.disk.process().delete(list.resolve(name));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void keepsTheFilesOfAGroupWhoseRecordsAreAllLost(int voters) {
    DamageCluster cluster = start(Layout.HOST_DIRECTORY);
    Machine machine = stopWithUnknownGroup(cluster, List.of(0, 1, 2).subList(0, voters));

    eraseLog(cluster, machine);

    assertRefused(cluster, machine, "no peer knows group 'unknown'");
  }

  @Test
  void keepsASnapshotThatNoPeerAccountsFor() throws IOException {
    DamageCluster cluster = start(Layout.HOST_DIRECTORY);
    Machine machine = cluster.machines.getFirst();
    machine.crash();
    Path snapshots = cluster.directory(GROUP).resolve("snapshots").resolve("ab".repeat(16));
    machine.disk.process().createDirectories(snapshots);

    machine.flip(ByteKind.ENTRY);

    assertRefused(cluster, machine, "no peer knows the replica in " + snapshots);
  }

  @ParameterizedTest
  @CsvSource({"ENTRY, true", "IDENTITY, false"})
  void withoutAListOfReplicasKeepsTheOldFilesUnlessTheLogIsIntact(ByteKind damage, boolean isKept)
      throws IOException {
    DamageCluster cluster = start(Layout.HOST_DIRECTORY);
    Machine machine = cluster.machines.getFirst();
    machine.crash();
    deleteReplicaList(cluster, machine);
    machine.flip(damage);
    Path setAside = cluster.directory(GROUP).resolve("set-aside");
    List<String> segments = machine.disk.list(cluster.directory(GROUP).resolve("log"));

    assertRebuilds(cluster, machine);
    cluster.await("the rebuild ends", () -> !machine.disk.list(setAside).contains("1"));

    assertThat(machine.disk.list(setAside.resolve("1.kept/log")))
        .isEqualTo(isKept ? segments : List.of());
  }

  @Test
  void withoutAListOfReplicasKeepsAGroupThatOnlyTheLogNames() throws IOException {
    DamageCluster cluster = start(Layout.HOST_DIRECTORY);
    Machine machine = stopWithUnknownGroup(cluster, List.of(0));
    deleteReplicaList(cluster, machine);

    machine.flip(ByteKind.ENTRY);

    assertRefused(cluster, machine, "no peer knows group 'unknown'");
  }

  @Test
  void rebuildsIfTheLogAndTheLatestNonceAreCorrupt() {
    DamageCluster cluster = start(Layout.HOST_DIRECTORY);
    Machine machine = cluster.machines.getFirst();
    machine.crash();

    machine.flip(ByteKind.ENTRY);
    flip(machine, cluster.directory(GROUP).resolve("identity"), FIRST_NONCE_OFFSET);

    assertRebuilds(cluster, machine);
  }
}
