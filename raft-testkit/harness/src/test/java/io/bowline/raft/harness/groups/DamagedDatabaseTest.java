package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftAdmin;
import io.bowline.raft.RaftListener;
import io.bowline.raft.ServiceStatus;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.harness.ledger.SimulatedDatabase;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.calls.FaultableDatabase.Corruption;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.service.Replica;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how replicas find, survive and heal errors of their databases.
@Tag("slow")
class DamagedDatabaseTest {
  private static final int INTERVAL_BYTES = 30_000;
  private static final String POISON = "fails on every disk";

  private static final String BAD_SECTOR = "a bad sector";

  /// Starts a key that is unreadable on the replicas whose slots follow.
  private static final String BAD_KEY = "bad on ";

  private final Map<Integer, SimulatedDatabase<String, Long>> databases = new TreeMap<>();
  private final List<Long> restoredIndexes = new ArrayList<>();
  private final Set<Integer> failsToCopy = new HashSet<>();
  private DamageCluster cluster;
  private boolean heals = true;
  private int voters = 3;
  private long scrubBytesPerSecond = 4 << 20;
  private long snapshotBytesPerSecond = 64 << 20;
  private int recreations;
  private int initialWrites = 24;
  private boolean failsEveryBatch;
  private int failedBatches;
  private boolean failsEveryRestore;
  private int failedRestores;

  /// The count at which `apply` reports corruption, whatever the database.
  private long poisonedCount = -1;

  /// The slot whose `apply` throws at the first command after its database is recreated.
  private int failsToReplay = -1;

  /// By slot, an error that the next call of `apply` throws.
  private final Map<Integer, StorageException> nextErrors = new TreeMap<>();

  /// A state whose snapshots take a while to write and to send.
  private final class PaddedState implements Replica<String, Long>, Snapshottable {
    private final HashingStateMachine state;
    private final int slot;

    PaddedState(ReferenceGroup group, int slot) {
      this.state = new HashingStateMachine(group, slot);
      this.slot = slot;
    }

    @Override
    public void apply(CommittedBatch<String, Long> batch) throws StorageException {
      if (slot == failsToReplay && recreations > 0 && batch.next()) {
        throw new IllegalStateException("fails only in the replay");
      }
      if (failsEveryBatch) {
        failedBatches++;
        throw badSector();
      }
      StorageException error = nextErrors.remove(slot);
      if (error != null) {
        throw error;
      }
      state.apply(batch);
      if (state.count() == poisonedCount) {
        throw StorageException.corrupt(POISON);
      }
    }

    @Override
    public Long query(String key) throws StorageException {
      if (key.startsWith(BAD_KEY) && key.contains(Integer.toString(slot))) {
        throw StorageException.corrupt("a bad block");
      } else if (key.equals(BAD_SECTOR)) {
        throw badSector();
      }
      return state.count();
    }

    @Override
    public StateSnapshot snapshot() {
      StateSnapshot view = state.snapshot();
      return StateSnapshot.isolated(out -> {
        if (failsToCopy.contains(slot)) {
          throw new IOException("no copy");
        }
        view.writeTo(out);
        out.write(new byte[1 << 20]);
      });
    }

    @Override
    public void restore(InputStream from) throws IOException {
      if (failsEveryRestore) {
        failedRestores++;
        throw badSector();
      }
      state.restore(from);
    }
  }

  private void start(Layout layout) {
    cluster = new DamageCluster(1, layout, voters, 1);
    cluster.initialMembers = members -> members.withFeatureLevel(3);
    cluster.hostOptions =
        host -> {
          host.scrubBytesPerSecond(scrubBytesPerSecond);
          if (heals) {
            host.rebuildFromPeers(Duration.ZERO);
          }
        };
    cluster.stateMachines =
        (group, slot) ->
            databases
                .computeIfAbsent(
                    slot, _ -> new SimulatedDatabase<>(() -> new PaddedState(group, slot)))
                .recoverAfterCrash();
    RaftListener listener =
        new RaftListener() {
          @Override
          public void stateRestored(long index) {
            restoredIndexes.add(index);
          }
        };
    SnapshotConfig snapshots =
        SnapshotConfig.defaults()
            .withEveryLogBytes(INTERVAL_BYTES)
            .withBytesPerSecond(snapshotBytesPerSecond);
    cluster.groupOptions = group -> group.snapshots(snapshots).listener(listener);
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    for (int i = 0; i < initialWrites; i++) {
      writeHalfAnInterval();
    }
    cluster.awaitHealthy();
  }

