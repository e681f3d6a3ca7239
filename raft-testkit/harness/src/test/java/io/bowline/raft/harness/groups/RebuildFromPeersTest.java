package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftException;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Prng;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Corrupts the files of stopped nodes, and checks what their next start does.
class RebuildFromPeersTest {
  private static DamageCluster cluster(long seed, Layout layout, int hosts) {
    DamageCluster cluster = new DamageCluster(seed, layout, hosts, 2);
    cluster.hostOptions = host -> host.rebuildFromPeers(Duration.ZERO);
    return cluster;
  }

  private static Machine damage(Machine machine, ByteKind kind) {
    machine.crash();
    machine.flip(kind);
    return machine;
  }

  /// Retries as a blocking open would, for up to 15 s. Returns whether the groups opened.
  private static boolean keepOpening(DamageCluster cluster, Machine machine) {
    machine.open();
    for (int i = 0; i < 15 && machine.isUp() && machine.refusal != null; i++) {
      cluster.simulation.run(Duration.ofSeconds(1));
      machine.open();
    }
    return machine.refusal == null;
  }

  private static void restart(DamageCluster cluster, Machine machine) {
    machine.boot();
    assertThat(keepOpening(cluster, machine)).as("%s", machine).isTrue();
  }

  private static void assertRefusedAndUnchanged(
      DamageCluster cluster, Machine machine, String why) {
    Map<Path, Integer> before = contents(machine, cluster.directory(GROUP));
    machine.boot();
    assertThat(keepOpening(cluster, machine)).isFalse();
    assertThat(machine.refusal).hasMessageContaining(why);
    assertThat(contents(machine, cluster.directory(GROUP))).isEqualTo(before);
  }

  /// Returns a hash of each data file below the directory, by relative path.
  private static Map<Path, Integer> contents(Machine machine, Path directory) {
    Map<Path, Integer> files = new TreeMap<>();
    for (String name : machine.disk.list(directory)) {
      Path child = directory.resolve(name);
      if (machine.disk.fileAt(child) == null) {
        contents(machine, child)
            .forEach((path, hash) -> files.put(Path.of(name).resolve(path), hash));
      } else if (!Set.of("LOCK", "owner", "reserve").contains(name) && !name.endsWith(".ready")) {
        files.put(Path.of(name), ByteKind.text(machine.disk, child).hashCode());
      }
    }
    return files;
  }

  private static List<String> setAside(DamageCluster cluster, Machine machine) {
    return machine.disk.list(cluster.directory(GROUP).resolve("set-aside"));
  }

  private static void awaitRebuilt(DamageCluster cluster, Machine machine) {
    cluster.awaitHealthy();
    cluster.await(
        "the old files are deleted",
        () ->
            setAside(cluster, machine).stream()
                .allMatch(name -> name.endsWith(".done") || name.endsWith(".tmp")));
  }

  static Stream<Arguments> everyKindOfByte() {
    return Stream.of(Layout.values())
        .flatMap(layout ->
            Stream.of(ByteKind.values())
                .filter(kind -> kind.existsIn(layout))
                .map(kind -> Arguments.of(layout, kind)));
  }

  @ParameterizedTest
  @MethodSource("everyKindOfByte")
  void returnsToThreeHealthyReplicasWithoutAnOperator(Layout layout, ByteKind kind) {
    DamageCluster cluster = cluster(kind.name().hashCode(), layout, 3).startAndFill();
    Machine damaged = damage(cluster.leader(GROUP), kind);
    Incarnation old = damaged.incarnation(GROUP);
    cluster.write(GROUP, "while one node is down");

    restart(cluster, damaged);
    awaitRebuilt(cluster, damaged);

    boolean hasOtherCopy =
        switch (kind) {
          case NEWEST_SNAPSHOT, ALL_SNAPSHOTS -> true;
          case DEAD_BYTES, TERM_AND_VOTE -> layout == Layout.GROUP_DIRECTORY;
          default -> false;
        };
    assertThat(damaged.incarnation(GROUP).equals(old)).isEqualTo(hasOtherCopy);
    // The repaired node must survive a power cut, and then count toward the quorum.
    damaged.crash();
    damaged.disk.powerCut(0);
    cluster.machines.get((damaged.slot + 1) % 3).crash();
    damaged.start();
    cluster.groups.keySet().forEach(group -> cluster.write(group, "needs the repaired node"));
  }

  @ParameterizedTest
  @EnumSource
  void isOffByDefault(Layout layout) {
    DamageCluster cluster = cluster(1, layout, 3).startAndFill();
    cluster.hostOptions = _ -> {};

    assertRefusedAndUnchanged(
        cluster, damage(cluster.machines.getFirst(), ByteKind.ENTRY), "damaged-log.md");
  }

