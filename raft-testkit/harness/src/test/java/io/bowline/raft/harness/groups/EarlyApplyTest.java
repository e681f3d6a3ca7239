package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.harness.ledger.SimulatedDatabase;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.testkit.checks.calls.FaultableDatabase.Corruption;
import io.bowline.raft.testkit.service.Replica;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests a leader that applies committed entries while its own fsync stalls. The election timeout
/// is one second.
class EarlyApplyTest {
  private static final int MIB = 1 << 20;

  enum State {
    HEAP,
    HOLDING_DATABASE,
    OTHER_DATABASE
  }

  /// Ends its batch after each command, as a database does after a large write.
  private record Counter(HashingStateMachine state)
      implements Replica<String, Long>, Snapshottable {
    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      state.apply(
          new CommittedBatch<>() {
            @Override
            public boolean next() {
              return batch.next();
            }

            @Override
            public long index() {
              return batch.index();
            }

            @Override
            public long timeNanos() {
              return batch.timeNanos();
            }

            @Override
            public String command() {
              return batch.command();
            }

            @Override
            public void reply(Long reply) {
              batch.endEarly();
              batch.reply(reply);
            }
          });
    }

    @Override
    public Long query(String any) {
      return state.count();
    }

    @Override
    public StateSnapshot snapshot() {
      return state.snapshot();
    }