  private void writeHalfAnInterval() {
    cluster.write(GROUP, "x".repeat(INTERVAL_BYTES / 2));
  }

  private Machine follower() {
    return cluster.machines.get((cluster.leader(GROUP).slot + 1) % voters);
  }

  private void corrupt(Machine machine, Corruption kind) {
    requireNonNull(databases.get(machine.slot)).corrupt(kind, () -> recreations++);
  }

  private NodeStatus status(Machine machine) {
    return cluster.get(machine.node(GROUP)::status);
  }

  private List<String> failingWork(Machine machine) {
    return status(machine).service().failures().stream().map(ServiceStatus.Failure::work).toList();
  }

  private List<String> errors(Machine machine) {
    return status(machine).service().failures().stream()
        .filter(failure -> failure.work().equals("database_read"))
        .map(ServiceStatus.Failure::lastError)
        .toList();
  }

  private boolean isHealed() {
    return databases.values().stream().noneMatch(SimulatedDatabase::isCorrupt)
        && cluster.machines.stream().allMatch(machine -> errors(machine).isEmpty());
  }

  private void awaitHealed() {
    cluster.await("every database is healed", this::isHealed);
    cluster.awaitHealthy();
  }

  @ParameterizedTest
  @CsvSource({
    "GROUP_DIRECTORY, TABLE, true", "GROUP_DIRECTORY, RECORDS, false",
        "GROUP_DIRECTORY, MERGE, true",
    "HOST_DIRECTORY, TABLE, false", "HOST_DIRECTORY, RECORDS, true", "HOST_DIRECTORY, MERGE, false"
  })
  void idleGroupFindsAndHealsCorruption(Layout layout, Corruption kind, boolean onLeader) {
    start(layout);
    cluster.simulation.run(Duration.ofSeconds(60)); // a host directory's group quiesces

    corrupt(onLeader ? cluster.leader(GROUP) : follower(), kind);

    awaitHealed();
    assertThat(recreations).isOne();
  }

  @Test
  void failedQueryIsRetryableAndMovesTheLeadership() {
    heals = false;
    scrubBytesPerSecond = 0;
    start(Layout.GROUP_DIRECTORY);
    Machine damaged = cluster.leader(GROUP);
    corrupt(damaged, Corruption.TABLE);

    Outcome<Long> read = cluster.get(() -> damaged.node(GROUP).read("count"));

    assertThat(((Outcome.NotCommitted<Long>) read).refusal())
        .isInstanceOf(Refusal.Unconfirmed.class);
    cluster.await("another voter leads", () -> !cluster.leader(GROUP).equals(damaged));
    cluster.simulation.run(Duration.ofSeconds(60));
    cluster.awaitHealthy(); // the damaged replica still applies
    assertThat(errors(damaged))
        .singleElement()
        .asString()
        .contains("corrupt", "needs an operator", "damaged-database.md");
    assertThat(recreations).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void groupWithoutAnIntactPeerKeepsCommittingAndDiscardsNothing(int size) {
    voters = size;
    start(Layout.GROUP_DIRECTORY);
    long term = status(cluster.leader(GROUP)).term();
    cluster.machines.forEach(machine -> corrupt(machine, Corruption.TABLE));

    cluster.simulation.run(Duration.ofMinutes(3));

    cluster.awaitHealthy();
    cluster.machines.forEach(machine -> assertThat(errors(machine)).hasSize(1));
    assertThat(recreations).isZero();
    assertThat(status(cluster.leader(GROUP)).term()).isLessThan(term + size);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 16})
  void defaultClientReadsEachKeyFromAReplicaThatHasIt(int writers) {
    heals = false;
    start(Layout.GROUP_DIRECTORY);
    for (Machine machine : cluster.machines) {
      cluster.get(() -> machine.node(GROUP).read(BAD_KEY + machine.slot, ReadMode.anyMember()));
    }
    RaftClient<String, Long> client = cluster.openClient();
    for (int i = 0; i < writers; i++) {
      cluster.simulation.run(() -> keepWriting(client));
    }

    for (String slots : List.of("0", "1", "2", "0 1", "0 2", "1 2")) {
      var write = (Outcome.Committed<Long>) cluster.get(() -> client.submit("write"));
      long start = cluster.simulation.now();

      Outcome<Long> read = cluster.get(() -> client.query(BAD_KEY + slots));

      assertThat(read).isInstanceOf(Outcome.Committed.class);
      assertThat(((Outcome.Committed<Long>) read).reply()).isGreaterThanOrEqualTo(write.reply());
      assertThat(Duration.ofNanos(cluster.simulation.now() - start))
          .isLessThan(Duration.ofMillis(500));
    }
    cluster.machines.forEach(machine -> assertThat(errors(machine)).hasSize(1));
  }