  @ParameterizedTest
  @EnumSource
  void setsNothingAsideIfTwoOfThreeNodesAreDamaged(Layout layout) {
    DamageCluster cluster = cluster(2, layout, 3).startAndFill();
    // The survivor still believes that it leads when the first query arrives.
    Machine survivor = cluster.leader(GROUP);
    List<Machine> damaged = cluster.machines.stream().filter(one -> one != survivor).toList();
    damaged.forEach(machine -> damage(machine, ByteKind.ENTRY));

    for (Machine machine : damaged) {
      assertRefusedAndUnchanged(cluster, machine, "no leader with a quorum of the other voters");
      assertThat(machine.refusal)
          .extracting(RaftException::reason)
          .isEqualTo(RaftException.Reason.REBUILD_NOT_AGREED);
    }
  }

  @ParameterizedTest
  @EnumSource
  void recoveryStillWorksAfterTwoOfThreeNodesWereRefused(Layout layout) throws IOException {
    DamageCluster cluster = cluster(2, layout, 3).startAndFill();
    List<Machine> damaged = cluster.machines.subList(0, 2);
    damaged.forEach(machine -> damage(machine, ByteKind.ENTRY));
    damaged.forEach(machine -> assertRefusedAndUnchanged(cluster, machine, "no leader"));
    Machine survivor = cluster.machines.get(2);
    survivor.crash();

    new SimulatedDisaster(cluster).run(survivor);
    survivor.start();

    cluster.write(GROUP, "follows every acknowledged write");
    // The recovered group is a new one. Its leader has no say over the old replicas' files.
    damaged.forEach(machine -> assertRefusedAndUnchanged(cluster, machine, "cannot rebuild"));
  }

  @ParameterizedTest
  @EnumSource
  void refusesInGroupsOfOneOrTwoVoters(Layout layout) {
    for (int voters = 1; voters <= 2; voters++) {
      DamageCluster cluster = cluster(3, layout, voters).startAndFill();
      assertRefusedAndUnchanged(
          cluster, damage(cluster.machines.getFirst(), ByteKind.ENTRY), "three voters");
    }
  }

  @Test
  void keepsAHostDirectoryThatHoldsTheOnlyCopyOfAGroup() {
    DamageCluster cluster = cluster(4, Layout.HOST_DIRECTORY, 3).startAndFill();
    Machine machine = cluster.machines.getFirst();
    GroupId local = GroupId.of("local");
    cluster.groups.put(local, new ReferenceGroup(cluster.simulation, local, List.of(0)));
    machine.open();
    cluster.write(local, "only here");

    assertRefusedAndUnchanged(
        cluster, damage(machine, ByteKind.ENTRY), "no peer knows group 'local'");
  }

  @ParameterizedTest
  @EnumSource
  void doesNotRebuildForAMissingSegmentOrAnEmptyDisk(Layout layout) throws IOException {
    DamageCluster cluster = cluster(5, layout, 3).startAndFill();
    Machine machine = cluster.machines.getFirst();
    machine.crash();
    machine.disk.process().delete(machine.flip(ByteKind.ENTRY).getFirst().file());
    assertRefusedAndUnchanged(cluster, machine, "missing");

    machine.crash();
    machine.disk.replaceWith(SimulatedDisk.standalone(new Prng(1)));
    assertRefusedAndUnchanged(cluster, machine, "holds no");
  }

