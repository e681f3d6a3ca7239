package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftListener;
import io.bowline.raft.ServiceStatus;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.harness.ledger.SimulatedDatabase;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.testkit.checks.calls.FaultableDatabase.Corruption;
import io.bowline.raft.testkit.service.Replica;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests what replicas with databases delete, keep and report when their volumes are tight.
@Tag("slow")
class DiskSpacePolicyTest {
  private static final int STATE_BYTES = 4 << 20;
  private static final int INTERVAL_BYTES = 30_000;

  /// Snapshots leave two segments free.
  private static final long LOG_RESERVE_BYTES = 2L * (64 << 10);

  private final Map<Integer, SimulatedDatabase<String, Long>> databases = new TreeMap<>();
  private final Map<Integer, Long> capacities = new TreeMap<>();
  private SnapshotConfig config = SnapshotConfig.defaults().withEveryLogBytes(INTERVAL_BYTES);
  private DamageCluster cluster;
  private int featureLevel = 3;
  private int heldBatchBytes;
  private int copies;
  private int restores;

  private record PaddedState(HashingStateMachine state)
      implements Replica<String, Long>, Snapshottable {
    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      state.apply(batch);
    }

    @Override
    public Long query(String any) {
      return state.count();
    }

    @Override
    public StateSnapshot snapshot() {
      StateSnapshot view = state.snapshot();
      return StateSnapshot.isolated(out -> {
        view.writeTo(out);
        out.write(new byte[STATE_BYTES]);
      });
    }

