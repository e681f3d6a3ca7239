package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ScrubStatus;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Corrupts the files of running nodes, which must repair them without a peer or an operator.
class RunningNodeRepairTest {
  private static final GroupId OTHER_GROUP = GroupId.of("g1");

  static Stream<Arguments> everyKindOfByte() {
    return Stream.of(Layout.values())
        .flatMap(layout ->
            Stream.of(ByteKind.values())
                .filter(kind -> kind.existsIn(layout))
                .map(kind -> Arguments.of(layout, kind)));
  }

  static Stream<Arguments> everyKindOfByteOfASoleVoter() {
    // The shared log of a host without peers has no peer record.
    return everyKindOfByte()
        .filter(one -> !List.of(one.get()).equals(List.of(Layout.HOST_DIRECTORY, ByteKind.PEERS)));
  }

  @ParameterizedTest
  @MethodSource("everyKindOfByte")
  @Tag("slow")
  void followerAndLeaderRepairEveryKindOfByte(Layout layout, ByteKind kind) {
    DamageCluster cluster = new DamageCluster(1, layout).startAndFill();
    List<Machine> victims = List.of(follower(cluster), cluster.leader(GROUP));
    for (Machine victim : victims) {
      awaitLastSave(cluster);
      awaitRepairs(cluster, victim, victim.flip(kind).size());
      cluster.awaitHealthy();
    }
    victims.forEach(victim -> assertRestartsIntact(cluster, victim));
  }

  @ParameterizedTest
  @MethodSource("everyKindOfByteOfASoleVoter")
  void soleVoterRepairsEveryKindOfByte(Layout layout, ByteKind kind) {
    DamageCluster cluster = new DamageCluster(2, layout, 1, 2).startAndFill();
    Machine voter = cluster.leader(GROUP);
    awaitLastSave(cluster);
    awaitRepairs(cluster, voter, voter.flip(kind).size());
    assertRestartsIntact(cluster, voter);
  }

  @ParameterizedTest
  @EnumSource
  void idleGroupRepairsItsLastEntryOnAllNodesAtOnce(Layout layout) {
    DamageCluster cluster = new DamageCluster(3, layout).startAndFill();
    writeLastEntry(cluster);
    cluster.machines.forEach(machine -> machine.flip(ByteKind.ENTRY));
    cluster.machines.forEach(machine -> awaitRepairs(cluster, machine, 1));
    cluster.machines.forEach(Machine::start);
    cluster.machines.forEach(machine -> assertRestartsIntact(cluster, machine));
  }

  @ParameterizedTest
  @EnumSource
  void restartedFollowerRepairsWithoutANewWrite(Layout layout) {
    DamageCluster cluster = new DamageCluster(4, layout).startAndFill();
    writeLastEntry(cluster);
    Machine follower = follower(cluster);
    follower.start();
    cluster.simulation.run(Duration.ofSeconds(5));
    awaitRepairs(cluster, follower, follower.flip(ByteKind.ENTRY).size());
    assertRestartsIntact(cluster, follower);
  }

  @ParameterizedTest
  @EnumSource
  void firstEntryAfterARepairCanBeOverwritten(Layout layout) {
    DamageCluster cluster = new DamageCluster(5, layout).startAndFill();
    writeLastEntry(cluster);
    Machine old = cluster.leader(GROUP);
    awaitRepairs(cluster, old, old.flip(ByteKind.ENTRY).size());
    for (int peer = 1; peer < 3; peer++) {
      cluster.network.block(old.slot, (old.slot + peer) % 3, true);
      cluster.network.block((old.slot + peer) % 3, old.slot, true);
    }
    assertThat(cluster.get(() -> old.node(GROUP).propose("overwritten")))
        .isInstanceOf(Outcome.Unknown.class);
    cluster.simulation.run(cluster.network::heal);
    cluster.awaitHealthy();
    assertRestartsIntact(cluster, old);
  }

