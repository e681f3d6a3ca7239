package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that a slow disk is told from a stalled one, and loses its leaders only if the other disks
/// are faster and their calls wait for it. The election timeout is one second.
class SlowDiskTest {
  private final List<SlowDisk> disks = new ArrayList<>();
  private final List<Boolean> healthReports = new ArrayList<>();
  private final List<Long> newTerms = new ArrayList<>();
  private DamageCluster cluster;
  private boolean balancesLeaders;

  /// Whether the state is in a database that cannot hold writes.
  private boolean waitsForLog;

  @ParameterizedTest
  @CsvSource({
    "GROUP_DIRECTORY, 450, false",
    "GROUP_DIRECTORY, 450, true",
    "GROUP_DIRECTORY, 600, false",
    "GROUP_DIRECTORY, 600, true",
    "HOST_DIRECTORY, 600, false",
    "HOST_DIRECTORY, 600, true"
  })
  void slowDisksKeepTheLeaderAndStillSave(Layout layout, int fsyncMillis, boolean pauses) {
    start(layout);
    disks.forEach(disk -> disk.fsyncMillis = fsyncMillis);
    Prng random = cluster.simulation.random("pauses");

    long end = cluster.simulation.now() + Duration.ofMinutes(2).toNanos();
    while (cluster.simulation.now() < end) {
      cluster.write(GROUP, "x");
      run(pauses ? random.nextInt(200, 2_000) : 0);
    }

    assertThat(newTerms).isEmpty();
    assertThat(healthReports).isEmpty();
    assertThat(disks).allSatisfy(disk -> assertThat(disk.saves).isBetween(23, 25));
  }