    @Override
    public void restore(InputStream from) throws IOException {
      state.restore(from);
    }
  }

  private void start(Layout layout) {
    cluster = new DamageCluster(1, layout, 3, 1);
    cluster.initialMembers = members -> members.withFeatureLevel(featureLevel);
    cluster.hostOptions = host -> host.scrubBytesPerSecond(0).rebuildFromPeers(Duration.ZERO);
    cluster.stateMachines =
        (group, slot) -> {
          SimulatedDatabase<String, Long> database =
              databases.computeIfAbsent(
                  slot,
                  _ ->
                      new SimulatedDatabase<>(
                          () -> new PaddedState(new HashingStateMachine(group, slot))));
          database.setHeldBatchBytes(heldBatchBytes);
          return withTrueSize(database.recoverAfterCrash());
        };
    RaftListener counter =
        new RaftListener() {
          @Override
          public void snapshotTaken(long index, long bytes) {
            copies += bytes > STATE_BYTES ? 1 : 0;
          }

          @Override
          public void stateRestored(long index) {
            restores++;
          }
        };
    cluster.groupOptions = group -> group.snapshots(config).listener(counter);
    cluster.machines.forEach(this::start);
    cluster.awaitHealthy();
    writeIntervals(4);
  }

  private void start(Machine machine) {
    cluster.diskWrapper =
        disk ->
            new ForwardingDisk(disk) {
              @Override
              public long usableBytes(Path directory) {
                long capacity = capacities.getOrDefault(machine.slot, 1L << 40);
                return Math.max(0, capacity - machine.disk.bytes());
              }
            };
    machine.start();
  }

  @SuppressWarnings("unchecked") // the proxy has the interfaces of its target
  private Replica<String, Long> withTrueSize(Replica<String, Long> database) {
    return (Replica<String, Long>)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            database.getClass().getInterfaces(),
            (_, method, args) -> {
              if (method.getName().equals("estimatedSnapshotBytes")) {
                return (long) STATE_BYTES;
              }
              try {
                return method.invoke(database, args);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  /// Leaves room for this multiple of the state's size.
  private void leaveFree(Machine machine, double states) {
    capacities.put(
        machine.slot, machine.disk.bytes() + LOG_RESERVE_BYTES + (long) (states * STATE_BYTES));
  }

  private void writeIntervals(int count) {
    for (int i = 0; i < 2 * count; i++) {
      cluster.write(GROUP, "x".repeat(INTERVAL_BYTES / 2));
    }
    runSeconds(1);
  }

  private void runSeconds(int seconds) {
    cluster.simulation.run(Duration.ofSeconds(seconds));
  }

  private Machine follower(int position) {
    return cluster.machines.get((cluster.leader(GROUP).slot + position) % 3);
  }

  private SnapshotOutcome copy(Machine machine) {
    return cluster.get(machine.node(GROUP)::snapshot);
  }

  private static boolean holdsCopy(Machine machine) {
    return machine.disk.bytes() > STATE_BYTES;
  }

  private SimulatedDatabase<String, Long> database(Machine machine) {
    return requireNonNull(databases.get(machine.slot));
  }

  private void damage(Machine machine) {
    database(machine).corrupt(Corruption.TABLE, () -> {});
    cluster.get(() -> machine.node(GROUP).read("count", ReadMode.anyMember()));
  }

  private NodeStatus status(Machine machine) {
    return cluster.get(machine.node(GROUP)::status);
  }

  /// Returns the last error of each kind of failing work.
  private Map<String, String> failures(Machine machine) {
    return status(machine).service().failures().stream()
        .collect(Collectors.toMap(ServiceStatus.Failure::work, ServiceStatus.Failure::lastError));
  }

  @ParameterizedTest
  @CsvSource({"GROUP_DIRECTORY, 0", "GROUP_DIRECTORY, 1", "HOST_DIRECTORY, 0"})
  void nodeThatCanWriteNothingDeletesItsUnreadCopy(Layout layout, int laterIntervals) {
    start(layout);
    Machine full = follower(1);
    cluster.write(GROUP, "after the newest snapshot");
    runSeconds(1);
    copy(full);
    writeIntervals(laterIntervals);
    assertThat(holdsCopy(full)).isTrue();

    full.disk.full(true);
    cluster.write(GROUP, "x".repeat(200_000));
    runSeconds(15);

    assertThat(holdsCopy(full)).isFalse();
    full.disk.full(false);
    start(full);
    cluster.awaitHealthy();
    assertThat(restores).isZero();
  }

  /// A new snapshot would wait for the log, and the log waits for the space of the copy.
  @ParameterizedTest
  @CsvSource({
    "GROUP_DIRECTORY, false, false",
    "GROUP_DIRECTORY, true, false",
    "HOST_DIRECTORY, true, false",
    "GROUP_DIRECTORY, false, true",
    "HOST_DIRECTORY, true, true"
  })
  void fullNodeWithUnstoredEntriesDeletesItsCopy(
      Layout layout, boolean hasWaitingSnapshot, boolean hasRestarted) {
    heldBatchBytes = 1;
    config = hasWaitingSnapshot ? config : config.withEveryLogBytes(10 << 20);
    start(layout);
    Machine leader = cluster.leader(GROUP);
    cluster.write(GROUP, "after the newest snapshot");
    runSeconds(1);
    copy(leader);
    if (hasRestarted) {
      start(leader);
      runSeconds(8);
      cluster.get(() -> cluster.leader(GROUP).node(GROUP).admin().transfer(leader.id));
      cluster.write(GROUP, "first of its term");
    }
    leader.timing.stallUntil(Long.MAX_VALUE / 2);
    cluster.write(GROUP, "stalls");
    cluster.write(GROUP, "x".repeat(400_000));

    leader.disk.leaveFree(0);
    leaveFree(leader, 0);
    leader.timing.endStall();
    runSeconds(1);
    NodeStatus full = status(leader);
    assertThat(full.durableIndex()).isLessThan(full.lastApplied());
    runSeconds(15);

    assertThat(holdsCopy(leader)).isFalse();
    cluster.awaitHealthy();
    start(leader);
    cluster.awaitHealthy();
    assertThat(restores).isZero();
  }

  @Test
  void restartedIdleNodeDeletesItsCopyWhenTheVolumeFills() {
    start(Layout.GROUP_DIRECTORY);
    Machine idle = follower(1);
    copy(idle);
    start(idle);
    runSeconds(20);
    assertThat(holdsCopy(idle)).isTrue();

    leaveFree(idle, 0);
    runSeconds(10);

    assertThat(holdsCopy(idle)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"GROUP_DIRECTORY", "HOST_DIRECTORY"})
  void copyIsDeletedEvenIfNoMetadataSnapshotFitsBesideIt(Layout layout) {
    start(layout);
    Machine idle = follower(1);
    copy(idle);
    start(idle);
    runSeconds(20);

    idle.disk.leaveFree(0);
    leaveFree(idle, 0);
    runSeconds(10);

    assertThat(holdsCopy(idle)).isFalse();
  }

  @Test
  void shortLeaderDeletesACopyThatItHasJustSent() {
    start(Layout.GROUP_DIRECTORY);
    Machine leader = cluster.leader(GROUP);
    damage(follower(1));
    cluster.await("the follower heals", () -> restores == 1);

    leaveFree(leader, 0);
    runSeconds(15);

    assertThat(holdsCopy(leader)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4})
  void fullNodeDeletesANewCopySoonAfterItsGracePeriod(int secondsIntoTick) {
    start(Layout.GROUP_DIRECTORY);
    runSeconds(secondsIntoTick);
    Machine full = follower(1);
    copy(full);
    leaveFree(full, 0);

    runSeconds(4);
    assertThat(holdsCopy(full)).isTrue();
    runSeconds(3);
    assertThat(holdsCopy(full)).isFalse();
  }

  @Test
  void repairFinishesAfterALackOfDescriptorsHasFailedIt() {
    start(Layout.GROUP_DIRECTORY);
    SimulatedDatabase<String, Long> database = database(follower(1));
    database.corrupt(Corruption.MERGE, () -> {});
    database.setLacksDescriptors(true);
    cluster.write(GROUP, "fails on the follower");
    cluster.await("the restore fails", database::hasStopped);

    database.setLacksDescriptors(false);

    cluster.await("the follower heals", () -> restores == 1);
    cluster.awaitHealthy();
  }

  @Test
  void unreadCopyMakesRoomForTheNext() {
    start(Layout.GROUP_DIRECTORY);
    Machine leader = cluster.leader(GROUP);
    leaveFree(leader, 1.35);
    copy(leader);
    cluster.write(GROUP, "between the copies");
    runSeconds(10);

    assertThat(copy(leader)).isInstanceOf(SnapshotOutcome.Taken.class);
  }

  @Test
  void shortLeaderKeepsACopyThatIsBeingSent() {
    config = config.withBytesPerSecond(STATE_BYTES / 16);
    start(Layout.GROUP_DIRECTORY);
    damage(follower(1));
    cluster.await("the copy is written", () -> copies == 1);

    leaveFree(cluster.leader(GROUP), 0);
    leaveFree(follower(2), 0);

    cluster.await("the follower heals", () -> restores == 1);
  }

  @Test
  void shortLeaderDeletesACopyThatItsPeerCannotStore() {
    start(Layout.GROUP_DIRECTORY);
    Machine leader = cluster.leader(GROUP);
    leaveFree(follower(1), 0.5);
    damage(follower(1));
    cluster.await("the copy is written", () -> copies == 1);

    leaveFree(leader, 0);

    cluster.await("the copy is deleted", () -> !holdsCopy(leader));
  }

  @Test
  void absentMemberCatchesUpFromTheLogIfNoCopyFits() {
    start(Layout.GROUP_DIRECTORY);
    cluster.machines.forEach(machine -> leaveFree(machine, 0.9));
    Machine absent = follower(1);
    absent.crash();
    writeIntervals(12);

    start(absent);

    cluster.awaitHealthy();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void followerUnderLoadHealsFromTheFirstCopy(boolean isRestarted) {
    config = config.withBytesPerSecond(STATE_BYTES / 8).withMaxPinnedLogBytes(INTERVAL_BYTES);
    start(Layout.GROUP_DIRECTORY);
    Machine damaged = follower(1);
    if (isRestarted) {
      start(damaged);
      runSeconds(5);
    } else {
      leaveFree(damaged, 1.25);
    }
    damage(damaged);

    for (int i = 0; i < 30 && restores == 0; i++) {
      writeIntervals(1);
    }

    assertThat(restores).isOne();
    assertThat(copies).isOne();
  }

  @Test
  void followerWithoutRoomForItsReplacementNamesTheMissingBytesAndKeepsCompacting() {
    start(Layout.GROUP_DIRECTORY);
    Machine damaged = follower(1);
    leaveFree(damaged, 0.5);
    damage(damaged);
    runSeconds(15);
    long before = damaged.disk.bytes();

    writeIntervals(20);

    assertThat(damaged.disk.bytes()).isLessThan(before + 10 * INTERVAL_BYTES);
    assertThat(failures(damaged))
        .extractingByKeys("snapshot_receive", "healing")
        .allSatisfy(error -> assertThat(error).containsPattern("2\\d{6} bytes are missing"))
        .allSatisfy(error -> assertThat(error).contains("stays until"));
    capacities.clear();
    cluster.await("the follower heals", () -> failures(damaged).isEmpty());
  }

  @Test
  void damagedFollowerWithoutRoomForASecondCopyHealsFromItsOwn() {
    start(Layout.GROUP_DIRECTORY);
    Machine damaged = follower(1);
    leaveFree(damaged, 1.35);
    copy(damaged);

    damage(damaged);

    cluster.await("the follower heals", () -> !database(damaged).isCorrupt());
  }

  @Test
  void followerThatStoresNothingPassesItsTurnOn() {
    start(Layout.GROUP_DIRECTORY);
    leaveFree(follower(1), 0.5);
    damage(follower(1));
    runSeconds(5);
    Machine second = follower(2);

    damage(second);

    cluster.await("the second follower heals", () -> !database(second).isCorrupt());
  }

  @Test
  void quietGroupRepeatsAFailedSnapshot() {
    featureLevel = 2;
    start(Layout.GROUP_DIRECTORY);
    Machine machine = follower(1);
    leaveFree(machine, 0.5);
    copy(machine);
    runSeconds(60);
    assertThat(failures(machine)).containsOnlyKeys("snapshot");

    capacities.clear();

    cluster.await("the failure ends", () -> failures(machine).isEmpty());
  }

  @Test
  void restartedNodeReportsTheSizeOfItsDatabase() {
    start(Layout.GROUP_DIRECTORY);
    Machine machine = follower(1);

    start(machine);

    assertThat(status(machine).snapshots().databaseBytes()).hasValue(STATE_BYTES);
  }
}
