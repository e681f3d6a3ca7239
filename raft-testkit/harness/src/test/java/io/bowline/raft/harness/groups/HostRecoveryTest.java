package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupsOutcome;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.storage.common.StoredGroup;
import io.bowline.raft.storage.directory.HostRenewal;
import io.bowline.raft.storage.directory.Restoration;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the offline commands disaster, renew and restore on simulated host directories.
class HostRecoveryTest {
  private static final GroupId OTHER = GroupId.of("g1");

  private final DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY);
  private final Path directory = cluster.directory(GROUP);
  private final Machine survivor = cluster.machines.get(2);
  private final Prng random = new Prng(1);

  private void fillAndCrashAll() {
    cluster.startAndFill().machines.forEach(Machine::crash);
  }

  private String recover() throws IOException {
    return new SimulatedDisaster(cluster).run(survivor);
  }

  private void assertServesAloneWithEveryWrite() {
    survivor.disk.powerCut(0);
    survivor.start();
    cluster.groups.keySet().forEach(group -> cluster.write(group, "after the recovery"));
    assertThat(survivor.hostDirectory().groups()).containsExactly(GROUP, OTHER);
  }

  @Test
  void survivorKeepsEveryWriteAndItsDurableState() throws IOException {
    Map<String, DurableHashingStateMachine> stores = new TreeMap<>();
    cluster.stateMachines =
        (group, slot) ->
            stores.computeIfAbsent(
                group.id + "@" + slot, _ -> new DurableHashingStateMachine(group, slot));
    fillAndCrashAll();

    assertThat(recover()).contains("recovers " + GROUP, "recovers " + OTHER);

    assertServesAloneWithEveryWrite();
  }

  @Test
  void corruptNewestSnapshotLosesNothing() throws IOException {
    fillAndCrashAll();
    survivor.flip(ByteKind.NEWEST_SNAPSHOT);

    recover();

    assertServesAloneWithEveryWrite();
  }

  @Test
  void groupWithoutAnIntactSnapshotIsRefusedWhileOthersRecover() throws IOException {
    fillAndCrashAll();
    survivor.flip(ByteKind.ALL_SNAPSHOTS);

    assertThat(recover()).contains("REFUSED " + GROUP + " loses writes");

    SimulatedDisaster disaster = new SimulatedDisaster(cluster);
    disaster.groups = Set.of(OTHER);
    assertThat(disaster.run(survivor)).contains("recovers " + OTHER);
  }

  @Test
  void renewedReplicasKeepTheirLogsAndBecomeVotersAgain() throws IOException {
    cluster.startAndFill();
    Incarnation old = survivor.incarnation(GROUP);
    survivor.crash();
    List<LogShape> logs =
        SharedLogInspection.of(survivor.disk.process(), directory).stream()
            .map(StoredGroup::log)
            .toList();

    HostRenewal.renew(survivor.disk.process(), directory, List.of(), random, _ -> {});

    assertThat(SharedLogInspection.of(survivor.disk.process(), directory))
        .map(StoredGroup::log)
        .isEqualTo(logs);
    survivor.start();
    Map<NodeId, String> peers =
        Map.of(Names.id(0), Names.address(0), Names.id(1), Names.address(1));
    cluster.get(() -> survivor.host().replaceLostReplicas(peers, Duration.ofMinutes(1), _ -> {}));
    cluster.awaitHealthy();
    assertThat(survivor.incarnation(GROUP).high()).isNotEqualTo(old.high());
  }

  @Test
  void renewedReplicaIsDestroyedOnlyWithItsOwnBootstrapId() throws IOException {
    fillAndCrashAll();
    HostRenewal.renew(survivor.disk.process(), directory, List.of(), random, _ -> {});
    FoundingId own =
        SharedLogInspection.of(survivor.disk.process(), directory)
            .getFirst()
            .identity()
            .founding()
            .id();
    survivor.start();

    assertThat(destroyOnSurvivor(new FoundingId(1, 2)).problems().get(Names.id(2)))
        .startsWith("refused")
        .contains("has bootstrap ID " + own);
    assertThat(survivor.hostDirectory().groups()).containsExactly(GROUP, OTHER);

    assertThat(destroyOnSurvivor(own).problems()).isEmpty();
    assertThat(survivor.hostDirectory().groups()).containsExactly(OTHER);
  }

  private GroupsOutcome<NodeId> destroyOnSurvivor(FoundingId bootstrapId) {
    return cluster.get(() ->
        GroupAdmin.of(survivor.host(), Duration.ofSeconds(10))
            .destroy(GROUP, bootstrapId, List.of(Names.id(2))));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void salvagedHostServesEveryWriteAgain(int hosts) throws IOException {
    DamageCluster damaged = new DamageCluster(2, Layout.HOST_DIRECTORY, hosts, 2).startAndFill();
    Machine machine = damaged.machines.getFirst();
    Incarnation old = machine.incarnation(GROUP);
    damaged.machines.forEach(Machine::crash);
    // Only the peers could replace an entry that no snapshot covers.
    machine.flip(hosts == 1 ? ByteKind.DEAD_BYTES : ByteKind.ENTRY);

    assertThat(new SimulatedDisaster(damaged).run(damaged.machines))
        .contains(hosts == 1 ? "recovers " : "leaves ");
    machine.disk.powerCut(0);
    damaged.machines.forEach(Machine::start);
    if (hosts > 1) {
      Map<NodeId, String> peers = Map.of(Names.id(1), Names.address(1));
      damaged.get(() -> machine.host().replaceLostReplicas(peers, Duration.ofMinutes(1), _ -> {}));
    }
    damaged.awaitHealthy();
    assertThat(machine.incarnation(GROUP)).isNotEqualTo(old);
  }

  @Test
  void backupsOfSeveralGroupsAreRestoredIntoOneDirectory() throws IOException {
    cluster.startAndFill();
    Map<GroupId, byte[]> backups = new TreeMap<>();
    for (GroupId group : cluster.groups.keySet()) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      cluster.get(() -> survivor.node(group).admin().backup(out));
      backups.put(group, out.toByteArray());
    }
    cluster.machines.forEach(Machine::crash);
    survivor.disk.replaceWith(SimulatedDisk.standalone(random));

    restore(GROUP, backups.get(GROUP));
    assertThatThrownBy(() -> restore(GROUP, backups.get(GROUP)))
        .hasMessageContaining("already stores group");
    assertThatThrownBy(() -> restore(OTHER, Arrays.copyOf(backups.get(OTHER), 100)))
        .hasMessageContaining("cut short");
    restore(OTHER, backups.get(OTHER));

    assertServesAloneWithEveryWrite();
  }

  private void restore(GroupId group, byte[] backup) throws IOException {
    Restoration.restoreIntoHost(
        new ByteArrayInputStream(backup),
        survivor.disk.process(),
        directory,
        new Restoration.Wish(
            Names.CLUSTER,
            group,
            survivor.id,
            Names.address(survivor.slot),
            GroupSettings.defaults(),
            0),
        random);
  }
}