  /// A start may refuse corrupt bytes that the repair has not removed yet. This test therefore
  /// restores the flipped bit after the power cut, so that only the repair's own writes are judged.
  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void powerCutAtAnyStepOfALogRepairLosesNothing(Layout layout) {
    int step = 0;
    boolean crashed;
    do {
      DamageCluster cluster = new DamageCluster(++step, layout, 1, 2).startAndFill();
      writeLastEntry(cluster);
      Machine voter = cluster.leader(GROUP);
      ByteKind.Location at = voter.flip(ByteKind.ENTRY).getFirst();
      crashed = cutPowerDuringRepair(cluster, voter, step);
      var file = voter.disk.fileAt(at.file());
      if (file != null) {
        file.damage(at.offset(), new byte[] {4}, true);
      }
      assertRestartsIntact(cluster, voter);
    } while (crashed);
    assertThat(step).isGreaterThan(10);
  }

  @Test
  void powerCutWhileRepairingTheVoteLeavesItsCopyUntouched() {
    for (int step = 1; step <= 3; step++) {
      DamageCluster cluster = new DamageCluster(step, Layout.GROUP_DIRECTORY, 1, 1).startAndFill();
      writeLastEntry(cluster);
      Machine voter = cluster.leader(GROUP);
      awaitLastSave(cluster);
      Path copy = cluster.directory(GROUP).resolve("ballot.copy");
      String before = ByteKind.text(voter.disk, copy);
      voter.flip(ByteKind.TERM_AND_VOTE);
      assertThat(cutPowerDuringRepair(cluster, voter, step)).isEqualTo(step < 3);
      assertThat(ByteKind.text(voter.disk, copy)).isEqualTo(before);
      voter.start();
      cluster.awaitHealthy();
    }
  }

  @ParameterizedTest
  @EnumSource
  void leaderRepairsEntriesThatAFollowerNeeds(Layout layout) {
    DamageCluster cluster = withoutScrubbingOrCache(layout).startAndFill();
    Machine lagging = lagBehindLastEntry(cluster);
    Machine leader = cluster.leader(GROUP);
    leader.flip(ByteKind.ENTRY);
    lagging.start();
    awaitRepairs(cluster, leader, 1);
    cluster.awaitHealthy();
  }

  @ParameterizedTest
  @EnumSource
  void leaderHaltsIfItsLogStaysUnreadable(Layout layout) {
    DamageCluster cluster = withoutScrubbingOrCache(layout);
    ReadFaults faults = new ReadFaults(cluster);
    Machine lagging = lagBehindLastEntry(cluster.startAndFill());
    RaftNode<String, Long> leader = cluster.leader(GROUP).node(GROUP);
    faults.failing = cluster.leader(GROUP).files();
    lagging.start();
    cluster.simulation.run(Duration.ofSeconds(20));
    assertThat(cluster.get(leader::status).haltedBecause()).isNull();
    cluster.simulation.run(Duration.ofSeconds(20));
    assertThat(cluster.get(leader::status).haltedBecause()).contains("which a follower needs");
  }

  @ParameterizedTest
  @EnumSource
  void leaderWithoutSnapshotsHaltsAloneIfAFollowerNeedsACorruptEntry(Layout layout) {
    DamageCluster cluster = withoutScrubbingOrCache(layout);
    cluster.stateMachines =
        (group, slot) -> new WithoutSnapshots(new HashingStateMachine(group, slot));
    Machine lagging = lagBehindLastEntry(cluster.startAndFill());
    Machine host = cluster.leader(GROUP);
    RaftNode<String, Long> leader = host.node(GROUP);
    host.flip(ByteKind.ENTRY);
    lagging.start();
    cluster.simulation.run(Duration.ofSeconds(5));
    assertThat(cluster.get(leader::status).haltedBecause()).contains("which a follower needs");
    assertThat(cluster.get(host.node(OTHER_GROUP)::status).haltedBecause()).isNull();
    cluster.write(GROUP, "served by the other two");
  }

