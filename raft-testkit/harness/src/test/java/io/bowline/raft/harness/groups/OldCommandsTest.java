package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftAdmin;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.harness.ledger.SimulatedDatabase;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.service.Replica;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that new replicas and restarts do not run old commands through the current code.
class OldCommandsTest {
  private final Map<String, SimulatedDatabase<String, Long>> databases = new TreeMap<>();

  /// The application level of each command that any node has applied since this was cleared.
  private final List<Integer> applied = new ArrayList<>();

  private DamageCluster cluster;
  private SnapshotConfig snapshots = SnapshotConfig.defaults();
  private boolean hasDatabase = true;
  private int hosts = 3;
  private int level = 1;
  private int oldestLevel = 1;
  private boolean failsSnapshots;
  private int stateBytes;
  private long freeBytes = Long.MAX_VALUE;

  private final class Counter implements Replica<String, Long>, Snapshottable {
    private final HashingStateMachine state;

    Counter(ReferenceGroup group, int slot) {
      state = new HashingStateMachine(group, slot);
    }

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      long before = state.count();
      int levelAtStart = batch.applicationLevel();
      state.apply(batch);
      for (long i = before; i < state.count(); i++) {
        applied.add(levelAtStart);
      }
    }

    @Override
    public Long query(String any) {
      return state.count();
    }

    @Override
    public StateSnapshot snapshot() {
      StateSnapshot view = state.snapshot();
      return StateSnapshot.isolated(out -> {
        if (failsSnapshots) {
          throw new IOException("no room for a copy");
        }
        view.writeTo(out);
        out.write(new byte[stateBytes]);
      });
    }