  /// Confirms the multiples in `configuration.md`: five, and twelve in a host directory.
  @ParameterizedTest
  @CsvSource({"GROUP_DIRECTORY, 195", "HOST_DIRECTORY, 82"})
  void newSegmentsDoNotStallADiskWithinTheDocumentedLimit(Layout layout, int fsyncMillis) {
    writeAcrossSegments(layout, fsyncMillis);

    assertThat(newTerms).isEmpty();
    assertThat(healthReports).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"GROUP_DIRECTORY, 350", "HOST_DIRECTORY, 180"})
  void newSegmentsStallASlowerDisk(Layout layout, int fsyncMillis) {
    writeAcrossSegments(layout, fsyncMillis);

    assertThat(healthReports).contains(false);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void hungDiskCostsTheLeadershipAfterOneAndAHalfTimeouts(boolean hangsInASave) {
    start(Layout.GROUP_DIRECTORY);
    Machine leader = cluster.leader(GROUP);
    SlowDisk disk = disks.get(leader.slot);
    writeJustAfterASave(disk);
    disk.fsyncMillis = 60_000;
    if (hangsInASave) {
      awaitSave(disk);
    }

    cluster.simulation.run(() -> {
      var _ = leader.node(GROUP).propose("x");
    });
    run(1_700);

    assertThat(newTerms).hasSize(1);
    assertThat(leader.node(GROUP).isLeader()).isFalse();
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void leaderWithTheOnlySlowDiskStaysIfItsCallsDoNotWait(Layout layout) {
    start(layout);
    // A save takes two fsyncs, which must not count as a stall. An entry can wait for three.
    disks.get(cluster.leader(GROUP).slot).fsyncMillis = 700;

    writeSteadily(List.of(GROUP), 60);

    assertThat(newTerms).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void leaderWithTheOnlySlowDiskGivesWayOnce(Layout layout) {
    waitsForLog = true;
    start(layout);
    Machine slow = cluster.leader(GROUP);
    disks.get(slow.slot).fsyncMillis = 950;

    writeSteadily(List.of(GROUP), 3);
    assertThat(slow.node(GROUP).isLeader()).isFalse();
    writeSteadily(List.of(GROUP), 60);

    assertThat(newTerms).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void equallySlowDisksKeepTheLeaderUnderSteadyWrites(Layout layout) {
    waitsForLog = true;
    start(layout);
    disks.forEach(disk -> disk.fsyncMillis = 950);

    writeSteadily(List.of(GROUP), 120);

    assertThat(newTerms).isEmpty();
  }

  /// The disk is slow only while its replica leads, so only the penalty delays the return.
  @Test
  void higherPriorityBringsASlowLeaderBackOnceForEachPenalty() {
    waitsForLog = true;
    start(Layout.GROUP_DIRECTORY);
    Machine preferred = cluster.leader(GROUP);
    cluster.get(() -> preferred.node(GROUP).admin().describe(preferred.id, 1, List.of()));
    List<Integer> secondsAway = new ArrayList<>();

    for (int round = 0; round < 3; round++) {
      disks.get(preferred.slot).fsyncMillis = 950;
      writeSteadily(List.of(GROUP), 3);
      disks.get(preferred.slot).fsyncMillis = 0;
      long since = cluster.simulation.now();
      cluster.await("the preferred voter leads", preferred.node(GROUP)::isLeader);
      secondsAway.add((int) Duration.ofNanos(cluster.simulation.now() - since).toSeconds());
      run(1_000);
    }

    assertThat(secondsAway.get(0)).isBetween(18, 20);
    assertThat(secondsAway.get(1)).isBetween(38, 40);
    assertThat(secondsAway.get(2)).isBetween(78, 80);
    assertThat(newTerms).hasSize(6);
  }

  @Test
  void groupQuiescesAfterThePenaltyOfItsSlowLeader() {
    waitsForLog = true;
    start(Layout.GROUP_DIRECTORY);
    SlowDisk disk = disks.get(cluster.leader(GROUP).slot);
    disk.fsyncMillis = 950;
    writeSteadily(List.of(GROUP), 3);
    disk.fsyncMillis = 0;
    run(25_000);
    List<Message> sent = new ArrayList<>();
    cluster.network.onSend((_, _, message) -> sent.add(message));

    run(5_000);

    assertThat(newTerms).hasSize(1);
    assertThat(sent).isEmpty();
  }

  /// Two of the nine groups are quiet, so the host looks able to serve in those.
  @ParameterizedTest
  @CsvSource({"/data, 0", "/data/g0, 3"})
  void balancerAvoidsAHostWithASlowDiskButNotWithOneSlowReplica(String slowPath, int leaders) {
    balancesLeaders = true;
    start(Layout.GROUP_DIRECTORY, 9, 1 << 20);
    List<GroupId> busy = cluster.groups.keySet().stream().limit(7).toList();
    RaftHost host = cluster.machines.get(2).host();
    cluster.get(() -> host.drain(Duration.ofMinutes(1), _ -> {}));
    run(70_000); // The balancer moves no group twice within a minute.
    disks.get(2).slowDirectory = slowPath;
    disks.get(2).fsyncMillis = 2_000;
    writeSteadily(busy, 10);
    newTerms.clear();

    cluster.simulation.run(host::undrain);
    writeSteadily(busy, 20);

    assertThat(host.groups().values()).filteredOn(RaftNode::isLeader).hasSize(leaders);
    assertThat(newTerms).hasSize(leaders);
  }

  @Test
  void quiescentReplicaServesAgainAfterAStalledSaveWithoutWakingItsGroup() {
    start(Layout.GROUP_DIRECTORY);
    Machine follower = cluster.machines.get((cluster.leader(GROUP).slot + 1) % 3);
    SlowDisk disk = disks.get(follower.slot);
    writeJustAfterASave(disk);
    disk.fsyncMillis = 2_000;
    awaitSave(disk);
    List<Message> sent = new ArrayList<>();
    cluster.network.onSend((_, _, message) -> sent.add(message));

    cluster.get(follower.node(GROUP)::status); // makes the node notice the save
    run(1_900);
    assertThat(healthReports).isEmpty();
    run(200);
    assertThat(healthReports).containsExactly(false);

    run(2_100);
    assertThat(healthReports).containsExactly(false, true);
    assertThat(sent).isEmpty();
  }

  /// Fills many segments, so that their starts coincide with saves, with compaction, and in a host
  /// directory with another group's writes.
  private void writeAcrossSegments(Layout layout, int fsyncMillis) {
    start(layout, layout == Layout.HOST_DIRECTORY ? 2 : 1, 64 << 10);
    for (SlowDisk disk : disks) {
      disk.fsyncMillis = fsyncMillis;
      disk.delaysBlockingFsyncs = true;
    }
    Prng random = cluster.simulation.random("pauses");
    for (int i = 0; i < 120; i++) {
      for (GroupId group : cluster.groups.keySet()) {
        Machine leader = cluster.leader(group);
        cluster.simulation.run(() -> {
          var _ = leader.node(group).propose("x".repeat(15_000));
        });
        run(random.nextInt(10 * fsyncMillis));
      }
    }
    cluster.awaitHealthy();
    assertThat(disks).allSatisfy(disk -> assertThat(disk.renamedSegments).isGreaterThan(20));
  }

  /// Proposes five commands a second to each group, without waiting for their outcomes.
  private void writeSteadily(List<GroupId> groups, int seconds) {
    for (int i = 0; i < 5 * seconds; i++) {
      for (GroupId group : groups) {
        RaftNode<String, Long> leader = cluster.leader(group).node(group);
        cluster.simulation.run(() -> {
          var _ = leader.propose("x");
        });
      }
      run(200);
    }
  }

  private void start(Layout layout) {
    start(layout, 1, 1 << 20);
  }

  private void start(Layout layout, int groups, int segmentBytes) {
    cluster = new DamageCluster(1, layout, 3, groups);
    cluster.storageOptions = DamageCluster.OPTIONS.withSegmentBytes(segmentBytes);
    if (waitsForLog) {
      cluster.stateMachines = DurableHashingStateMachine::new;
    }
    cluster.hostOptions =
        host -> {
          host.quiesceAfter(Duration.ofSeconds(1));
          if (balancesLeaders) {
            host.balanceLeaders();
          }
        };
    SnapshotConfig snapshots = SnapshotConfig.defaults().withEveryLogBytes(segmentBytes);
    cluster.groupOptions = group -> group.snapshots(snapshots).listener(new Recorder());
    for (Machine machine : cluster.machines) {
      cluster.diskWrapper =
          disk -> {
            disks.add(new SlowDisk(disk, machine.slot));
            return disks.get(machine.slot);
          };
      machine.start();
    }
    cluster.awaitHealthy();
    run(10_000);
    healthReports.clear();
    newTerms.clear();
    disks.forEach(disk -> disk.saves = 0);
  }

  /// Leaves the log idle, with its next save about four seconds away.
  private void writeJustAfterASave(SlowDisk disk) {
    cluster.write(GROUP, "x");
    awaitSave(disk);
    cluster.write(GROUP, "x");
    run(1_000);
  }

  private void awaitSave(SlowDisk disk) {
    int before = disk.saves;
    cluster.await("a save begins", () -> disk.saves > before);
  }

  private void run(int millis) {
    cluster.simulation.run(Duration.ofMillis(millis));
  }

  private final class Recorder implements RaftListener {
    @Override
    public void healthChanged(boolean serving) {
      healthReports.add(serving);
    }

    @Override
    public void leadershipGained(long term) {
      newTerms.add(term);
    }
  }

  /// Delays the fsyncs of the log and the vote, and counts the saves of the log's end.
  private final class SlowDisk extends ForwardingDisk {
    private final int slot;
    int fsyncMillis;
    String slowDirectory = "/data";
    int saves;

    /// Counts the segments that began as a prepared or reused file.
    int renamedSegments;

    /// A simulated thread cannot block. If this is set, the time of each blocking fsync instead
    /// delays the next asynchronous one, as if the log's writer had waited for it.
    boolean delaysBlockingFsyncs;

    private long blockedUntil;
    private Executor writer;

    SlowDisk(Disk disk, int slot) {
      super(disk);
      this.slot = slot;
    }

    @Override
    public DiskFile open(Path path) throws IOException {
      return delayed(path, super.open(path));
    }

    @Override
    public DiskFile create(Path path) throws IOException {
      saves += path.endsWith("identity.tmp") ? 1 : 0;
      return delayed(path, super.create(path));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
      renamedSegments += to.toString().endsWith(".log") ? 1 : 0;
      super.rename(from, to);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
      recordBlockingFsync(directory);
      super.syncDirectory(directory);
    }

    private void recordBlockingFsync(Path path) {
      // The writer shares no lock with a snapshot, or with the removal of a group's old segment.
      boolean isIndependent =
          path.toString().contains("snapshots")
              || (path.endsWith("log") && !Objects.equals(cluster.simulation.running(), writer));
      if (delaysBlockingFsyncs && !isIndependent) {
        blockedUntil = endOfNextFsync();
      }
    }

    private long endOfNextFsync() {
      long start = Math.max(cluster.simulation.now(), blockedUntil);
      return start + Duration.ofMillis(fsyncMillis).toNanos();
    }

    private DiskFile delayed(Path path, DiskFile file) {
      return new ForwardingDiskFile(file) {
        @Override
        public void force() throws IOException {
          recordBlockingFsync(path);
          file.force();
        }

        @Override
        public void force(Completion done) {
          saves += path.endsWith("ballot") ? 1 : 0;
          if (fsyncMillis == 0 || !path.startsWith(slowDirectory)) {
            file.force(done);
            return;
          }
          Simulation simulation = cluster.simulation;
          Executor caller = requireNonNull(simulation.running());
          writer = caller;
          long due = endOfNextFsync();
          simulation.world(due, slot, "slow fsync", () -> caller.execute(() -> file.force(done)));
        }
      };
    }
  }
}