  @Test
  void cleanerRepairsACorruptEntryWithASnapshotOfItsOwnerOnly() {
    DamageCluster cluster = new DamageCluster(7, Layout.HOST_DIRECTORY, 1, 3);
    cluster.hostOptions = builder -> builder.scrubBytesPerSecond(0);
    Machine host = cluster.startAndFill().leader(GROUP);
    host.flip(ByteKind.ENTRY);
    for (int i = 0; i < 60; i++) {
      cluster.write(OTHER_GROUP, "x".repeat(15_000));
      cluster.get(host.node(OTHER_GROUP)::snapshot);
    }
    awaitRepairs(cluster, host, 1);
    assertThat(cluster.get(host.node(GroupId.of("g2"))::status).snapshots().newest()).isNull();
    host.start();
    cluster.awaitHealthy();
  }

  @Test
  void closedOwnerBlocksTheRepairButNotOtherGroups() {
    DamageCluster cluster = new DamageCluster(8, Layout.HOST_DIRECTORY, 1, 2).startAndFill();
    Machine host = cluster.leader(GROUP);
    cluster.get(host.node(GROUP)::closeAsync);
    host.flip(ByteKind.ENTRY);
    awaitPasses(cluster, host, 2);
    assertThat(status(host).problems())
        .singleElement()
        .asString()
        .contains("'g0' blocks the repair", "not running");
    assertThat(cluster.get(host.node(OTHER_GROUP)::status).service().failures())
        .anyMatch(one -> one.work().equals("repair") && one.lastError().contains("not running"));
    cluster.write(OTHER_GROUP, "still served");
  }

  @ParameterizedTest
  @EnumSource
  void reportsThatAStateMachineWithoutSnapshotsCannotRepair(Layout layout) {
    DamageCluster cluster = new DamageCluster(9, layout, 1, 2);
    cluster.stateMachines =
        (group, slot) -> new WithoutSnapshots(new HashingStateMachine(group, slot));
    Machine voter = cluster.startAndFill().leader(GROUP);
    voter.flip(ByteKind.ENTRY);
    awaitPasses(cluster, voter, 2);
    assertThat(status(voter).problems())
        .singleElement()
        .asString()
        .contains("does not support snapshots");
    cluster.awaitHealthy();
  }

  @ParameterizedTest
  @EnumSource
  void readErrorsAndSingleMisreadsRepairNothing(Layout layout) {
    DamageCluster cluster = new DamageCluster(10, layout, 1, 2);
    ReadFaults faults = new ReadFaults(cluster);
    Machine voter = cluster.startAndFill().leader(GROUP);
    faults.failing = voter.files();
    awaitPasses(cluster, voter, 1);
    assertThat(status(voter).readErrors()).isPositive();
    assertThat(status(voter).problems())
        .isNotEmpty()
        .allMatch(problem -> problem.contains("cannot be read"));

    faults.failing = null;
    faults.misreadOnce = true;
    awaitPasses(cluster, voter, 2);
    assertThat(faults.misreadOnce).isFalse();
    assertThat(status(voter).problems()).isEmpty();
    assertThat(status(voter).repairedFiles()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "HOST_DIRECTORY,ENTRY",
    "HOST_DIRECTORY,IDENTITY",
    "HOST_DIRECTORY,NEWEST_SNAPSHOT",
    "GROUP_DIRECTORY,ENTRY",
    "GROUP_DIRECTORY,TERM_AND_VOTE"
  })
  void repairsASectorThatStaysUnreadable(Layout layout, ByteKind kind) {
    DamageCluster cluster = new DamageCluster(16, layout, 1, 2);
    Machine voter = cluster.startAndFill().leader(GROUP);
    awaitLastSave(cluster);
    ByteKind.Location at = voter.flip(kind).getFirst();
    Objects.requireNonNull(voter.disk.fileAt(at.file())).makeUnreadable(at.offset());

    awaitRepairs(cluster, voter, 1);

    assertThat(status(voter).readErrors()).isGreaterThanOrEqualTo(3);
    assertRestartsIntact(cluster, voter);
  }

