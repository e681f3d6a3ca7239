package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DurableState;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.StateRecord;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests `disaster plan --stop-before` on simulated hosts that one command has halted.
class StopBeforeTest {
  private static final String POISON = "poison";
  private static final String NO_LOSS = "keeps every acknowledged write";
  private static final String NO_PROOF = "REFUSED " + GROUP + " may lose writes";

  private DamageCluster cluster = new DamageCluster(1, Layout.GROUP_DIRECTORY, 1, 1);
  private final Map<Integer, Database> databases = new TreeMap<>();

  /// The command on which each host's [Counter] throws, if that is not [#POISON].
  private final Map<Integer, String> failingCommands = new TreeMap<>();

  private boolean throwsOnPoison = true;
  private boolean throwsOnCommit;
  private Machine survivor;
  private EntryId poison = EntryId.ZERO;

  /// Counts commands, and rolls back a batch that fails.
  private final class Database implements StateMachine<String, Long>, DurableState {
    private final Map<byte[], StateRecord> records = new TreeMap<>(Arrays::compare);
    private long count;

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      long next = count;
      while (batch.next()) {
        if (throwsOnPoison && batch.command().equals(POISON)) {
          throw new IllegalStateException("cannot apply it");
        }
        batch.reply(++next);
      }
      if (throwsOnCommit) {
        throw new IllegalStateException("cannot commit");
      }
      store(batch.records());
      count = next;
    }

    @Override
    public Long query(String query) {
      return count;
    }

    @Override
    public StateSnapshot snapshot() {
      byte[] state = ByteBuffer.allocate(Long.BYTES).putLong(count).array();
      return out -> out.write(state);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      count = ByteBuffer.wrap(in.readAllBytes()).getLong();
    }

    @Override
    public List<StateRecord> stored() {
      return List.copyOf(records.values());
    }