  @ParameterizedTest
  @EnumSource
  void doesNotRebuildIfTheSecondReadSucceeds(Layout layout) {
    DamageCluster cluster = cluster(6, layout, 3).startAndFill();
    Machine machine = damage(cluster.machines.getFirst(), ByteKind.IDENTITY);
    cluster.diskWrapper =
        disk ->
            new ForwardingDisk(disk) {
              private int reads;

              @Override
              public DiskFile open(Path file) throws IOException {
                if (file.endsWith("identity") && ++reads == 2) {
                  machine.flip(ByteKind.IDENTITY);
                }
                return super.open(file);
              }
            };

    machine.start();

    assertThat(machine.refusal).isNull();
    assertThat(setAside(cluster, machine)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void doesNotRebuildForAReadError(Layout layout) {
    DamageCluster cluster = cluster(7, layout, 3).startAndFill();
    cluster.diskWrapper =
        disk ->
            new ForwardingDisk(disk) {
              @Override
              public DiskFile open(Path file) throws IOException {
                throw new IOException("Input/output error");
              }
            };

    assertRefusedAndUnchanged(cluster, cluster.machines.getFirst(), "Input/output error");
    assertThat(cluster.machines.getFirst().refusal).hasMessageNotContaining("rebuild");
  }

  @Test
  void keepsTheOldFilesUntilEveryGroupIsReplaced() {
    DamageCluster cluster = cluster(8, Layout.HOST_DIRECTORY, 3).startAndFill();
    Machine machine = damage(cluster.machines.getFirst(), ByteKind.ENTRY);
    Map<Path, Integer> before = contents(machine, cluster.directory(GROUP));
    ReferenceGroup notOpened = Objects.requireNonNull(cluster.groups.remove(GroupId.of("g1")));

    restart(cluster, machine);
    cluster.awaitHealthy();
    cluster.simulation.run(Duration.ofSeconds(20));
    assertThat(contents(machine, cluster.directory(GROUP).resolve("set-aside/1")))
        .isEqualTo(before);

    cluster.groups.put(notOpened.id, notOpened);
    restart(cluster, machine);
    awaitRebuilt(cluster, machine);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void survivesACrashAtEveryDiskOperation(Layout layout) {
    boolean crashed = true;
    for (int step = 1; crashed; step++) {
      DamageCluster cluster = new DamageCluster(9, layout, 3, 1);
      cluster.hostOptions = host -> host.rebuildFromPeers(Duration.ZERO);
      Machine machine = damage(cluster.startAndFill().machines.getFirst(), ByteKind.ENTRY);
      Map<Path, Integer> before = contents(machine, cluster.directory(GROUP));
      machine.start();
      cluster.simulation.run(Duration.ofSeconds(4));
      machine.files().arm(step, machine::crash);
      keepOpening(cluster, machine);
      cluster.await(
          "the rebuild ends",
          () -> !machine.isUp() || setAside(cluster, machine).equals(List.of("1.done")));
      crashed = !machine.isUp();
      machine.crash();
      if (step % 3 > 0) {
        machine.disk.powerCut(step % 3 == 1 ? 0 : 0.5);
      }

      restart(cluster, machine);
      if (!setAside(cluster, machine).contains("1.done")) {
        assertThat(contents(machine, cluster.directory(GROUP).resolve("set-aside/1")))
            .as("crash at step %d", step)
            .isEqualTo(before);
      }
      awaitRebuilt(cluster, machine);
      assertThat(setAside(cluster, machine)).contains("1.done").doesNotContain("2.done");
    }
  }

  @ParameterizedTest
  @EnumSource
  void rebuildsAgainIfTheNewFilesAreCorruptedButAtMostThreeTimes(Layout layout) {
    DamageCluster cluster = cluster(10, layout, 3).startAndFill();
    Machine machine = cluster.machines.getFirst();
    for (int rebuild = 0; rebuild < 3; rebuild++) {
      restart(cluster, damage(machine, ByteKind.IDENTITY));
    }
    awaitRebuilt(cluster, machine);

    assertRefusedAndUnchanged(cluster, damage(machine, ByteKind.IDENTITY), "rebuilt 3 times");
  }

  @ParameterizedTest
  @CsvSource({
    "GROUP_DIRECTORY,true",
    "GROUP_DIRECTORY,false",
    "HOST_DIRECTORY,true",
    "HOST_DIRECTORY,false"
  })
  void restoresOverDurableStateOnlyAfterTheLeaderAgrees(Layout layout, boolean hasSnapshots) {
    DamageCluster cluster = cluster(11, layout, 3);
    Map<String, DurableHashingStateMachine> stores = new TreeMap<>();
    cluster.stateMachines =
        (group, slot) ->
            stores.computeIfAbsent(
                group.id + "@" + slot, _ -> new DurableHashingStateMachine(group, slot));
    if (hasSnapshots) {
      cluster.startAndFill();
    } else {
      cluster.machines.forEach(Machine::start);
      cluster.awaitHealthy();
    }
    DurableHashingStateMachine store = Objects.requireNonNull(stores.get("g0@0"));
    Machine machine = damage(cluster.machines.get(0), ByteKind.IDENTITY);
    int writes = store.writes;
    cluster.machines.get(1).crash();
    assertRefusedAndUnchanged(cluster, machine, "no leader");
    assertThat(store.writes).isEqualTo(writes);

    cluster.machines.get(1).start();
    assertThat(keepOpening(cluster, machine)).as("%s", machine).isTrue();
    restart(cluster, machine);
    awaitRebuilt(cluster, machine);

    assertThat(store.restores).isPositive();
    assertThat(store.query("")).isEqualTo(cluster.acknowledged(GROUP));
  }

  @ParameterizedTest
  @EnumSource
  void rebuildsTwoOfFiveNodesAtOnce(Layout layout) {
    DamageCluster cluster = cluster(12, layout, 5).startAndFill();
    List<Machine> damaged = cluster.machines.subList(0, 2);
    damaged.forEach(machine -> damage(machine, ByteKind.ENTRY).start());

    damaged.forEach(machine -> assertThat(keepOpening(cluster, machine)).isTrue());

    damaged.forEach(machine -> awaitRebuilt(cluster, machine));
  }
}