  @Test
  void namesTheRemedyIfARemovedReplicaBlocksTheRepair() {
    DamageCluster cluster = new DamageCluster(17, Layout.HOST_DIRECTORY).startAndFill();
    Machine removed = follower(cluster);
    RaftNode<String, Long> leader = cluster.leader(GROUP).node(GROUP);
    cluster.get(() -> leader.admin().remove(removed.id));
    removed.start();
    cluster.await(
        "the replica learns of its removal",
        () -> cluster.get(removed.node(GROUP)::status).removedAt().isPresent());

    assertBlocksUntilDestroyed(cluster, removed, "was removed from the group. Destroy");
  }

  @Test
  void namesTheRemedyIfTheLeftoverOfADestroyedGroupBlocksTheRepair() {
    DamageCluster cluster = new DamageCluster(18, Layout.HOST_DIRECTORY).startAndFill();
    Machine leftover = cluster.machines.getFirst();
    leftover.crash();
    cluster.machines.subList(1, 3).forEach(machine -> destroy(cluster, machine));
    leftover.start();

    assertBlocksUntilDestroyed(cluster, leftover, "destroyed or recovered without this replica");
  }

  private static void assertBlocksUntilDestroyed(
      DamageCluster cluster, Machine machine, String remedy) {
    machine.flip(ByteKind.ENTRY);
    awaitPasses(cluster, machine, 2);
    assertThat(status(machine).problems()).singleElement().asString().contains("'g0'", remedy);

    destroy(cluster, machine);
    awaitRepairs(cluster, machine, 1);
  }

  private static void destroy(DamageCluster cluster, Machine machine) {
    var id = Objects.requireNonNull(cluster.get(machine.node(GROUP)::status).founding().founding());
    cluster.get(
        () -> machine.node(OTHER_GROUP).admin().groups().destroy(GROUP, id, List.of(machine.id)));
  }

  @Test
  void slowRepairReportsTheStepThatItWaitsFor() {
    DamageCluster cluster = new DamageCluster(19, Layout.HOST_DIRECTORY, 1, 1).startAndFill();
    Machine host = cluster.leader(GROUP);
    host.disk.full(true);
    host.flip(ByteKind.BLOCK_HEADER);

    cluster.simulation.run(Duration.ofSeconds(90));
    assertThat(status(host).problems()).singleElement().asString().contains("need free space");

    host.disk.full(false);
    awaitRepairs(cluster, host, 1);
  }

  @Test
  void readErrorWhileSendingASnapshotDoesNotMarkItCorrupt() {
    DamageCluster cluster = new DamageCluster(11, Layout.HOST_DIRECTORY);
    ReadFaults faults = new ReadFaults(cluster);
    Machine lagging = lagBehindLastEntry(cluster.startAndFill());
    Machine leader = cluster.leader(GROUP);
    for (int i = 0; i < 2; i++) {
      cluster.write(GROUP, "compacted");
      cluster.get(leader.node(GROUP)::snapshot);
    }
    cluster.write(GROUP, "after the snapshots");
    long newest = newestSnapshot(cluster, leader);
    // The leader would give way to this follower, which still has the entries.
    cluster.machines.get(3 - leader.slot - lagging.slot).crash();
    faults.failing = leader.files();
    lagging.start();
    cluster.simulation.run(Duration.ofSeconds(3));
    faults.failing = null;
    cluster.write(GROUP, "needs the lagging member");
    assertThat(newestSnapshot(cluster, lagging)).isEqualTo(newest);
  }