    @Override
    public void restore(InputStream from) throws IOException {
      state.restore(from);
    }
  }

  /// Starts the voters at application level 1, and commits a command in each group.
  private void start(Layout layout, int featureLevel, int groups) {
    cluster = new DamageCluster(1, layout, hosts, groups);
    cluster.initialMembers = members -> members.withFeatureLevel(featureLevel);
    cluster.diskWrapper =
        disk ->
            new ForwardingDisk(disk) {
              private final long usable = freeBytes;

              @Override
              public long usableBytes(Path directory) {
                return usable;
              }
            };
    cluster.stateMachines =
        (group, slot) ->
            hasDatabase
                ? databases
                    .computeIfAbsent(
                        key(group.id, slot),
                        _ -> new SimulatedDatabase<>(() -> new Counter(group, slot)))
                    .recoverAfterCrash()
                : new Counter(group, slot);
    cluster.groupOptions =
        group ->
            group.snapshots(snapshots).applicationLevel(level).oldestApplicationLevel(oldestLevel);
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
  }

  private static String key(GroupId group, int slot) {
    return group + "/" + slot;
  }

  private void run(int seconds) {
    cluster.simulation.run(Duration.ofSeconds(seconds));
  }

  private NodeStatus status(Machine machine) {
    return cluster.get(machine.node(GROUP)::status);
  }

  private static long newestSnapshotIndex(NodeStatus status) {
    var newest = status.snapshots().newest();
    return newest == null ? 0 : newest.index();
  }

  private Machine follower() {
    return cluster.machines.get((cluster.leader(GROUP).slot + 1) % 3);
  }

  /// Cuts the power of all hosts, so that the databases lose their unsynced writes.
  private void crashAllAndRestart() {
    cluster.machines.forEach(Machine::crash);
    for (SimulatedDatabase<String, Long> database : databases.values()) {
      database.loseUnsynced();
    }
    applied.clear();
    cluster.machines.forEach(Machine::start);
  }

  private void upgradeAndRaise() {
    level = 2;
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    assertThat(cluster.get(() -> leaderAdmin().raiseApplicationLevel(2)))
        .isInstanceOf(MembershipOutcome.Done.class);
  }

  private RaftAdmin leaderAdmin() {
    return cluster.leader(GROUP).node(GROUP).admin();
  }

  /// Erases a follower's disk and database, and adds its new replica as a learner.
  private Machine replaceFollower() {
    Machine machine = follower();
    assertThat(cluster.get(() -> leaderAdmin().remove(machine.id)))
        .isInstanceOf(MembershipOutcome.Done.class);
    machine.crash();
    machine.disk.replaceWith(SimulatedDisk.standalone(new Prng(1)));
    databases.remove(key(GROUP, machine.slot));
    applied.clear();
    machine.join(GROUP);
    assertThat(cluster.get(() -> leaderAdmin().addLearner(machine.id, Names.address(machine.slot))))
        .isInstanceOf(MembershipOutcome.Done.class);
    return machine;
  }

  private void awaitCaughtUp(Machine machine) {
    long index = status(cluster.leader(GROUP)).commitIndex();
    cluster.await("the learner catches up", () -> status(machine).lastApplied() >= index);
  }

  private void takeLeaderSnapshot() {
    cluster.get(cluster.leader(GROUP).node(GROUP)::snapshot);
    cluster.write(GROUP, "after the snapshot");
    run(1);
  }

  @ParameterizedTest
  @CsvSource({"GROUP_DIRECTORY, 2, 0", "GROUP_DIRECTORY, 2, 2", "HOST_DIRECTORY, 3, 0"})
  void newReplicaOfADatabaseAppliesNoOldCommand(Layout layout, int featureLevel, int taken) {
    hosts = 4; // the other three keep using metadata snapshots
    start(layout, featureLevel, 1);
    for (int i = 0; i < taken; i++) {
      takeLeaderSnapshot();
    }
    long startedAt = cluster.simulation.now();

    for (int i = 0; i < 2; i++) {
      Machine learner = replaceFollower();
      awaitCaughtUp(learner);
      assertThat(applied).isEmpty();
      cluster.get(() -> leaderAdmin().promote(learner.id));
    }

    assertThat(Duration.ofNanos(cluster.simulation.now() - startedAt))
        .as("the second learner does not wait for the spacing of snapshots")
        .isLessThan(Duration.ofSeconds(9));
  }

  @ParameterizedTest
  @CsvSource({"2, 0", "3, 0", "3, 1"})
  void leaderThatCannotWriteASnapshotSendsItsLog(int featureLevel, int taken) {
    hosts = 4; // the other three keep using metadata snapshots
    start(Layout.GROUP_DIRECTORY, featureLevel, 1);
    for (int i = 0; i < 6; i++) {
      cluster.write(GROUP, "x".repeat(15_000));
    }
    if (taken > 0) {
      snapshots = snapshots.withEveryLogBytes(60_000);
      cluster.machines.forEach(Machine::start);
      cluster.awaitHealthy();
    }
    NodeStatus before = status(cluster.leader(GROUP));
    failsSnapshots = true;

    awaitCaughtUp(replaceFollower());

    assertThat(applied).isNotEmpty();
    NodeStatus after = status(cluster.leader(GROUP));
    assertThat(after.term()).isEqualTo(before.term());
    assertThat(newestSnapshotIndex(after))
        .as("a second snapshot would compact the log")
        .isEqualTo(newestSnapshotIndex(before));
  }

  @Test
  void learnerWithoutRoomForTheSnapshotGetsTheLog() {
    start(Layout.GROUP_DIRECTORY, 3, 1);
    stateBytes = 4 << 20;
    freeBytes = 3 << 20;

    awaitCaughtUp(replaceFollower());

    assertThat(applied).isNotEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void crashReplaysNothingAFewSecondsAfterTheLastCommand(Layout layout) {
    start(layout, 3, 4);
    run(6);

    crashAllAndRestart();
    run(5);

    assertThat(applied).isEmpty();
    assertThat(status(follower()).snapshots().newest()).isNull();
  }

  @Test
  void busyDatabaseIsSyncedWithinAMinuteAndItsLogIsStillCompacted() {
    snapshots = snapshots.withEveryLogBytes(100_000);
    start(Layout.GROUP_DIRECTORY, 3, 1);
    for (int i = 0; i < 18; i++) {
      cluster.write(GROUP, "small");
      run(10);
    }
    crashAllAndRestart();
    run(5);
    assertThat(applied).hasSizeLessThanOrEqualTo(3 * 6);

    for (int i = 0; i < 24; i++) {
      cluster.write(GROUP, "x".repeat(15_000));
      run(2);
    }
    assertThat(newestSnapshotIndex(status(follower())))
        .isGreaterThan(status(follower()).lastApplied() - 12);
  }

  @Test
  void syncOfAFullDatabaseIsRepeated() {
    start(Layout.GROUP_DIRECTORY, 3, 1);
    databases.values().forEach(database -> database.setFull(true));
    run(6);
    databases.values().forEach(database -> database.setFull(false));
    run(11);

    crashAllAndRestart();
    run(5);

    assertThat(applied).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void releaseWithoutTheOldLevelRestartsAndAddsReplicasAfterARaise(boolean database) {
    hasDatabase = database;
    start(Layout.GROUP_DIRECTORY, 3, 1);
    upgradeAndRaise();
    run(1);
    if (!database) {
      run(5);
      assertThat(cluster.machines)
          .as("the members take turns")
          .filteredOn(machine -> status(machine).snapshots().newest() != null)
          .hasSize(1);
      run(11);
    }

    oldestLevel = 2;
    crashAllAndRestart();
    cluster.awaitHealthy();
    assertThat(applied).containsOnly(2);
    awaitCaughtUp(replaceFollower());
    assertThat(applied).isEmpty();
  }

  @Test
  void voterRefusesToStartOnAStateOfADroppedLevel() {
    start(Layout.GROUP_DIRECTORY, 3, 1);
    Machine machine = follower();
    level = 2;
    oldestLevel = 2;

    machine.start();

    assertThat(machine.refusal)
        .hasMessageContaining("is at application level 1, but oldestApplicationLevel=2");
    oldestLevel = 1;
    machine.start();
    cluster.awaitHealthy();
  }

  @Test
  void voterWithAnEmptyDatabaseHaltsAtTheFirstOldCommand() {
    start(Layout.GROUP_DIRECTORY, 3, 1);
    upgradeAndRaise();
    run(1);
    Machine machine = follower();
    machine.crash();
    databases.remove(key(GROUP, machine.slot));
    oldestLevel = 2;
    applied.clear();

    machine.start();

    cluster.await("the voter halts", () -> status(machine).haltedBecause() != null);
    assertThat(status(machine).haltedBecause())
        .contains("the command at index", "oldestApplicationLevel=2")
        .doesNotContain("--stop-before");
    assertThat(applied).isEmpty();
  }

  /// The replica then knows only the bootstrap membership, whose level is old.
  @Test
  void voterThatHasLostItsSnapshotsStillAsksForOne() {
    hasDatabase = false;
    snapshots = snapshots.withEveryLogBytes(30_000);
    start(Layout.GROUP_DIRECTORY, 3, 1);
    upgradeAndRaise();
    for (int i = 0; i < 20; i++) {
      cluster.write(GROUP, "x".repeat(15_000));
      run(1);
    }
    Machine machine = follower();
    machine.crash();
    Path directory = cluster.directory(GROUP).resolve("snapshots");
    for (String name : machine.disk.list(directory)) {
      Objects.requireNonNull(machine.disk.fileAt(directory.resolve(name)))
          .damage(100, new byte[] {4}, true);
    }
    oldestLevel = 2;

    machine.start();

    assertThat(machine.refusal).isNull();
    awaitCaughtUp(machine);
  }

  /// A leader without the setting sends an in-memory state machine its log, as old releases do.
  @Test
  void learnerThatIsSentOldCommandsAsksForASnapshot() {
    hasDatabase = false;
    start(Layout.GROUP_DIRECTORY, 3, 1);
    failsSnapshots = true;
    upgradeAndRaise();
    run(12);
    oldestLevel = 2;
    Machine learner = replaceFollower();
    run(2);
    assertThat(status(learner).haltedBecause()).isNull();

    failsSnapshots = false;

    awaitCaughtUp(learner);
    assertThat(applied).isEmpty();
  }

  @Test
  void learnerOfAGroupAtADroppedLevelWaitsForTheRaise() {
    start(Layout.GROUP_DIRECTORY, 3, 1);
    level = 2;
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    oldestLevel = 2;
    Machine learner = replaceFollower();
    awaitCaughtUp(learner);
    cluster.write(GROUP, "at level 1");
    run(1);
    learner.start();
    run(25);
    assertThat(applied).as("only the two voters apply it").hasSize(2);
    assertThat(learner.refusal).isNull();

    cluster.get(() -> leaderAdmin().raiseApplicationLevel(2));

    awaitCaughtUp(learner);
    assertThat(applied).hasSize(2);
  }

  /// Adds a learner that has dropped level 1 to an idle group that has missed its raise.
  private Machine addLearnerBeforeTheRaise() {
    start(Layout.GROUP_DIRECTORY, 3, 1);
    level = 2;
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    oldestLevel = 2;
    Machine learner = replaceFollower();
    awaitCaughtUp(learner);
    run(2);
    return learner;
  }

  @Test
  void learnerWithAStateOfADroppedLevelIsPromotedOnlyAfterTheRaise() {
    Machine learner = addLearnerBeforeTheRaise();

    assertThat(cluster.get(() -> leaderAdmin().within(Duration.ofSeconds(10)).promote(learner.id)))
        .isInstanceOf(MembershipOutcome.Refused.class);
    assertThat(status(learner).service().troubleCode()).contains("level_too_old");

    assertThat(cluster.get(() -> leaderAdmin().raiseApplicationLevel(2)))
        .isInstanceOf(MembershipOutcome.Done.class);
    assertThat(cluster.get(() -> leaderAdmin().promote(learner.id)))
        .isInstanceOf(MembershipOutcome.Done.class);
    cluster.awaitHealthy();
  }

  @Test
  void leaderRefusesCommandsOfADroppedLevelUntilTheRaise() {
    Machine machine = addLearnerBeforeTheRaise();
    cluster.get(() -> leaderAdmin().forced().promote(machine.id));
    for (Machine other : cluster.machines) {
      if (other.slot != machine.slot) {
        cluster.get(() -> leaderAdmin().forced().demote(other.id));
        run(5);
      }
    }

    assertThat(cluster.get(() -> machine.node(GROUP).propose("too early")))
        .isInstanceOf(Outcome.NotCommitted.class)
        .asString()
        .contains("raise-application-level");

    cluster.get(() -> leaderAdmin().raiseApplicationLevel(2));
    assertThat(cluster.get(() -> machine.node(GROUP).propose("now")).hasReply()).isTrue();
    assertThat(applied).containsOnly(2);
  }

  @Test
  void oldestLevelAboveTheSupportedLevelIsRefused() {
    oldestLevel = 2;

    assertThatThrownBy(() -> start(Layout.GROUP_DIRECTORY, 3, 1))
        .hasMessageContaining("oldestApplicationLevel=2 with applicationLevel=1");
  }
}
