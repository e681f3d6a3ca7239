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
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import io.bowline.raft.storage.directory.HostRecovery;
import io.bowline.raft.storage.directory.HostRecovery.GroupResult;
import io.bowline.raft.storage.directory.Recovery;
import io.bowline.raft.storage.directory.RecoveryWish;
import io.bowline.raft.storage.directory.RecoveryWish.Range;
import io.bowline.raft.testkit.disk.ProcessDisk;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessDied;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests {@code recover --stop-before} on simulated hosts that one command has halted. */
class StopBeforeTest {
  private static final String POISON = "poison";

  private DamageCluster cluster = new DamageCluster(1, Layout.GROUP_DIRECTORY, 1, 1);
  private final Map<Integer, Database> databases = new TreeMap<>();

  /** The command on which each host's {@link Counter} throws, if that is not {@link #POISON}. */
  private final Map<Integer, String> failingCommands = new TreeMap<>();

  private final Prng random = new Prng(1);
  private boolean throwsOnPoison = true;
  private boolean throwsOnCommit;
  private EntryId poison = EntryId.ZERO;

  /** Counts commands, and rolls back a batch that fails. */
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

  /** Counts commands on the heap, so a leader applies them before its own log has them. */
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
    start(layout, hosts, slot -> databases.computeIfAbsent(slot, any -> new Database()));
  }

  private void start(Layout layout, int hosts, IntFunction<StateMachine<String, Long>> machines) {
    cluster = new DamageCluster(1, layout, hosts, 1);
    cluster.stateMachines = (group, slot) -> machines.apply(slot);
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    cluster.write(GROUP, "kept");
  }

  private NodeStatus status(Machine machine) {
    return cluster.get(machine.node(GROUP)::status);
  }

  /** Proposes the command and a later one, and returns the leader after all halts are over. */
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

  /**
   * Proposes the command and a later one while the leader's fsync stalls, and cuts the leader's
   * power before its log has them. Returns the outcome of the first command.
   */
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

  private List<Path> copyOthersTo(Machine target) throws IOException {
    List<Path> copies = new ArrayList<>();
    for (Machine other : cluster.machines) {
      if (other != target) {
        Path copy = Path.of("/copies", other.id.value());
        copy(other.disk, cluster.directory(GROUP), target.disk.process(), copy);
        copies.add(copy);
      }
    }
    return copies;
  }

  private static void copy(SimulatedDisk from, Path source, Disk to, Path target)
      throws IOException {
    if (from.fileAt(source) == null) {
      to.createDirectories(target);
      for (String name : from.list(source)) {
        copy(from, source.resolve(name), to, target.resolve(name));
      }
    } else {
      try (DiskFile file = to.create(target)) {
        file.write(ByteBuffer.wrap(WholeFile.read(from.process(), source, Integer.MAX_VALUE)), 0);
      }
    }
  }

  /** Stops all members, and returns the one whose log is the most up to date. */
  private Machine stopAndChoose() {
    List<Machine> running = cluster.machines.stream().filter(Machine::isUp).toList();
    Machine best = running.get(0);
    for (Machine machine : running) {
      best = lastEntry(best).atLeastAsUpToDateAs(lastEntry(machine)) ? best : machine;
    }
    stopAll();
    return best;
  }

  private EntryId lastEntry(Machine machine) {
    NodeStatus status = status(machine);
    return new EntryId(status.durableIndex(), status.lastTerm());
  }

  private RecoveryWish wish(List<Path> others, @Nullable Range givenUp) {
    return new RecoveryWish(false, givenUp, 0, null, others, "test", Set.of(), 0, null, false)
        .withStopBefore(poison);
  }

  /** Returns the plan, or the refusal's code and text. */
  private String recover(Disk disk, RecoveryWish wish) throws IOException {
    Path directory = cluster.directory(GROUP);
    if (cluster.layout == Layout.HOST_DIRECTORY) {
      GroupResult result =
          HostRecovery.recover(disk, directory, List.of(GROUP), wish, random, any -> {}).get(0);
      return (result.refusal() == null ? "" : result.refusal() + ": ") + result.text();
    }
    try {
      StringBuilder plan = new StringBuilder();
      Recovery.recover(disk, directory, wish, random, plan::append);
      return plan.toString();
    } catch (DirectoryRefusedException e) {
      return e.reason() + ": " + e.getMessage();
    }
  }

  private String recoverWithAllMembers(Machine machine) throws IOException {
    return recover(machine.disk.process(), wish(copyOthersTo(machine), null));
  }

  private static Range rangeToConfirm(String refusal) {
    Matcher range = Pattern.compile("--give-up (\\d+-\\d+)").matcher(refusal);
    assertThat(range.find()).as(refusal).isTrue();
    return Range.parse(range.group(1));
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
    NodeStatus halted = status(proposePoison());
    assertThat(halted.haltedBecause())
        .containsSubsequence("fix the state machine", "recover --stop-before " + poison);
    assertThat(halted.role()).isEqualTo(NodeRole.FOLLOWER);
    assertThat(halted.leader()).isNull();
    assertThat(halted.mayFail()).isEmpty();
    assertThat(cluster.machines)
        .as("the last member never learns of the commit")
        .anyMatch(machine -> status(machine).haltedBecause() == null);
    Machine best = stopAndChoose();

    assertThat(recover(best.disk.process(), wish(List.of(), null)))
        .startsWith("MAY_LOSE_WRITES")
        .contains("is not given");
    assertThat(recoverWithAllMembers(best)).contains("no loss").doesNotContain("warning");

    best.disk.powerCut(0);
    Path saved =
        cluster
            .directory(GROUP)
            .resolve("dropped-" + halted.founding().founding() + "-" + poison.index() + ".txt");
    assertThat(new String(WholeFile.read(best.disk.process(), saved, 999), StandardCharsets.UTF_8))
        .startsWith(poison + " COMMAND cG9pc29u\n")
        .contains(" COMMAND bGF0ZXI=\n");
    assertServesEveryAcknowledgedWrite(best);
    best.crash();
    assertThat(recover(best.disk.process(), wish(List.of(), null))).contains("already been");
  }

  @ParameterizedTest
  @EnumSource
  void proofSurvivesACrashLoop(Layout layout) throws IOException {
    start(layout, 3);
    proposePoison();
    restartAll();
    restartAll();

    Machine best = stopAndChoose();
    assertThat(recoverWithAllMembers(best)).contains("no loss");
    assertServesEveryAcknowledgedWrite(best);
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

    String refusal = recoverWithAllMembers(only);
    assertThat(refusal).startsWith("MAY_LOSE_WRITES").contains("n1 may have applied " + poison);
    assertThat(recover(only.disk.process(), wish(List.of(), new Range(1, 2))))
        .startsWith("MAY_LOSE_WRITES");
    assertThat(recover(only.disk.process(), wish(List.of(), rangeToConfirm(refusal))))
        .contains("may have been acknowledged")
        .doesNotContain("no loss");
    assertServesEveryAcknowledgedWrite(only);
  }

  @ParameterizedTest
  @EnumSource
  void leaderThatAcknowledgedAnUnstoredCommandIsDoubted(Layout layout) throws IOException {
    start(layout, 3, Counter::new);
    Machine leader = cluster.leader(GROUP);
    failingCommands.put(leader.slot, "none");

    assertThat(proposePoisonAndKill(leader)).isInstanceOf(Outcome.Committed.class);

    assertOnlyDoubtIs(leader, stopAndChoose());
  }

  @ParameterizedTest
  @EnumSource
  void formerLeaderIsStillDoubtedInALaterTerm(Layout layout) throws IOException {
    start(layout, 3, Counter::new);
    Machine leader = cluster.leader(GROUP);
    failingCommands.put(leader.slot, "none");
    proposePoisonAndKill(leader);
    Machine best = stopAndChoose();

    cluster.groupOptions = group -> group.config(RaftConfig.builder().preVote(false).build());
    leader.start();
    cluster.await("the next term", () -> status(leader).term() > poison.term() + 1);
    stopAll();

    assertOnlyDoubtIs(leader, best);
  }

  @ParameterizedTest
  @EnumSource
  void leaderThatHaltedAtAnUnstoredCommandProvesNoLoss(Layout layout) throws IOException {
    start(layout, 3, Counter::new);

    assertThat(proposePoisonAndKill(cluster.leader(GROUP))).isInstanceOf(Outcome.Unknown.class);

    Machine best = stopAndChoose();
    assertThat(recoverWithAllMembers(best)).contains("no loss");
    assertServesEveryAcknowledgedWrite(best);
  }

  @ParameterizedTest
  @EnumSource
  void restartDoesNotExtendAMarkerToAppliedEntriesThatTheLogLacks(Layout layout)
      throws IOException {
    start(layout, 3, Counter::new);
    Machine leader = cluster.leader(GROUP);
    failingCommands.put(leader.slot, "later");
    proposePoisonAndKill(leader);
    Machine best = stopAndChoose();

    leader.start();
    cluster.simulation.run(Duration.ofSeconds(10));
    stopAll();

    assertOnlyDoubtIs(leader, best);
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
    assertOnlyDoubtIs(leader, stopAndChoose());
  }

  @ParameterizedTest
  @EnumSource
  void formerLeaderProvesNoLossInALaterTerm(Layout layout) throws IOException {
    start(layout, 1, Counter::new);
    restartAll();
    proposePoison();

    assertThat(recoverWithAllMembers(stopAndChoose())).contains("no loss");
  }

  private void assertOnlyDoubtIs(Machine doubted, Machine recovered) throws IOException {
    assertThat(recoverWithAllMembers(recovered))
        .startsWith("MAY_LOSE_WRITES")
        .contains("acknowledged: " + doubted.id + " may have applied " + poison)
        .containsOnlyOnce("may have applied");
  }

  @ParameterizedTest
  @EnumSource
  void killedFollowerWhoseLogEndsEarlierNeedsNoMarker(Layout layout) throws IOException {
    start(layout, 3);
    cluster.machines.get((cluster.leader(GROUP).slot + 1) % 3).crash();
    proposePoison();

    assertThat(recoverWithAllMembers(stopAndChoose())).contains("no loss");
  }

  /** A start that ignores the marker stands in for an older release. */
  @Test
  void startThatIgnoresTheMarkerOutdatesIt() throws IOException {
    start(Layout.HOST_DIRECTORY, 1);
    Machine only = proposePoison();
    only.boot();
    only.attempt(() ->
        only.host()
            .resumeDirectory(cluster.directory(GROUP), DamageCluster.OPTIONS, only::describe));
    only.crash();
    assertThat(recoverWithAllMembers(only)).startsWith("MAY_LOSE_WRITES");

    restartAll();
    stopAll();
    assertThat(recoverWithAllMembers(only)).startsWith("MAY_LOSE_WRITES");
  }

  @Test
  void failedCommitIsNotBlamedOnACommand() throws IOException {
    start(Layout.GROUP_DIRECTORY, 1);
    throwsOnPoison = false;
    throwsOnCommit = true;
    Machine only = proposePoison();
    assertThat(status(only).haltedBecause())
        .contains("threw java.lang.IllegalStateException")
        .doesNotContain("recover");
    stopAll();

    assertThat(recoverWithAllMembers(only)).startsWith("MAY_LOSE_WRITES");
  }

  @Test
  void refusesAnEntryThatIsMissingOrApplied() throws IOException {
    start(Layout.GROUP_DIRECTORY, 1);
    Machine only = cluster.machines.get(0);
    cluster.get(only.node(GROUP)::snapshot);
    proposePoison();
    stopAll();
    Disk disk = only.disk.process();
    RecoveryWish plain = RecoveryWish.keepingAll("test");
    long index = poison.index();

    assertThat(recover(disk, plain.withStopBefore(new EntryId(index, 9))))
        .startsWith("NO_SUCH_ENTRY")
        .contains("but " + poison);
    assertThat(recover(disk, plain.withStopBefore(new EntryId(99, 1)))).startsWith("NO_SUCH_ENTRY");
    assertThat(recover(disk, plain.withStopBefore(new EntryId(index - 1, poison.term()))))
        .startsWith("ALREADY_APPLIED");
    RecoveryWish applied =
        new RecoveryWish(false, null, index, null, List.of(), "test", Set.of(), 0, null, false);
    assertThat(recover(disk, applied.withStopBefore(poison))).startsWith("ALREADY_APPLIED");

    assertThat(recoverWithAllMembers(only)).contains("no loss");
    assertServesEveryAcknowledgedWrite(only);
  }

  @Test
  void listsDroppedMembershipChanges() throws IOException {
    start(Layout.GROUP_DIRECTORY, 1);
    Machine only = cluster.machines.get(0);
    RaftNode<String, Long> node = only.node(GROUP);
    throwsOnPoison = false;
    long index = ((Outcome.Committed<Long>) cluster.get(() -> node.propose(POISON))).index();
    poison = new EntryId(index, status(only).term());
    cluster.get(() -> node.admin().describe(only.id, 5, List.of()));
    stopAll();

    Range range = rangeToConfirm(recoverWithAllMembers(only));
    assertThat(recover(only.disk.process(), wish(List.of(), range)))
        .containsPattern("undoes +" + (index + 1) + "@");
  }

  @ParameterizedTest
  @EnumSource
  void canBeRepeatedAfterAPowerCutAtAnyDiskOperation(Layout layout) throws IOException {
    start(layout, 1);
    Machine only = proposePoison();
    stopAll();
    AtomicBoolean crashed = new AtomicBoolean(true);
    int step = 0;
    while (crashed.getAndSet(false)) {
      SimulatedDisk disk = only.disk.durableCopy(new Prng(++step));
      ProcessDisk files = disk.mount();
      files.arm(
          step,
          () -> {
            crashed.set(true);
            files.die();
          });
      try {
        recover(files, wish(List.of(), null));
      } catch (IOException | ProcessDied e) {
        assertThat(crashed).as("%s", e).isTrue();
      }
      disk.processCrash();
      disk.powerCut(step % 2 * 0.5);

      String result = recover(disk.mount(), wish(List.of(), null));
      if (result.startsWith("MAY_LOSE_WRITES") && layout == Layout.HOST_DIRECTORY) {
        result = recover(disk.process(), wish(List.of(), rangeToConfirm(result)));
      }
      assertThat(result).as("step %d", step).containsAnyOf("appends", "already");
      assertThat(disk.list(cluster.directory(GROUP)))
          .as("step %d", step)
          .anyMatch(name -> name.startsWith("dropped-"))
          .anyMatch(name -> name.startsWith("recovered-"));
    }
    assertThat(step).isGreaterThan(20);
  }
}