  @ParameterizedTest
  @EnumSource
  void findsCorruptionBeyondTheFirstStepOfALargeSegment(Layout layout) {
    DamageCluster cluster = new DamageCluster(14, layout, 1, 1);
    cluster.storageOptions = StorageOptions.defaults();
    Machine voter = cluster.startAndFill().leader(GROUP);
    for (int i = 0; i < 4; i++) {
      cluster.write(GROUP, "x".repeat(600_000));
    }
    writeLastEntry(cluster);
    awaitRepairs(cluster, voter, voter.flip(ByteKind.ENTRY).size());
    assertRestartsIntact(cluster, voter);
  }

  @Test
  void scrubberDoesNotWakeQuiescentGroups() {
    DamageCluster cluster = new DamageCluster(15, Layout.HOST_DIRECTORY);
    RecordedMetrics metrics = new RecordedMetrics();
    cluster.hostOptions = builder -> builder.metrics((_, _) -> metrics);
    Machine host = cluster.startAndFill().leader(GROUP);
    cluster.simulation.run(Duration.ofMinutes(1));
    metrics.values.clear();
    awaitPasses(cluster, host, 2);
    // Every iteration of a node's event loop would publish other metrics.
    assertThat(metrics.values)
        .containsOnlyKeys("bowline.scrub.passes.total", "bowline.scrub.verified.bytes");
  }

  @Test
  void rejectsInvalidScrubSettings() {
    assertThatThrownBy(RaftHost.builder().scrubBytesPerSecond(-1).scrubPause(Duration.ZERO)::open)
        .hasMessageContainingAll("scrubBytesPerSecond=-1", "scrubPause");
  }

  @Test
  void scrubberKeepsItsRateLimit() {
    DamageCluster cluster = new DamageCluster(12, Layout.HOST_DIRECTORY, 1, 1);
    cluster.hostOptions =
        builder -> builder.scrubBytesPerSecond(64 << 10).scrubPause(Duration.ofMillis(1));
    Machine host = cluster.startAndFill().leader(GROUP);
    long before = status(host).verifiedBytes();
    cluster.simulation.run(Duration.ofSeconds(20));
    assertThat(status(host).verifiedBytes() - before).isBetween(5L << 16, 21L << 16);
  }

  @ParameterizedTest
  @EnumSource
  void reportsARepairThroughEventsAndMetrics(Layout layout) {
    DamageCluster cluster = new DamageCluster(13, layout, 1, 1);
    RecordedMetrics metrics = new RecordedMetrics();
    cluster.hostOptions = builder -> builder.metrics((_, _) -> metrics);
    Machine host = cluster.startAndFill().leader(GROUP);
    List<String> events = new ArrayList<>();
    cluster.simulation.run(() ->
        host.node(GROUP).admin().events(event -> events.add(event.kind() + " " + event.text())));
    Path file = host.flip(ByteKind.ENTRY).getFirst().file();
    cluster.await(
        "the gauge rises",
        () -> metrics.values.getOrDefault("bowline.scrub.corrupt.files", 0L) == 1);
    awaitRepairs(cluster, host, 1);
    awaitPasses(cluster, host, 1);

    assertThat(events)
        .anyMatch(text -> text.startsWith("DISK " + file + " is corrupt"))
        .contains("DISK repaired the corruption in " + file);
    assertThat(metrics.values)
        .containsEntry("bowline.scrub.corrupt.files", 0L)
        .containsEntry("bowline.scrub.repairs.total", 1L)
        .containsEntry("bowline.scrub.passes.total", status(host).passes())
        .containsEntry("bowline.scrub.verified.bytes", status(host).verifiedBytes());
  }

  private static DamageCluster withoutScrubbingOrCache(Layout layout) {
    DamageCluster cluster = new DamageCluster(6, layout);
    cluster.hostOptions =
        builder -> builder.scrubBytesPerSecond(0).cacheBytes(0).quiesceAfter(Duration.ofSeconds(1));
    return cluster;
  }