  private static void keepWriting(RaftClient<String, Long> client) {
    var _ = client.submit("load").thenRun(() -> keepWriting(client));
  }

  @Test
  void healsUnderLoadFromASnapshotBelowItsAppliedIndex() {
    snapshotBytesPerSecond = 1 << 20;
    start(Layout.GROUP_DIRECTORY);
    Machine damaged = follower();
    corrupt(damaged, Corruption.TABLE);

    long[] applied = {0};
    cluster.await(
        "the follower restores a snapshot",
        () -> {
          writeHalfAnInterval();
          applied[0] = Math.max(applied[0], status(damaged).lastApplied());
          return !restoredIndexes.isEmpty();
        });

    assertThat(restoredIndexes.getFirst()).isLessThan(applied[0] - 10);
    awaitHealed();
  }

  @Test
  void healingReplicaRefusesReadsAtOnceSoThatAnotherMemberCanAnswer() {
    scrubBytesPerSecond = 0;
    snapshotBytesPerSecond = 1 << 18;
    start(Layout.GROUP_DIRECTORY);
    Machine damaged = follower();
    corrupt(damaged, Corruption.MERGE);

    // The first read waits for the batch that fails, and the second arrives during the healing.
    long next = status(cluster.leader(GROUP)).commitIndex() + 1;
    Outcome<Long> last = cluster.get(() -> cluster.leader(GROUP).node(GROUP).read("count"));
    FoundingId group = ((Outcome.Committed<Long>) last).founding();
    for (ReadMode mode : List.of(new ReadMode.AtLeast(group, next), ReadMode.anyMember())) {
      long started = cluster.simulation.now();
      Outcome<Long> read =
          cluster.get(() -> {
            var _ = cluster.leader(GROUP).node(GROUP).propose("one more");
            return damaged.node(GROUP).read("count", mode);
          });

      assertThat(Duration.ofNanos(cluster.simulation.now() - started))
          .isLessThan(Duration.ofSeconds(1));
      assertThat(((Outcome.NotCommitted<Long>) read).refusal())
          .isInstanceOf(Refusal.Unconfirmed.class);
    }
    awaitHealed();
    assertThat(cluster.get(() -> damaged.node(GROUP).read("count", ReadMode.anyMember())))
        .isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void damagedFollowersHealOneAtATime() {
    snapshotBytesPerSecond = 1 << 20;
    start(Layout.GROUP_DIRECTORY);
    Machine leader = cluster.leader(GROUP);
    List<Machine> followers = cluster.machines.stream().filter(one -> !one.equals(leader)).toList();
    followers.forEach(machine -> corrupt(machine, Corruption.TABLE));

    cluster.await(
        "both followers are healed",
        () -> {
          assertThat(followers)
              .filteredOn(machine -> !status(machine).snapshots().underWay().isEmpty())
              .hasSizeLessThan(2);
          return isHealed();
        });

    assertThat(recreations).isEqualTo(2);
  }

  @ParameterizedTest
  @EnumSource
  void healsAfterARestartWithTheCorruptDatabase(Corruption kind) {
    start(Layout.GROUP_DIRECTORY);
    Machine damaged = follower();
    damaged.crash();
    corrupt(damaged, kind);
    writeHalfAnInterval();

    damaged.start();

    assertThat(damaged.refusal).isNull();
    awaitHealed();
  }

  @Test
  void failedWriteWithoutHealingHaltsAndBlamesTheDatabase() {
    heals = false;
    start(Layout.GROUP_DIRECTORY);
    Machine damaged = follower();
    corrupt(damaged, Corruption.MERGE);

    cluster.write(GROUP, "one more");

    cluster.await("the node halts", () -> status(damaged).haltedBecause() != null);
    assertThat(status(damaged).haltedBecause())
        .contains("database is corrupt", "damaged-database.md")
        .doesNotContain("fix the state machine", "--stop-before");
  }

  @Test
  void commandThatAlsoFailsInANewDatabaseHaltsInsteadOfHealingAgain() {
    start(Layout.GROUP_DIRECTORY);
    Machine leader = cluster.leader(GROUP);
    cluster.get(leader.node(GROUP)::snapshot);
    poisonedCount = cluster.acknowledged(GROUP) + 1;

    cluster.get(() -> leader.node(GROUP).propose("poison"));

    cluster.await("the node halts", () -> status(leader).haltedBecause() != null);
    assertThat(status(leader).haltedBecause()).contains(POISON);
    assertThat(restoredIndexes).hasSize(1);
  }

  private static StorageException badSector() {
    return StorageException.unreadable(BAD_SECTOR, new IOException("Input/output error"));
  }

  private List<Integer> losses() {
    return cluster.machines.stream().map(one -> status(one).service().databaseLosses()).toList();
  }

  private void stopAllAtTheNextWrite() {
    Machine leader = cluster.leader(GROUP);
    cluster.get(() -> leader.node(GROUP).propose("meets the error"));
    cluster.await(
        "all have failed", () -> cluster.machines.stream().noneMatch(one -> errors(one).isEmpty()));
  }

  private void assertAllWaitWithoutHealing() {
    cluster.simulation.run(Duration.ofMinutes(3));
    for (Machine machine : cluster.machines) {
      assertThat(status(machine).haltedBecause()).isNull();
      assertThat(cluster.get(() -> machine.node(GROUP).read("count", ReadMode.anyMember())))
          .isInstanceOf(Outcome.NotCommitted.class);
    }
    assertThat(losses()).containsOnly(0);
  }

  @ParameterizedTest
  @EnumSource
  void groupRecoversAfterReadErrorsOnAllMembers(Layout layout) {
    start(layout);
    List<Runnable> endings =
        databases.values().stream().map(one -> one.failReads(() -> {})).toList();
    stopAllAtTheNextWrite();
    assertAllWaitWithoutHealing();

    endings.forEach(Runnable::run);

    awaitHealed();
  }

  @ParameterizedTest
  @EnumSource
  void membersWithLocalSnapshotsHealAfterReadErrorsHaveFailedTheirRestores(Layout layout) {
    start(layout);
    cluster.machines.forEach(machine -> cluster.get(machine.node(GROUP)::snapshot));
    cluster.machines.forEach(machine -> nextErrors.put(machine.slot, badSector()));
    failsEveryRestore = true;
    stopAllAtTheNextWrite();
    assertAllWaitWithoutHealing();
    assertThat(failedRestores).isBetween(3 * 5, 3 * 10);

    failsEveryRestore = false;

    awaitHealed();
  }

  @Test
  void groupCommitsWhileReadErrorsFailTheRestoresOfBothFollowers() {
    start(Layout.GROUP_DIRECTORY);
    cluster.machines.forEach(machine -> nextErrors.put(machine.slot, badSector()));
    nextErrors.remove(cluster.leader(GROUP).slot);
    failsEveryRestore = true;

    for (int i = 0; i < 12; i++) {
      writeHalfAnInterval();
      cluster.simulation.run(Duration.ofSeconds(5));
    }
    assertThat(failedRestores).isBetween(2 * 2, 2 * 5);
    failsEveryRestore = false;

    awaitHealed();
  }

  @Test
  void restoreThatKeepsMeetingReadErrorsHaltsAfterTenMinutes() {
    start(Layout.GROUP_DIRECTORY);
    Machine damaged = follower();
    nextErrors.put(damaged.slot, badSector());
    failsEveryRestore = true;
    cluster.write(GROUP, "meets the bad sector");

    cluster.simulation.run(Duration.ofMinutes(9));
    assertThat(status(damaged).service().troubleCode()).contains("behind");
    cluster.simulation.run(Duration.ofMinutes(2));

    assertThat(status(damaged).haltedBecause()).contains(BAD_SECTOR, "damaged-database.md");
  }

  @Test
  void batchThatFailsAgainAfterEachRetryBacksOffAndNeverHalts() {
    start(Layout.GROUP_DIRECTORY);
    failsEveryBatch = true;
    stopAllAtTheNextWrite();
    assertAllWaitWithoutHealing();
    assertThat(failedBatches).isBetween(3 * 5, 3 * 10);

    failsEveryBatch = false;

    awaitHealed();
  }

  @Test
  void databaseWithAFailedChecksumIsNotRetriedAfterALaterReadError() {
    start(Layout.GROUP_DIRECTORY);
    cluster.machines.forEach(machine -> corrupt(machine, Corruption.TABLE));
    for (Machine machine : cluster.machines) {
      cluster.get(() -> machine.node(GROUP).read("count", ReadMode.anyMember()));
    }
    cluster.awaitHealthy();
    failsEveryBatch = true;

    stopAllAtTheNextWrite();

    assertAllWaitWithoutHealing();
    assertThat(failedBatches).isEqualTo(3);
  }

  @Test
  void replicaWithALeaderWaitsForItsSnapshotInsteadOfRetrying() {
    start(Layout.GROUP_DIRECTORY);
    cluster.machines.forEach(machine -> failsToCopy.add(machine.slot));
    Machine damaged = follower();
    nextErrors.put(damaged.slot, badSector());

    cluster.write(GROUP, "meets the bad sector");
    cluster.simulation.run(Duration.ofMinutes(1));

    assertThat(status(damaged).lastApplied()).isLessThan(status(damaged).commitIndex());
    failsToCopy.clear();
    awaitHealed();
    assertThat(losses()).containsExactlyInAnyOrder(1, 0, 0);
  }

  private void restartWithoutDatabase(Machine machine) {
    machine.crash();
    databases.remove(machine.slot);
    machine.start();
    cluster.awaitHealthy();
  }

  @ParameterizedTest
  @EnumSource
  void lostDatabaseIsReportedAfterItsRepairButAReplayIsNot(Layout layout) {
    start(layout);
    Machine machine = follower();
    machine.crash();
    requireNonNull(databases.get(machine.slot)).loseUnsynced();
    machine.start();
    cluster.awaitHealthy();
    assertThat(status(machine).service().sinceDatabaseLoss()).isEmpty();

    restartWithoutDatabase(machine);
    cluster.simulation.run(Duration.ofMinutes(1));

    assertThat(losses()).containsExactlyInAnyOrder(1, 0, 0);
    assertThat(status(machine).service().sinceDatabaseLoss().orElseThrow())
        .isBetween(Duration.ofSeconds(59), Duration.ofSeconds(90));
  }

  @ParameterizedTest
  @EnumSource
  void databaseThatIsLostWithItsLogCountsOnceAndNotAgainAfterARestart(Layout layout) {
    start(layout);
    Machine wiped = follower();
    wiped.crash();
    wiped.disk.replaceWith(SimulatedDisk.standalone(new Prng(1)));
    databases.remove(wiped.slot);
    wiped.join(GROUP);
    cluster.simulation.run(Duration.ofSeconds(10));
    RaftAdmin admin = cluster.leader(GROUP).node(GROUP).admin();

    cluster.get(() -> admin.replace(wiped.id, wiped.id, wiped.host().address()));
    cluster.awaitHealthy();
    assertThat(losses()).containsExactlyInAnyOrder(1, 0, 0);

    wiped.start();
    cluster.awaitHealthy();
    assertThat(losses()).containsOnly(0);
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "61, 1"})
  void replayOfTheWholeLogIsALossOnlyIfItsCommandsMustHaveBeenSynced(int minutes, int expected) {
    initialWrites = 0;
    scrubBytesPerSecond = 0;
    start(Layout.HOST_DIRECTORY);
    cluster.write(GROUP, "first");
    cluster.simulation.run(Duration.ofMinutes(minutes));
    cluster.write(GROUP, "second");
    cluster.awaitHealthy();
    Machine machine = follower();

    restartWithoutDatabase(machine);

    assertThat(status(machine).snapshots().newest()).isNull();
    assertThat(status(machine).service().databaseLosses()).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void replicaKeepsRunningWhileItsRepairsSucceed(boolean inApply) {
    start(Layout.GROUP_DIRECTORY);
    Machine damaged = follower();

    for (int healings = 0; healings < 6; healings++) {
      assertThat(status(damaged).haltedBecause()).isNull();
      cluster.awaitHealthy();
      int before = restoredIndexes.size();
      if (inApply) {
        nextErrors.put(damaged.slot, badSector());
        cluster.write(GROUP, "meets the bad sector");
      } else {
        cluster.get(() -> damaged.node(GROUP).read(BAD_SECTOR, ReadMode.anyMember()));
      }
      cluster.await(
          "the node heals or halts",
          () -> restoredIndexes.size() > before || status(damaged).haltedBecause() != null);
    }

    assertThat(status(damaged).haltedBecause()).isNull();
    awaitHealed();
    assertThat(losses()).containsExactlyInAnyOrder(6, 0, 0);
  }

  @Test
  void groupSurvivesRepeatedOutagesThatStopAllVoters() {
    start(Layout.GROUP_DIRECTORY);

    for (int outage = 0; outage < 5; outage++) {
      failsEveryBatch = true;
      failsEveryRestore = true;
      cluster.get(() -> cluster.leader(GROUP).node(GROUP).propose("meets the error"));
      cluster.simulation.run(Duration.ofSeconds(20));
      failsEveryBatch = false;
      failsEveryRestore = false;

      cluster.machines.forEach(machine -> assertThat(status(machine).haltedBecause()).isNull());
      awaitHealed();
    }
  }

  @Test
  void repeatedReadErrorsOnAllVotersHaltNone() {
    scrubBytesPerSecond = 0;
    start(Layout.HOST_DIRECTORY);

    for (int outage = 0; outage < 4; outage++) {
      for (Machine machine : cluster.machines) {
        cluster.get(() -> machine.node(GROUP).read(BAD_SECTOR, ReadMode.anyMember()));
      }
      cluster.simulation.run(Duration.ofMinutes(5));

      cluster.machines.forEach(machine -> assertThat(status(machine).haltedBecause()).isNull());
      awaitHealed();
    }
    assertThat(losses()).containsOnly(4);
  }

  @ParameterizedTest
  @CsvSource({"false, true, damaged-database.md", "true, false, health.md#failed-write"})
  void errorThatMayNotHealHaltsWithItsRunbook(boolean healing, boolean isRead, String runbook) {
    heals = healing;
    start(Layout.GROUP_DIRECTORY);
    Machine damaged = follower();
    var failedWrite = new StorageException("a failed write", new IOException("Input/output error"));
    nextErrors.put(damaged.slot, isRead ? badSector() : failedWrite);

    cluster.write(GROUP, "one more");

    cluster.await("the node halts", () -> status(damaged).haltedBecause() != null);
    assertThat(status(damaged).haltedBecause()).contains(runbook);
    assertThat(restoredIndexes).isEmpty();
  }

  @Test
  void leaderThatCannotWriteASnapshotGivesWayToAVoterThatCan() {
    scrubBytesPerSecond = 0;
    start(Layout.GROUP_DIRECTORY);
    Machine leader = cluster.leader(GROUP);
    failsToCopy.add(leader.slot);
    Machine empty = follower();
    empty.crash();
    databases.remove(empty.slot);

    empty.start();

    cluster.await("the member has a snapshot", () -> !restoredIndexes.isEmpty());
    cluster.awaitHealthy();
    assertThat(cluster.leader(GROUP)).isNotIn(leader, empty);
    assertThat(failingWork(leader)).isEmpty();
  }

  @Test
  void failedCopyForAPeerStaysVisibleWhileMetadataSnapshotsSucceed() {
    scrubBytesPerSecond = 0;
    start(Layout.GROUP_DIRECTORY);
    cluster.machines.forEach(machine -> failsToCopy.add(machine.slot));
    Machine first = cluster.leader(GROUP);
    Machine empty = follower();
    empty.crash();
    databases.remove(empty.slot);
    empty.start();
    cluster.await("the leader gives way", () -> status(first).role() != NodeRole.LEADER);
    cluster.simulation.run(Duration.ofSeconds(2));
    Machine leader = cluster.leader(GROUP);
    cluster.await("the next leader fails too", () -> !failingWork(leader).isEmpty());

    for (int i = 0; i < 6; i++) {
      writeHalfAnInterval();
    }

    assertThat(failingWork(leader)).containsExactly("peer_snapshot");
    failsToCopy.clear();
    cluster.get(leader.node(GROUP)::snapshot);
    assertThat(failingWork(leader)).isEmpty();
  }

  @Test
  void healingClearsTheFailuresThatTheCorruptionCaused() {
    scrubBytesPerSecond = 0;
    snapshotBytesPerSecond = 1 << 20;
    start(Layout.GROUP_DIRECTORY);
    Machine damaged = follower();
    corrupt(damaged, Corruption.TABLE);
    RaftAdmin admin = damaged.node(GROUP).admin();
    long applied = status(damaged).lastApplied();

    cluster.get(() -> {
      var hash = admin.hashState(applied, _ -> {});
      var _ = cluster.leader(GROUP).node(GROUP).admin().hashState(applied, _ -> {});
      return hash;
    });
    cluster.get(() -> admin.backup(OutputStream.nullOutputStream()));
    assertThat(failingWork(damaged)).contains("backup", "comparison");

    awaitHealed();
    assertThat(failingWork(damaged)).isEmpty();
  }

  @Test
  void commandThatFailsInTheReplayIsNotMarkedAsNeverApplied() throws IOException {
    scrubBytesPerSecond = 0;
    start(Layout.GROUP_DIRECTORY);
    Machine damaged = follower();
    cluster.get(damaged.node(GROUP)::snapshot);
    cluster.write(GROUP, "acknowledged");
    failsToReplay = damaged.slot;
    cluster.simulation.run(Duration.ofSeconds(1));
    long index = status(damaged).lastApplied();
    corrupt(damaged, Corruption.MERGE);

    cluster.write(GROUP, "meets the corruption");

    cluster.await("the node halts", () -> status(damaged).haltedBecause() != null);
    assertThat(status(damaged).haltedBecause())
        .contains("applying the entry", "IllegalStateException");
    cluster.simulation.run(Duration.ofSeconds(1));
    damaged.crash();
    assertThat(damaged.disk.mount().list(cluster.directory(GROUP).resolve("snapshots")))
        .isNotEmpty()
        .noneMatch(name -> name.startsWith("unapplied-" + index + "-"));
  }
}
