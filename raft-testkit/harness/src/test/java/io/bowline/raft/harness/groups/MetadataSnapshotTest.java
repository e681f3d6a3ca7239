package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.harness.ledger.SimulatedDatabase;
import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.directory.Restoration;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.service.Replica;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests groups whose databases are the only local copies of their compacted entries.
@Tag("slow")
class MetadataSnapshotTest {
  private static final int STATE_BYTES = 1 << 20;
  private static final int INTERVAL_BYTES = 30_000;
  private static final int INTERVALS_PER_TENTH = 20;

  /// Ten times the bytes that [#writeIntervals] writes for [#INTERVALS_PER_TENTH].
  private static final long LARGE_BYTES = 10L * INTERVALS_PER_TENTH * 3 * INTERVAL_BYTES / 2;

  private final Map<Integer, SimulatedDatabase<String, Long>> databases = new TreeMap<>();
  private final Prng random = new Prng(1);
  private SnapshotConfig config = SnapshotConfig.defaults().withEveryLogBytes(INTERVAL_BYTES);
  private DamageCluster cluster;
  private @Nullable FoundingId bootstrapId;
  private int fullSnapshotsTaken;
  private int snapshotsTaken;
  private int hosts = 3;
  private int groupCount = 1;
  private int restores;
  private boolean failsFullSnapshots;
  private boolean reportsLargeSize;
  private long freeBytes = Long.MAX_VALUE;
  private Runnable duringCopy = () -> {};