  private static long newestSnapshot(DamageCluster cluster, Machine machine) {
    return Objects.requireNonNull(cluster.get(machine.node(GROUP)::status).snapshots().newest())
        .index();
  }

  private static Machine follower(DamageCluster cluster) {
    return cluster.machines.get((cluster.leader(GROUP).slot + 1) % 3);
  }

  /// Makes [ByteKind#ENTRY] the group's last entry, and waits until the log is idle.
  private static void writeLastEntry(DamageCluster cluster) {
    cluster.write(GROUP, DamageCluster.LIVE_COMMAND);
    cluster.simulation.run(Duration.ofSeconds(2));
  }

  /// Lets the logs record their ends, which would otherwise overwrite damage to a metadata file.
  private static void awaitLastSave(DamageCluster cluster) {
    cluster.simulation.run(Duration.ofSeconds(7));
  }

  /// Returns a stopped follower that lacks [ByteKind#ENTRY].
  private static Machine lagBehindLastEntry(DamageCluster cluster) {
    Machine lagging = follower(cluster);
    lagging.crash();
    writeLastEntry(cluster);
    cluster.write(GROUP, "evicts the previous entry from the cache");
    return lagging;
  }

  /// Returns false if the repair needed fewer disk changes than `step`.
  private static boolean cutPowerDuringRepair(DamageCluster cluster, Machine machine, int step) {
    machine.files().arm(step, machine::crash);
    cluster.await(
        "a crash or a repair", () -> !machine.isUp() || status(machine).repairedFiles() > 0);
    boolean interrupted = !machine.isUp();
    machine.crash();
    machine.disk.powerCut(0.5);
    return interrupted;
  }

  private static ScrubStatus status(Machine machine) {
    return machine.host().scrubStatus();
  }

  private static void awaitPasses(DamageCluster cluster, Machine machine, int count) {
    long goal = status(machine).passes() + count;
    cluster.await("the scrubber completes pass " + goal, () -> status(machine).passes() >= goal);
  }

  /// One new snapshot can replace two corrupt ones, of which the scrubber then counts only one.
  private static void awaitRepairs(DamageCluster cluster, Machine machine, int corruptFiles) {
    cluster.await("a file is repaired", () -> status(machine).repairedFiles() > 0);
    cluster.simulation.run(Duration.ofSeconds(2));
    assertThat(status(machine).problems()).isEmpty();
    assertThat(status(machine).repairedFiles()).isLessThanOrEqualTo(corruptFiles);
  }

  /// Cuts the power, and checks that neither the start nor a full pass finds corruption.
  private static void assertRestartsIntact(DamageCluster cluster, Machine machine) {
    machine.crash();
    machine.disk.powerCut(0);
    machine.start();
    assertThat(machine.refusal).isNull();
    cluster.awaitHealthy();
    awaitPasses(cluster, machine, 1);
    assertThat(status(machine).problems()).isEmpty();
    assertThat(status(machine).repairedFiles()).isZero();
  }

  /// Makes reads fail or return a wrong byte, without changing any file.
  private static final class ReadFaults {
    @Nullable Disk failing;
    boolean misreadOnce;

    ReadFaults(DamageCluster cluster) {
      cluster.diskWrapper =
          real ->
              new ForwardingDisk(real) {
                @Override
                public DiskFile open(Path path) throws IOException {
                  return withFaults(real, super.open(path));
                }
              };
    }

    private DiskFile withFaults(Disk owner, DiskFile real) {
      return new ForwardingDiskFile(real) {
        @Override
        public int read(ByteBuffer target, long position) throws IOException {
          if (owner.equals(failing)) {
            throw new IOException("Input/output error");
          }
          int count = super.read(target, position);
          if (misreadOnce) {
            misreadOnce = false;
            target.put(0, (byte) ~target.get(0));
          }
          return count;
        }
      };
    }
  }
}