    @Override
    public void store(List<StateRecord> changes) {
      changes.forEach(change -> records.put(change.key(), change));
      records.values().removeIf(record -> record.value() == null);
    }
  }

  /// Counts commands on the heap, so a leader applies them before its own log has them.
  private final class Counter implements StateMachine<String, Long> {
    private final int slot;
    private long count;

    Counter(int slot) {
      this.slot = slot;
    }

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        if (batch.command().equals(failingCommands.getOrDefault(slot, POISON))) {
          throw new IllegalStateException("cannot apply it");
        }
        batch.reply(++count);
      }
    }

    @Override
    public Long query(String query) {
      return count;
    }
  }

  private void start(Layout layout, int hosts) {
    start(layout, hosts, slot -> databases.computeIfAbsent(slot, _ -> new Database()));
  }

  private void start(Layout layout, int hosts, IntFunction<StateMachine<String, Long>> machines) {
    cluster = new DamageCluster(1, layout, hosts, 1);
    cluster.stateMachines = (_, slot) -> machines.apply(slot);
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    cluster.write(GROUP, "kept");
  }

  private NodeStatus status(Machine machine) {
    return cluster.get(machine.node(GROUP)::status);
  }

  /// Proposes the command and a later one, and returns the leader after all halts are over.
  private Machine proposePoison() {
    Machine machine = cluster.leader(GROUP);
    RaftNode<String, Long> leader = machine.node(GROUP);
    NodeStatus before = status(machine);
    poison = new EntryId(before.lastIndex() + 1, before.term());
    cluster.get(() -> {
      var _ = leader.propose(POISON);
      return leader.propose("later");
    });
    cluster.simulation.run(Duration.ofSeconds(10));
    return machine;
  }

  /// Proposes the command and a later one while the leader's fsync stalls, and cuts the leader's
  /// power before its log has them. Returns the outcome of the first command.
  private Outcome<Long> proposePoisonAndKill(Machine machine) {
    RaftNode<String, Long> leader = machine.node(GROUP);
    NodeStatus before = status(machine);
    poison = new EntryId(before.lastIndex() + 1, before.term());
    machine.timing.stallUntil(Long.MAX_VALUE / 2);
    Outcome<Long> outcome =
        cluster.get(() -> {
          var first = leader.propose(POISON);
          var _ = leader.propose("later");
          return first;
        });
    cluster.simulation.run(Duration.ofMillis(500));
    assertThat(status(machine).durableIndex()).isLessThan(poison.index());
    machine.crash();
    machine.disk.powerCut(0);
    machine.timing.endStall();
    cluster.simulation.run(Duration.ofSeconds(10));
    return outcome;
  }

  private void stopAll() {
    for (Machine machine : cluster.machines) {
      if (machine.runs(GROUP)) {
        cluster.get(machine.node(GROUP)::closeAsync);
      }
      machine.crash();
      machine.disk.powerCut(0);
    }
  }

  private void restartAll() {
    stopAll();
    cluster.machines.forEach(Machine::start);
    cluster.simulation.run(Duration.ofSeconds(10));
  }

  private String drop() throws IOException {
    return drop(poison, cluster.machines, false);
  }

  /// Returns the plan or its refusals.
  private String drop(EntryId entry, List<Machine> reported, boolean acceptsLoss)
      throws IOException {
    SimulatedDisaster disaster = new SimulatedDisaster(cluster);
    disaster.stopBefore = entry;
    disaster.acceptedLosses = acceptsLoss ? Set.of(GROUP) : Set.of();
    String plan = disaster.run(reported);
    survivor = disaster.survivor;
    return plan;
  }

  private void assertServesEveryAcknowledgedWrite(Machine machine) {
    long acknowledged = cluster.acknowledged(GROUP);
    for (int starts = 1; starts <= 2; starts++) {
      machine.start();
      cluster.write(GROUP, "after the recovery");
      assertThat(cluster.acknowledged(GROUP)).isEqualTo(acknowledged + starts);
    }
  }

  @ParameterizedTest
  @EnumSource
  void provesNoLossSavesTheEntriesAndKeepsTheDatabase(Layout layout) throws IOException {
    start(layout, 3);
    Machine leader = proposePoison();
    NodeStatus halted = status(leader);
    assertThat(halted.haltedBecause())
        .containsSubsequence("fix the state machine", "disaster plan --stop-before " + poison);
    assertThat(halted.role()).isEqualTo(NodeRole.FOLLOWER);
    assertThat(halted.leader()).isNull();
    assertThat(halted.mayFail()).isEmpty();
    assertThat(cluster.machines)
        .as("the last member never learns of the commit")
        .anyMatch(machine -> status(machine).haltedBecause() == null);
    stopAll();

    assertThat(drop(poison, List.of(leader), false))
        .contains(NO_PROOF)
        .contains("no report has the log of");
    assertThat(drop()).contains(NO_LOSS).doesNotContain("warning");

    survivor.disk.powerCut(0);
    Path saved =
        cluster
            .directory(GROUP)
            .resolve("dropped-" + halted.founding().founding() + "-" + poison.index() + ".txt");
    assertThat(
            new String(WholeFile.read(survivor.disk.process(), saved, 999), StandardCharsets.UTF_8))
        .startsWith(poison + " COMMAND cG9pc29u\n")
        .contains(" COMMAND bGF0ZXI=\n");
    assertServesEveryAcknowledgedWrite(survivor);
    survivor.crash();
    assertThat(drop(poison, List.of(survivor), true)).contains("REFUSED", "cannot stop before");
  }

  @ParameterizedTest
  @EnumSource
  void proofSurvivesACrashLoop(Layout layout) throws IOException {
    start(layout, 3);
    proposePoison();
    restartAll();
    restartAll();

    stopAll();
    assertThat(drop()).contains(NO_LOSS);
    assertServesEveryAcknowledgedWrite(survivor);
  }

  @ParameterizedTest
  @EnumSource
  void newVersionThatThrowsOnAnAcknowledgedCommandProvesNothing(Layout layout) throws IOException {
    start(layout, 1);
    Machine only = proposePoison();
    throwsOnPoison = false;
    restartAll();
    assertThat(cluster.get(() -> only.node(GROUP).read("")).orElseThrow())
        .isEqualTo(cluster.acknowledged(GROUP) + 2);
    throwsOnPoison = true;
    databases.clear();
    restartAll();
    assertThat(status(only).haltedBecause()).contains("--stop-before " + poison);
    stopAll();

    String refusal = drop();
    assertThat(refusal).contains(NO_PROOF).contains("n1 may have applied " + poison);
    assertThat(drop(poison, cluster.machines, true))
        .contains("may have been acknowledged")
        .doesNotContain(NO_LOSS);
    assertServesEveryAcknowledgedWrite(only);
  }

  @ParameterizedTest
  @EnumSource
  void leaderThatAcknowledgedAnUnstoredCommandIsDoubted(Layout layout) throws IOException {
    start(layout, 3, Counter::new);
    Machine leader = cluster.leader(GROUP);
    failingCommands.put(leader.slot, "none");

    assertThat(proposePoisonAndKill(leader)).isInstanceOf(Outcome.Committed.class);

    stopAll();
    assertOnlyDoubtIs(leader);
  }

  @ParameterizedTest
  @EnumSource
  void formerLeaderIsStillDoubtedInALaterTerm(Layout layout) throws IOException {
    start(layout, 3, Counter::new);
    Machine leader = cluster.leader(GROUP);
    failingCommands.put(leader.slot, "none");
    proposePoisonAndKill(leader);
    stopAll();

    cluster.groupOptions = group -> group.config(RaftConfig.builder().preVote(false).build());
    leader.start();
    cluster.await("the next term", () -> status(leader).term() > poison.term() + 1);
    stopAll();

    assertOnlyDoubtIs(leader);
  }

  @ParameterizedTest
  @EnumSource
  void leaderThatHaltedAtAnUnstoredCommandProvesNoLoss(Layout layout) throws IOException {
    start(layout, 3, Counter::new);

    assertThat(proposePoisonAndKill(cluster.leader(GROUP))).isInstanceOf(Outcome.Unknown.class);

    stopAll();
    assertThat(drop()).contains(NO_LOSS);
    assertServesEveryAcknowledgedWrite(survivor);
  }

  @ParameterizedTest
  @EnumSource
  void restartDoesNotExtendAMarkerToAppliedEntriesThatTheLogLacks(Layout layout)
      throws IOException {
    start(layout, 3, Counter::new);
    Machine leader = cluster.leader(GROUP);
    failingCommands.put(leader.slot, "later");
    proposePoisonAndKill(leader);
    stopAll();

    leader.start();
    cluster.simulation.run(Duration.ofSeconds(10));
    stopAll();

    assertOnlyDoubtIs(leader);
  }

  @ParameterizedTest
  @EnumSource
  void formerLeaderThatHaltsAtACommandThatItHadNotStoredProvesNothing(Layout layout)
      throws IOException {
    start(layout, 3, Counter::new);
    Machine leader = cluster.leader(GROUP);
    failingCommands.put(leader.slot, "none");
    assertThat(proposePoisonAndKill(leader)).isInstanceOf(Outcome.Committed.class);

    failingCommands.clear();
    restartAll();

    assertThat(status(leader).durableIndex()).isGreaterThanOrEqualTo(poison.index());
    stopAll();
    assertOnlyDoubtIs(leader);
  }

  @ParameterizedTest
  @EnumSource
  void formerLeaderProvesNoLossInALaterTerm(Layout layout) throws IOException {
    start(layout, 1, Counter::new);
    restartAll();
    proposePoison();

    stopAll();
    assertThat(drop()).contains(NO_LOSS);
  }

  private void assertOnlyDoubtIs(Machine doubted) throws IOException {
    assertThat(drop())
        .contains(NO_PROOF)
        .contains("because " + doubted.id + " may have applied " + poison)
        .containsOnlyOnce("may have applied");
  }

  @ParameterizedTest
  @EnumSource
  void killedFollowerWhoseLogEndsEarlierNeedsNoMarker(Layout layout) throws IOException {
    start(layout, 3);
    cluster.machines.get((cluster.leader(GROUP).slot + 1) % 3).crash();
    proposePoison();

    stopAll();
    assertThat(drop()).contains(NO_LOSS);
  }

  /// A start that ignores the marker stands in for an older release.
  @Test
  void startThatIgnoresTheMarkerOutdatesIt() throws IOException {
    start(Layout.HOST_DIRECTORY, 1);
    Machine only = proposePoison();
    only.boot();
    only.attempt(() ->
        only.host()
            .resumeDirectory(cluster.directory(GROUP), DamageCluster.OPTIONS, only::describe));
    only.crash();
    assertThat(drop()).contains(NO_PROOF);

    restartAll();
    stopAll();
    assertThat(drop()).contains(NO_PROOF);
  }

  @Test
  void failedCommitIsNotBlamedOnACommand() throws IOException {
    start(Layout.GROUP_DIRECTORY, 1);
    throwsOnPoison = false;
    throwsOnCommit = true;
    Machine only = proposePoison();
    assertThat(status(only).haltedBecause())
        .contains("threw java.lang.IllegalStateException")
        .doesNotContain("--stop-before");
    stopAll();

    assertThat(drop()).contains(NO_PROOF);
  }

  @Test
  void refusesAnEntryThatIsMissingOrApplied() throws IOException {
    start(Layout.GROUP_DIRECTORY, 1);
    Machine only = cluster.machines.getFirst();
    cluster.get(only.node(GROUP)::snapshot);
    proposePoison();
    stopAll();
    long index = poison.index();

    assertThat(drop(new EntryId(index, 9), cluster.machines, true))
        .contains("REFUSED", "has that entry");
    assertThat(drop(new EntryId(99, 1), cluster.machines, true))
        .contains("REFUSED", "has that entry");
    assertThat(drop(new EntryId(index - 1, poison.term()), cluster.machines, true))
        .contains("REFUSED", "has applied that index");
    assertThat(drop()).contains(NO_LOSS);
    assertServesEveryAcknowledgedWrite(only);
  }

  @Test
  void listsDroppedMembershipChanges() throws IOException {
    start(Layout.GROUP_DIRECTORY, 1);
    Machine only = cluster.machines.getFirst();
    RaftNode<String, Long> node = only.node(GROUP);
    throwsOnPoison = false;
    long index = ((Outcome.Committed<Long>) cluster.get(() -> node.propose(POISON))).index();
    poison = new EntryId(index, status(only).term());
    cluster.get(() -> node.admin().describe(only.id, 5, List.of()));
    stopAll();

    assertThat(drop()).contains(NO_PROOF);
    assertThat(drop(poison, cluster.machines, true))
        .containsPattern("undoes +" + (index + 1) + "@");
  }
}