  /// A state that is much larger than the snapshot interval.
  private record LargeState(
      HashingStateMachine state, BooleanSupplier failsToWrite, Runnable onWritten)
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
        if (failsToWrite.getAsBoolean()) {
          throw new IOException("no room for a copy of the database");
        }
        view.writeTo(out);
        out.write(new byte[STATE_BYTES]);
        onWritten.run();
      });
    }

    @Override
    public void restore(InputStream from) throws IOException {
      state.restore(from);
    }
  }

  private void start(Layout layout, int level) {
    startEmpty(layout, level);
    writeIntervals(8);
  }

  private void startEmpty(Layout layout, int level) {
    cluster = new DamageCluster(1, layout, hosts, groupCount);
    cluster.initialMembers = members -> members.withFeatureLevel(level);
    cluster.diskWrapper =
        disk ->
            new ForwardingDisk(disk) {
              @Override
              public long usableBytes(Path directory) {
                return freeBytes;
              }
            };
    cluster.hostOptions = host -> host.rebuildFromPeers(Duration.ZERO);
    cluster.stateMachines =
        (group, slot) ->
            group != cluster.groups.get(GROUP)
                ? new HashingStateMachine(group, slot)
                : withReportedSize(
                    databases
                        .computeIfAbsent(
                            slot,
                            _ ->
                                new SimulatedDatabase<>(() ->
                                    new LargeState(
                                        new HashingStateMachine(group, slot),
                                        () -> failsFullSnapshots,
                                        () -> duringCopy.run())))
                        .recoverAfterCrash());
    RaftListener counter =
        new RaftListener() {
          @Override
          public void snapshotTaken(long index, long bytes) {
            snapshotsTaken++;
            fullSnapshotsTaken += bytes > STATE_BYTES ? 1 : 0;
          }

          @Override
          public void stateRestored(long index) {
            restores++;
          }
        };
    cluster.groupOptions = group -> group.snapshots(config).listener(counter);
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
  }

  @SuppressWarnings("unchecked") // the proxy has the interfaces of its target
  private Replica<String, Long> withReportedSize(Replica<String, Long> database) {
    return (Replica<String, Long>)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            database.getClass().getInterfaces(),
            (_, method, args) -> {
              if (reportsLargeSize && method.getName().equals("estimatedSnapshotBytes")) {
                return LARGE_BYTES;
              }
              try {
                return method.invoke(database, args);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  private void writeIntervals(int count) {
    for (int i = 0; i < 3 * count; i++) {
      cluster.write(GROUP, "x".repeat(INTERVAL_BYTES / 2));
    }
    cluster.simulation.run(Duration.ofMillis(500));
  }

  private Machine follower() {
    return cluster.machines.get((cluster.leader(GROUP).slot + 1) % 3);
  }

  private SimulatedDatabase<String, Long> database(Machine machine) {
    return requireNonNull(databases.get(machine.slot));
  }

  private void powerCut(Machine machine) {
    machine.crash();
    machine.disk.powerCut(0);
    database(machine).powerCut(random);
  }

  private void restart(Machine machine) {
    machine.crash();
    machine.start();
    cluster.awaitHealthy();
  }

  private SnapshotFiles files(Machine machine) {
    Path directory = cluster.directory(GROUP).resolve(SnapshotFiles.DIRECTORY);
    if (cluster.layout == Layout.HOST_DIRECTORY) {
      directory = directory.resolve(machine.disk.list(directory).getFirst());
    }
    try {
      return new SnapshotFiles(machine.disk.process(), directory, 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void assertOnlyMetadata() {
    for (Machine machine : cluster.machines) {
      assertThat(files(machine).keptFull()).as("%s", machine.id).isEmpty();
      assertThat(files(machine).newestBytes()).isEqualTo(8_192);
    }
  }

  @ParameterizedTest
  @EnumSource
  void compactsAndSurvivesPowerFailuresWithoutAFullSnapshot(Layout layout) {
    start(layout, 3);

    cluster.machines.forEach(this::powerCut);
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();

    assertOnlyMetadata();
    assertThat(files(follower()).retainedFrom()).isGreaterThan(15);
    assertThat(fullSnapshotsTaken + restores).isZero();
  }

  @Test
  void takesFullSnapshotsUntilTheLevelIsRaised() {
    start(Layout.GROUP_DIRECTORY, 2);
    assertThat(files(follower()).kept()).isNotEmpty().isEqualTo(files(follower()).keptFull());

    Machine leader = cluster.leader(GROUP);
    assertThat(cluster.get(() -> leader.node(GROUP).admin().raiseFeatureLevel(3)))
        .isInstanceOf(MembershipOutcome.Done.class);
    writeIntervals(4);

    assertOnlyMetadata();
  }

  @Test
  void raisedGroupTakesNoFullSnapshotBesideAGroupAtALowerLevel() {
    groupCount = 2;
    startEmpty(Layout.HOST_DIRECTORY, 2);
    raise(GROUP);
    for (int i = 0; i < 3; i++) {
      cluster.write(GROUP, "x".repeat(STATE_BYTES / 2));
    }
    int copies = fullSnapshotsTaken;
    cluster.machines.forEach(this::powerCut);
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    writeIntervals(4);

    assertThat(fullSnapshotsTaken).isEqualTo(copies).isLessThan(snapshotsTaken);
  }

  private void raise(GroupId group) {
    RaftNode<String, Long> leader = cluster.leader(group).node(group);
    assertThat(cluster.get(() -> leader.admin().raiseFeatureLevel(3)))
        .isInstanceOf(MembershipOutcome.Done.class);
    cluster.simulation.run(Duration.ofMillis(500));
  }

  @Test
  void memberThatIsDownCausesNoFullSnapshotUntilItReturns() {
    start(Layout.GROUP_DIRECTORY, 3);
    Machine absent = follower();
    absent.crash();
    writeIntervals(8);
    cluster.simulation.run(Duration.ofMinutes(1));
    assertThat(fullSnapshotsTaken).isZero();

    absent.start();
    cluster.awaitHealthy();

    assertThat(fullSnapshotsTaken).isOne();
    assertThat(restores).isOne();
  }

  /// Stops a member, and writes a tenth of the size that the databases report.
  private Machine missATenth(Machine absent) {
    reportsLargeSize = true;
    absent.crash();
    writeIntervals(INTERVALS_PER_TENTH);
    return absent;
  }

  private void assertReturnsWithSnapshots(Machine absent, int count) {
    absent.start();
    cluster.awaitHealthy();
    assertThat(fullSnapshotsTaken).isEqualTo(count);
    assertThat(restores).isEqualTo(count);
  }

  @ParameterizedTest
  @EnumSource
  void followerThatMissesATenthOfTheDatabaseNeedsNoSnapshot(Layout layout) {
    start(layout, 3);
    Machine leader = cluster.leader(GROUP);
    Machine absent = missATenth(follower());
    long retained = leader.disk.bytes();

    assertReturnsWithSnapshots(absent, 0);
    cluster.simulation.run(Duration.ofSeconds(2));

    assertThat(leader.disk.bytes()).isLessThan(retained - LARGE_BYTES / 15);
  }

  @Test
  void formerLeaderThatMissesATenthOfTheDatabaseNeedsNoSnapshot() {
    start(Layout.HOST_DIRECTORY, 3);

    assertReturnsWithSnapshots(missATenth(cluster.leader(GROUP)), 0);
  }

  @Test
  void logIsReleasedOnceItExceedsItsShareOfTheDatabase() {
    config = config.withAbsentLogPercent(5);
    start(Layout.GROUP_DIRECTORY, 3);

    assertReturnsWithSnapshots(missATenth(follower()), 1);
  }

  @ParameterizedTest
  @EnumSource
  void idleLeaderReleasesRetainedLogWhenSpaceIsShort(Layout layout) {
    start(layout, 3);
    Machine leader = cluster.leader(GROUP);
    missATenth(follower());
    long retained = leader.disk.bytes();

    freeBytes = retained;
    cluster.simulation.run(Duration.ofSeconds(2));

    assertThat(leader.disk.bytes()).isLessThan(retained - LARGE_BYTES / 15);
  }

  @Test
  void retainedLogIsReleasedWhileAWriteWaitsForSpace() {
    start(Layout.GROUP_DIRECTORY, 3);
    Machine leader = cluster.leader(GROUP);
    missATenth(follower());
    long retained = leader.disk.bytes();

    leader.disk.full(true);
    cluster.simulation.run(() -> {
      var _ = leader.node(GROUP).propose("x".repeat(200_000));
    });
    cluster.simulation.run(Duration.ofSeconds(3));

    assertThat(leader.disk.bytes()).isLessThan(retained - LARGE_BYTES / 15);
  }

  @Test
  void restartedLeaderReleasesRetainedLogWithoutAWrite() {
    start(Layout.GROUP_DIRECTORY, 3);
    Machine leader = cluster.leader(GROUP);
    missATenth(follower());
    long retained = leader.disk.bytes();
    cluster.machines.forEach(Machine::crash);

    leader.start();
    cluster.simulation.run(Duration.ofSeconds(2));

    assertThat(leader.disk.bytes()).isLessThan(retained - LARGE_BYTES / 15);
  }

  @Test
  void unfinishedCopyDoesNotCostTheRetainedLog() {
    start(Layout.GROUP_DIRECTORY, 3);
    Machine absent = missATenth(follower());
    duringCopy =
        () -> {
          // A quarter of this holds the missed tenth only if the copy's bytes count as free.
          freeBytes = 4 * LARGE_BYTES / 10 - STATE_BYTES / 2;
          cluster.simulation.run(Duration.ofSeconds(2));
          freeBytes = Long.MAX_VALUE;
          duringCopy = () -> {};
          throw new IllegalStateException("no room for the rest of the copy");
        };

    assertThat(cluster.get(cluster.leader(GROUP).node(GROUP)::snapshot))
        .isInstanceOf(SnapshotOutcome.NotTaken.class);

    assertReturnsWithSnapshots(absent, 0);
  }

  @Test
  void leaderThatGivesWayAfterAFailedCopyKeepsTheRetainedLog() {
    hosts = 5;
    start(Layout.GROUP_DIRECTORY, 3);
    Machine leader = cluster.leader(GROUP);
    Machine outdated = cluster.machines.get((leader.slot + 1) % hosts);
    outdated.crash();
    writeIntervals(8);
    Machine absent = missATenth(cluster.machines.get((leader.slot + 2) % hosts));
    long index = cluster.get(leader.node(GROUP)::status).commitIndex();
    outdated.start();
    freeBytes = LARGE_BYTES - 1; // no copy fits on any member
    cluster.await("the leader gives way", () -> !leader.node(GROUP).isLeader());
    writeIntervals(2);
    cluster.simulation.run(Duration.ofSeconds(2));

    absent.start();

    cluster.await(
        "the absent member catches up",
        () -> cluster.get(absent.node(GROUP)::status).lastApplied() >= index);
  }

  @Test
  void failedCopyPublishesAndCompactsNothing() {
    start(Layout.GROUP_DIRECTORY, 3);
    Machine leader = cluster.leader(GROUP);
    List<EntryId> kept = files(leader).kept();
    cluster.write(GROUP, "after the newest snapshot");
    failsFullSnapshots = true;

    cluster.get(leader.node(GROUP)::snapshot);

    assertThat(files(leader).kept()).isEqualTo(kept);
  }

  /// The simulator skips pauses, so the last one is as long as all throttled passes together.
  @ParameterizedTest
  @CsvSource({"1, 0", "2, 2"})
  void installingASnapshotIsThrottledOnlyForTheHostsOtherGroups(int groups, int passes) {
    groupCount = groups;
    config = config.withBytesPerSecond(STATE_BYTES / 16);
    start(Layout.HOST_DIRECTORY, 3);
    Machine lost = follower();
    lost.crash();
    databases.remove(lost.slot);
    long[] longestPause = {0};
    cluster.environmentWrapper =
        real ->
            (NodeEnvironment)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {NodeEnvironment.class},
                    (_, method, args) -> {
                      if (method.getName().equals("pause")) {
                        longestPause[0] = Math.max(longestPause[0], (long) args[0]);
                      }
                      return method.invoke(real, args);
                    });
    long start = cluster.simulation.now();

    lost.start();
    cluster.await("the state is restored", () -> restores == 1);

    assertThat(longestPause[0] / 16e9).isCloseTo(passes, within(0.2));
    assertThat((cluster.simulation.now() - start) / 16e9).as("the leader's passes").isLessThan(2.5);
  }

  @ParameterizedTest
  @EnumSource
  void lostDatabaseIsReplacedByOneSlowTransferUnderLoad(Layout layout) {
    config = config.withBytesPerSecond(64 << 10); // sending takes 16 s
    start(layout, 3);
    Machine lost = follower();
    Machine leader = cluster.leader(GROUP);
    lost.crash();
    databases.remove(lost.slot);
    lost.start();

    Set<SnapshotWork.Kind> shown = EnumSet.noneOf(SnapshotWork.Kind.class);
    for (int i = 0; i < 60 && restores == 0; i++) {
      writeIntervals(1);
      cluster.simulation.run(Duration.ofSeconds(2));
      for (Machine machine : List.of(leader, lost)) {
        cluster.get(machine.node(GROUP)::status).snapshots().underWay().stream()
            .filter(work -> work.doneBytes() > 0)
            .forEach(work -> shown.add(work.kind()));
      }
    }
    cluster.awaitHealthy();
    cluster.simulation.run(Duration.ofMinutes(1));
    restart(lost); // shows that its new database is persistent
    writeIntervals(3);

    assertThat(shown).contains(SnapshotWork.Kind.SENDING, SnapshotWork.Kind.RECEIVING);
    assertThat(fullSnapshotsTaken).isOne();
    assertThat(restores).isOne();
    assertOnlyMetadata();
  }

  @Test
  void fullSnapshotsThatKeepFailingDoNotPostponeCompaction() {
    start(Layout.GROUP_DIRECTORY, 3);
    Machine leader = cluster.leader(GROUP);
    long newest = files(leader).kept().getFirst().index();
    failsFullSnapshots = true;

    for (int i = 0; i < 48; i++) {
      assertThat(cluster.get(leader.node(GROUP)::snapshot))
          .isInstanceOf(SnapshotOutcome.NotTaken.class);
      cluster.write(GROUP, "x".repeat(INTERVAL_BYTES / 16));
    }

    assertThat(files(leader).retainedFrom()).isGreaterThan(newest);
  }

  @Test
  void lostDatabaseThatIsReplayedFromTheFirstEntryIsCopiedUntilItOutlastsARestart() {
    startEmpty(Layout.GROUP_DIRECTORY, 3);
    writeIntervals(1);
    Machine lost = follower();
    lost.crash();
    assertThat(files(lost).kept()).hasSize(1);
    databases.remove(lost.slot);

    lost.start();
    cluster.awaitHealthy();
    writeIntervals(2);
    assertThat(files(lost).keptFull()).contains(files(lost).kept().getFirst());
    int copies = fullSnapshotsTaken;

    restart(lost);
    writeIntervals(2);

    assertThat(fullSnapshotsTaken).isEqualTo(copies);
    assertThat(restores).isZero();
  }

  /// After a second rollout without writes, the only snapshot of a refilled member is a peer's.
  @ParameterizedTest
  @CsvSource({"GROUP_DIRECTORY, 1", "HOST_DIRECTORY, 1", "GROUP_DIRECTORY, 2"})
  void databasesOnTemporaryStorageSurviveARestartOfAllAfterARollout(Layout layout, int rollouts) {
    start(layout, 3);
    for (int i = 0; i < rollouts; i++) {
      for (Machine machine : cluster.machines) {
        machine.crash();
        databases.remove(machine.slot);
        machine.start();
        cluster.awaitHealthy();
      }
    }
    writeIntervals(4);
    cluster.simulation.run(Duration.ofMinutes(11)); // a mere copy would expire
    for (Machine machine : cluster.machines) {
      assertThat(files(machine).keptFull()).contains(files(machine).kept().getFirst());
    }

    cluster.machines.forEach(Machine::crash);
    databases.clear();
    cluster.machines.forEach(Machine::start);

    cluster.awaitHealthy();
  }

  @Test
  void interruptedTransferResumesAfterMinutes() {
    config = config.withBytesPerSecond(64 << 10);
    start(Layout.GROUP_DIRECTORY, 3);
    Machine lost = follower();
    lost.crash();
    databases.remove(lost.slot);
    lost.start();
    Path partial = cluster.directory(GROUP).resolve("snapshots/received.tmp");
    cluster.await("the transfer starts", () -> lost.disk.fileAt(partial) != null);

    lost.crash();
    cluster.simulation.run(Duration.ofMinutes(3));
    writeIntervals(6);
    lost.start();
    cluster.awaitHealthy();

    assertThat(fullSnapshotsTaken).isOne();
  }

  @Test
  void finishedRestoreIsNotRepeatedAfterAPowerFailure() {
    start(Layout.GROUP_DIRECTORY, 3);
    Machine lost = follower();
    lost.crash();
    databases.remove(lost.slot);
    lost.start();
    cluster.await(
        "the state is restored", () -> restores == 1 && !files(lost).marks().isRestoring());

    powerCut(lost);
    lost.start();
    cluster.awaitHealthy();

    assertThat(restores).isOne();
  }

  @Test
  void idleGroupDeletesARequestedFullSnapshot() {
    start(Layout.HOST_DIRECTORY, 3);
    Machine machine = follower();
    var taken = (SnapshotOutcome.Taken) cluster.get(machine.node(GROUP)::snapshot);
    cluster.simulation.run(Duration.ofMinutes(9));
    assertThat(files(machine).keptFull()).map(EntryId::index).containsExactly(taken.index());

    cluster.simulation.run(Duration.ofMinutes(2));

    assertOnlyMetadata();
  }

  @Test
  void groupThatShrinksToTwoVotersTakesFullSnapshotsAtOnce() {
    start(Layout.GROUP_DIRECTORY, 3);
    Machine leader = cluster.leader(GROUP);
    Machine demoted = follower();

    cluster.get(() -> leader.node(GROUP).admin().demote(demoted.id));
    cluster.simulation.run(Duration.ofSeconds(1));

    for (Machine machine : cluster.machines) {
      assertThat(files(machine).keptFull()).containsExactly(files(machine).kept().getFirst());
    }
  }

  @Test
  void corruptMetadataSnapshotsLoseNothing() {
    start(Layout.GROUP_DIRECTORY, 3);
    Machine machine = follower();
    machine.crash();
    machine.flip(ByteKind.ALL_SNAPSHOTS);

    machine.start();
    cluster.awaitHealthy();
    writeIntervals(2);

    assertOnlyMetadata();
    assertThat(fullSnapshotsTaken + restores).isZero();
  }

  @Test
  void rebuildLeavesTheDatabaseIntactUntilASnapshotArrives() {
    config = config.withBytesPerSecond(64 << 10);
    start(Layout.GROUP_DIRECTORY, 3);
    Machine machine = follower();
    machine.crash();
    machine.flip(ByteKind.IDENTITY);
    var records = database(machine).stored();

    machine.boot();
    cluster.await(
        "the rebuild starts",
        () -> {
          machine.open();
          return machine.runs(GROUP);
        });
    assertThat(database(machine).stored()).isEqualTo(records);
    cluster.awaitHealthy();

    assertThat(restores).isOne();
  }

  @Test
  void restoredBackupKeepsEveryWrite() throws IOException {
    start(Layout.GROUP_DIRECTORY, 3);
    Machine machine = follower();
    ByteArrayOutputStream backup = new ByteArrayOutputStream();
    assertThat(cluster.get(() -> machine.node(GROUP).admin().backup(backup)))
        .isInstanceOf(BackupOutcome.Written.class);
    cluster.machines.forEach(Machine::crash);
    machine.disk.replaceWith(new SimulatedDisk(random, SimulatedDisk.IMMEDIATE_FSYNC));
    databases.clear();

    Restoration.restore(
        new ByteArrayInputStream(backup.toByteArray()),
        machine.disk.process(),
        cluster.directory(GROUP),
        new Restoration.Wish(
            Names.CLUSTER,
            GROUP,
            machine.id,
            Names.address(machine.slot),
            GroupSettings.defaults(),
            0),
        random);
    machine.start();

    cluster.write(GROUP, "after the restore");
  }

  /// Returns the plan. The survivor's database, if any, is described as being at this entry.
  private String recover(Machine survivor, @Nullable EntryId database) throws IOException {
    SimulatedDisaster disaster = new SimulatedDisaster(cluster);
    if (database != null) {
      disaster.database = "unproven " + database + " " + bootstrapId + " 0 -";
    }
    return disaster.run(survivor);
  }

  private Machine stopWithSurvivor(Consumer<Machine> stop) {
    Machine survivor = follower();
    bootstrapId = cluster.get(survivor.node(GROUP)::status).founding().founding();
    cluster.machines.forEach(stop);
    return survivor;
  }

  @ParameterizedTest
  @EnumSource
  void survivorIsRecoveredOnlyWithItsDatabaseAndKeepsEveryWrite(Layout layout) throws IOException {
    start(layout, 3);
    Machine survivor = stopWithSurvivor(this::powerCut);
    EntryId snapshot = files(survivor).kept().getFirst();

    assertThat(recover(survivor, null)).contains("REFUSED", "That log needs a database");
    assertThat(recover(survivor, new EntryId(1, snapshot.term())))
        .contains("REFUSED", "That log needs a database");
    assertThat(recover(survivor, snapshot)).contains("recovers ");

    survivor.start();
    cluster.write(GROUP, "after the recovery");

    assertThat(files(survivor).keptFull()).as("a sole voter's own copy").isNotEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void survivorWithAnOlderFullSnapshotNeedsNoDatabase(Layout layout) throws IOException {
    start(layout, 3);
    Machine survivor = follower();
    cluster.get(survivor.node(GROUP)::snapshot);
    writeIntervals(1);
    cluster.write(GROUP, "after the metadata snapshot");
    cluster.machines.forEach(Machine::crash);
    assertThat(files(survivor).keptFull())
        .isNotEmpty()
        .doesNotContain(files(survivor).kept().getFirst());
    databases.clear();

    assertThat(recover(survivor, null)).contains("recovers ");
    survivor.start();

    cluster.write(GROUP, "after the recovery");
  }

  @Test
  void survivorWithOnlyCorruptMetadataSnapshotsIsNotRecoveredWithoutItsDatabase()
      throws IOException {
    start(Layout.GROUP_DIRECTORY, 3);
    Machine survivor = stopWithSurvivor(Machine::crash);

    survivor.flip(ByteKind.ALL_SNAPSHOTS);

    assertThat(recover(survivor, null)).contains("REFUSED", "loses writes");
  }

  @Test
  void survivorWithAnInterruptedRestoreIsRefused() throws IOException {
    start(Layout.GROUP_DIRECTORY, 3);
    Machine survivor = stopWithSurvivor(Machine::crash);

    files(survivor).marks().setRestoring(true);

    assertThat(recover(survivor, files(survivor).kept().getFirst()))
        .contains("REFUSED", "That log needs a database");
  }
}