    @Override
    public void restore(InputStream from) throws IOException {
      state.restore(from);
    }
  }

  private final Map<List<Object>, SimulatedDatabase<String, Long>> databases = new HashMap<>();
  private final Map<NodeId, RecordedMetrics> metrics = new HashMap<>();
  private int heldBatchBytes = 100;
  private boolean restartsInOneProcess;
  private Runnable onUnlock = () -> {};
  private DamageCluster cluster;

  /// Leads every group at first.
  private Machine leader;

  static Stream<Arguments> setUps() {
    return Stream.of(Layout.values())
        .flatMap(layout ->
            Stream.of(State.HEAP, State.HOLDING_DATABASE)
                .map(state -> Arguments.of(layout, state)));
  }

  @ParameterizedTest
  @MethodSource("setUps")
  void writesAndReadsDoNotWaitForTheLeadersFsync(Layout layout, State state) {
    start(layout, state, 1);
    long count = acknowledgeUnstoredWrites();

    var read = call(() -> leader.node(GROUP).read("count"));
    run(20);

    assertThat(read).isCompletedWithValueMatching(outcome -> replyOf(outcome) == count);
    assertThat(status().durableIndex()).isLessThan(status().lastApplied());
  }

  @Test
  void cacheGaugeFallsOnceTheLogHasStoredTheAppliedEntries() {
    start(Layout.GROUP_DIRECTORY, State.HEAP, 1);
    Map<String, Long> gauges = metrics.get(leader.id).values;
    stall();
    for (int i = 0; i < 3; i++) {
      var _ = propose(GROUP, "x".repeat(3 * MIB));
      run(50);
    }
    assertThat(gauges.get("bowline.log.cache.bytes")).isGreaterThan(9L * MIB);

    endStall();

    assertThat(gauges.get("bowline.log.cache.bytes")).isLessThan(4L * MIB);
  }

  @Test
  void databaseThatCannotHoldWritesWaitsForTheLog() {
    start(Layout.GROUP_DIRECTORY, State.OTHER_DATABASE, 1);
    stall();

    var write = propose(GROUP, "x");
    run(500);

    assertThat(write).isNotDone();
    endStall();
    assertThat(write).isCompletedWithValueMatching(Outcome::hasReply);
  }

  @ParameterizedTest
  @MethodSource("setUps")
  void killedLeaderGetsItsUnstoredEntriesBack(Layout layout, State state) {
    start(layout, state, 1);
    long count = acknowledgeUnstoredWrites();

    leader.crash();
    leader.disk.powerCut(0);
    endStall();

    assertRestartsWith(count);
  }

  @ParameterizedTest
  @MethodSource("setUps")
  void closedLeaderStoresItsUnstoredEntries(Layout layout, State state) {
    start(layout, state, 1);
    long count = acknowledgeUnstoredWrites();
    cluster.machines.stream().filter(other -> other != leader).forEach(Machine::crash);

    var closed = call(leader.node(GROUP)::closeAsync);
    run(5_000);
    endStall();

    assertThat(closed).isCompleted();
    if (state == State.HOLDING_DATABASE) {
      assertThat(database().heldBytes()).isZero();
      assertThat(database().count()).isEqualTo(count);
    }
    cluster.machines.stream().filter(other -> other != leader).forEach(Machine::start);
    assertRestartsWith(count);
  }

  /// Otherwise a node that opens the same state machine would apply the held entries again.
  @Test
  void directoryStaysLockedUntilTheHeldWritesAreWritten() {
    start(Layout.GROUP_DIRECTORY, State.HOLDING_DATABASE, 1);
    long count = acknowledgeUnstoredWrites();
    List<DatabaseContent> atUnlock = new ArrayList<>();
    onUnlock = () -> atUnlock.add(database());

    var _ = call(leader.node(GROUP)::closeAsync);
    run(5_000);
    endStall();

    assertThat(atUnlock).containsOnly(new DatabaseContent(0, count));
  }

  @Test
  void nodeDiscardsWhatAnEarlierNodeHasLeftHeld() {
    start(Layout.GROUP_DIRECTORY, State.HOLDING_DATABASE, 1);
    long count = acknowledgeUnstoredWrites();
    restartsInOneProcess = true;

    leader.crash();
    endStall();

    assertRestartsWith(count);
  }

  @ParameterizedTest
  @MethodSource("setUps")
  void deposedLeaderKeepsItsUnstoredEntries(Layout layout, State state) {
    start(layout, state, 1);
    long count = acknowledgeUnstoredWrites();

    run(1_700);
    assertThat(leader.node(GROUP).isLeader()).isFalse();
    cluster.write(GROUP, "to the successor");
    run(500);

    assertThat(status().durableIndex()).isLessThan(status().lastApplied());
    endStall();
    cluster.awaitHealthy();
    assertRestartsWith(count);
  }

  @ParameterizedTest
  @MethodSource("setUps")
  void leaderWhoseWriteFailsDiscardsWhatItHolds(Layout layout, State state) {
    start(layout, state, 1);
    long count = acknowledgeUnstoredWrites();

    leader.disk.failWrites(1);
    endStall();

    assertThat(status().haltedBecause()).isNotNull();
    if (state == State.HOLDING_DATABASE) {
      assertThat(database().heldBytes()).isZero();
      assertThat(database().count()).isLessThan(count);
    }
    assertRestartsWith(count);
  }

  @ParameterizedTest
  @MethodSource("setUps")
  void leaderWhoseWriteWaitsForSpaceGivesWayAndCloses(Layout layout, State state) {
    start(layout, state, 1);
    long count = acknowledgeUnstoredWrites();

    leader.disk.full(true);
    endStall();
    run(1_200);
    assertThat(leader.node(GROUP).isLeader()).isFalse();
    assertThat(status().durableIndex()).isLessThan(status().lastApplied());
    cluster.get(leader.node(GROUP)::closeAsync);

    if (state == State.HOLDING_DATABASE) {
      assertThat(database().heldBytes()).isZero();
      assertThat(database().count()).isLessThan(count);
    }
    leader.disk.full(false);
    assertRestartsWith(count);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void databaseRecoversIfItFailsToWriteWhatItHeld(boolean isCorrupt) {
    start(Layout.GROUP_DIRECTORY, State.HOLDING_DATABASE, 1);
    long count = acknowledgeUnstoredWrites();
    if (isCorrupt) {
      leadersDatabase().corrupt(Corruption.MERGE, () -> {});
    } else {
      leadersDatabase().setLacksDescriptors(true);
    }

    List<Machine> peers = cluster.machines.stream().filter(other -> other != leader).toList();
    peers.forEach(Machine::crash); // so that no snapshot replaces the database yet
    endStall();
    run(1_000);

    assertThat(leadersDatabase().holdWritesAfter(0)).hasValue(0);
    leadersDatabase().discardHeldWrites(); // undoes that question
    leadersDatabase().setLacksDescriptors(false);
    peers.forEach(Machine::start);
    cluster.awaitHealthy();
    assertThat(status().service().databaseLosses()).isEqualTo(isCorrupt ? 1 : 0);
    assertRestartsWith(count);
  }

  @Test
  void followerWaitsForItsLog() {
    start(Layout.GROUP_DIRECTORY, State.HEAP, 1);
    Machine follower = cluster.machines.get((leader.slot + 1) % 3);
    follower.timing.stallUntil(Long.MAX_VALUE / 2);

    cluster.write(GROUP, "first");
    cluster.write(GROUP, "second");
    run(500);

    NodeStatus stalled = cluster.get(follower.node(GROUP)::status);
    assertThat(stalled.lastApplied()).isEqualTo(stalled.durableIndex());
    assertThat(stalled.durableIndex()).isLessThan(stalled.commitIndex());
  }

  @ParameterizedTest
  @MethodSource("setUps")
  void snapshotWaitsForTheLogWhileCallsContinue(Layout layout, State state) {
    start(layout, state, 1);
    acknowledgeUnstoredWrites();
    long index = status().lastApplied();

    var snapshot = call(leader.node(GROUP)::snapshot);
    run(300);
    var later = propose(GROUP, "later");
    run(300);

    assertThat(later).isCompletedWithValueMatching(Outcome::hasReply);
    assertThat(snapshot).isNotDone();
    endStall();
    assertThat(snapshot)
        .isCompletedWithValueMatching(
            outcome -> outcome instanceof SnapshotOutcome.Taken taken && taken.index() == index);
  }

  @ParameterizedTest
  @MethodSource("setUps")
  void fullNodeWithUnstoredEntriesRefusesASnapshotAtOnce(Layout layout, State state) {
    start(layout, state, 1);
    acknowledgeUnstoredWrites();
    leader.disk.full(true);
    endStall();

    var snapshot = call(leader.node(GROUP)::snapshot);
    run(20);

    assertThat(snapshot)
        .isCompletedWithValueMatching(outcome ->
            outcome instanceof SnapshotOutcome.NotTaken refused
                && refused.reason() == SnapshotOutcome.Reason.DISK_FULL);
  }

  @ParameterizedTest
  @MethodSource("setUps")
  void closeEndsASnapshotThatWaitsForTheLog(Layout layout, State state) {
    start(layout, state, 1);
    long count = acknowledgeUnstoredWrites();
    var snapshot = call(leader.node(GROUP)::snapshot);
    leader.disk.full(true);
    endStall();

    cluster.get(leader.node(GROUP)::closeAsync);

    assertThat(snapshot).isCompletedWithValueMatching(SnapshotOutcome.NotTaken.class::isInstance);
    leader.disk.full(false);
    assertRestartsWith(count);
  }

  @ParameterizedTest
  @MethodSource("setUps")
  void membershipEntryAndLaterWritesWaitForTheLog(Layout layout, State state) {
    start(layout, state, 1);
    stall();
    var change = call(() -> leader.node(GROUP).admin().describe(leader.id, 2, List.of()));
    run(50);

    var write = propose(GROUP, "x");
    run(500);

    assertThat(write).isNotDone();
    assertThat(status().lastApplied()).isEqualTo(status().commitIndex() - 2);
    endStall();
    assertThat(change).isCompleted();
    acknowledgeUnstoredWrites();
  }

  /// The write commits while the disk has space, but has to wait for a membership entry.
  @Test
  void fullLeaderAppliesNothingEarly() {
    start(Layout.GROUP_DIRECTORY, State.HOLDING_DATABASE, 1);
    stall();
    var change = call(() -> leader.node(GROUP).admin().describe(leader.id, 2, List.of()));
    run(50);
    var write = propose(GROUP, "x".repeat(4 * MIB - 100));
    run(50);

    leadersDatabase().setFull(true);
    var _ = call(() -> leader.node(GROUP).read("wakes the apply stage, which notices"));
    run(20);
    leader.disk.full(true);
    endStall();

    assertThat(change).isCompleted();
    assertThat(status().commitIndex()).isGreaterThan(status().durableIndex());
    assertThat(write).isNotDone();
  }

  @Test
  void unstoredEntriesOfAFormerLeaderStillCount() {
    start(Layout.GROUP_DIRECTORY, State.HEAP, 2);
    GroupId other = GroupId.of("g1");
    String command = "x".repeat(3 * MIB);
    stall();
    for (int i = 0; i < 5; i++) {
      cluster.write(other, command);
    }
    cluster.get(
        () -> leader.node(other).admin().transfer(cluster.machines.get((leader.slot + 1) % 3).id));
    assertThat(leader.node(other).isLeader()).isFalse();

    var write = propose(GROUP, command);
    run(100);

    assertThat(write).isNotDone();
    endStall();
    assertThat(write).isCompletedWithValueMatching(Outcome::hasReply);
  }

  @ParameterizedTest
  @EnumSource
  void unstoredEntriesOfAllGroupsShareOneBound(Layout layout) {
    start(layout, State.HEAP, 6);
    String command = "x".repeat(3 * MIB);

    for (int round = 0; round < 2; round++) {
      assertThat(writesAcknowledgedDuringAStall(command, 1)).isEqualTo(5);
    }
  }

  /// Each command is one part of its group's batch. Those beyond the bound wait for the log.
  @Test
  void heldWritesShareOneBoundAlsoWithinABatch() {
    heldBatchBytes = 3 * MIB;
    start(Layout.HOST_DIRECTORY, State.HOLDING_DATABASE, 3);

    for (int round = 0; round < 2; round++) {
      assertThat(writesAcknowledgedDuringAStall("x", 4)).isEqualTo(6);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"HEAP", "HOLDING_DATABASE"})
  void closedReplicaReturnsItsShareOfTheBound(State state) {
    heldBatchBytes = 3 * MIB;
    start(Layout.GROUP_DIRECTORY, state, 2);
    GroupId other = GroupId.of("g1");
    stall();
    var _ = propose(other, "stalls");
    run(20);
    for (int i = 0; i < 6; i++) {
      var _ = propose(other, "x".repeat(state == State.HEAP ? 3 * MIB : MIB / 2));
      run(20);
    }
    leader.disk.full(true);
    endStall();
    cluster.get(leader.node(other)::closeAsync);
    leader.disk.full(false);
    run(10_000);
    takeLeadership(GROUP);

    acknowledgeUnstoredWrites();
  }

  private void start(Layout layout, State state, int groups) {
    cluster = new DamageCluster(1, layout, 3, groups);
    cluster.storageOptions = StorageOptions.defaults().withSegmentBytes(4 * MIB);
    cluster.hostOptions =
        host ->
            host.rebuildFromPeers(Duration.ZERO)
                .metrics((_, node) -> metrics.computeIfAbsent(node, _ -> new RecordedMetrics()));
    cluster.stateMachines = (group, slot) -> stateMachine(state, group, slot);
    cluster.diskWrapper =
        disk ->
            new ForwardingDisk(disk) {
              @Override
              public Closeable lock(Path file, String holder) throws IOException {
                Closeable lock = super.lock(file, holder);
                return () -> {
                  onUnlock.run();
                  lock.close();
                };
              }
            };
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    leader = cluster.leader(GROUP);
    cluster.groups.keySet().forEach(this::takeLeadership);
    run(10_000);
  }

  private void takeLeadership(GroupId group) {
    RaftNode<String, Long> current = cluster.leader(group).node(group);
    cluster.get(() -> current.admin().transfer(leader.id));
    cluster.write(group, "first of its term");
  }

  private StateMachine<String, Long> stateMachine(State state, ReferenceGroup group, int slot) {
    if (state == State.HEAP) {
      return new HashingStateMachine(group, slot);
    }
    SimulatedDatabase<String, Long> database =
        databases.computeIfAbsent(
            List.of(group.id, slot),
            _ -> new SimulatedDatabase<>(() -> new Counter(new HashingStateMachine(group, slot))));
    database.setHeldBatchBytes(state == State.HOLDING_DATABASE ? heldBatchBytes : 0);
    return restartsInOneProcess ? database : database.recoverAfterCrash();
  }

  private SimulatedDatabase<String, Long> leadersDatabase() {
    return databases.get(List.of(GROUP, leader.slot));
  }

  private record DatabaseContent(long heldBytes, long count) {}

  /// Inspects the database that the leader's ended node has left.
  private DatabaseContent database() {
    SimulatedDatabase<String, Long> database = leadersDatabase();
    try {
      return new DatabaseContent(database.holdWritesAfter(0).orElseThrow(), database.query(""));
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  /// Stalls the leader's fsync of one write. A second write, which needs a new segment, stays in
  /// its queue. Returns the count of commands that the second one was acknowledged with.
  private long acknowledgeUnstoredWrites() {
    stall();
    var first = propose(GROUP, "first");
    run(20);
    var second = propose(GROUP, "x".repeat(4 * MIB - 100));
    run(20);
    assertThat(List.of(first, second))
        .allSatisfy(write -> assertThat(write).isCompletedWithValueMatching(Outcome::hasReply));
    return replyOf(second.join());
  }

  private long writesAcknowledgedDuringAStall(String command, int writesPerGroup) {
    stall();
    List<CompletableFuture<Outcome<Long>>> writes = new ArrayList<>();
    for (GroupId group : cluster.groups.keySet()) {
      cluster.simulation.run(() -> {
        for (int i = 0; i < writesPerGroup; i++) {
          writes.add(leader.node(group).propose(command));
        }
      });
      run(50);
    }
    long acknowledged = writes.stream().filter(CompletableFuture::isDone).count();
    endStall();
    assertThat(writes)
        .allSatisfy(write -> assertThat(write).isCompletedWithValueMatching(Outcome::hasReply));
    return acknowledged;
  }

  private void assertRestartsWith(long count) {
    leader.start();
    assertThat(leader.refusal).isNull();
    cluster.awaitHealthy();
    assertThat(cluster.acknowledged(GROUP)).isGreaterThan(count);
  }

  private static long replyOf(Outcome<Long> outcome) {
    return ((Outcome.Committed<Long>) outcome).reply();
  }

  private NodeStatus status() {
    return cluster.get(leader.node(GROUP)::status);
  }

  private CompletableFuture<Outcome<Long>> propose(GroupId group, String command) {
    return call(() -> leader.node(group).propose(command));
  }

  private <T> CompletableFuture<T> call(Supplier<CompletableFuture<T>> call) {
    List<CompletableFuture<T>> result = new ArrayList<>();
    cluster.simulation.run(() -> result.add(call.get()));
    return result.getFirst();
  }

  private void stall() {
    leader.timing.stallUntil(Long.MAX_VALUE / 2);
  }

  private void endStall() {
    leader.timing.endStall();
    run(300);
  }

  private void run(int millis) {
    cluster.simulation.run(Duration.ofMillis(millis));
  }
}
