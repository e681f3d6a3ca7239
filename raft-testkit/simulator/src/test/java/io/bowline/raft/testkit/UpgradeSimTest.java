package io.bowline.raft.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DurableState;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import io.bowline.raft.testkit.shrink.PlanFile;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/// Upgrades a user's service from application level 1 to 2.
class UpgradeSimTest {
  private static final MemberChange RAISE = new MemberChange.RaiseApplicationLevel(2);

  private record Add(long count) {}

  /// Level 1 knows only the command "+", and level 2 adds "+N".
  private static final Codec<String> COMMANDS_V1 =
      Codec.of(text -> text.getBytes(UTF_8), bytes -> requirePlus(UTF_8.decode(bytes).toString()));

  private static final Codec<Add> COMMANDS =
      Codec.of(
          add -> (add.count() == 1 ? "+" : "+" + add.count()).getBytes(UTF_8),
          bytes -> new Add(bytes.remaining() == 1 ? 1 : Long.parseLong(UTF_8.decode(bytes) + "")));

  private final SimulatedCluster cluster = SimulatedCluster.of(3);
  private final ServiceUnderTest<String, Long, StockV1> versionOne =
      ServiceUnderTest.of(StockV1::new, COMMANDS_V1, Codec.int64());

  private static String requirePlus(String text) {
    if (!text.equals("+")) {
      throw new IllegalArgumentException("unknown command " + text);
    }
    return text;
  }

  /// A database with one number. It counts its commands, which shows whether it replays the log.
  private abstract static class Total<C> implements StateMachine<C, Long>, DurableState {
    private final Map<String, StateRecord> records = new TreeMap<>();
    private long total;
    int applied;

    abstract long amount(C command);

    @Override
    public void apply(CommittedBatch<C, Long> batch) {
      while (batch.next()) {
        applied++;
        total += amount(batch.command());
        batch.reply(total);
      }
      store(batch.records());
    }

    @Override
    public Long query(C query) {
      return total;
    }

    @Override
    public StateSnapshot snapshot() {
      long copy = total;
      return out -> new DataOutputStream(out).writeLong(copy);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      total = new DataInputStream(in).readLong();
    }

    @Override
    public List<StateRecord> stored() {
      return records.values().stream().filter(record -> record.value() != null).toList();
    }

    @Override
    public void store(List<StateRecord> changes) {
      changes.forEach(record -> records.put(HexFormat.of().formatHex(record.key()), record));
    }
  }

  private static final class StockV1 extends Total<String> {
    @Override
    long amount(String command) {
      return 1;
    }
  }

  private static class Stock extends Total<Add> {
    @Override
    long amount(Add add) {
      return add.count();
    }
  }

  @Test
  void newCommandCommitsOnlyAfterAllNodesAreUpgradedAndTheLevelIsRaised() {
    SimulatedService<Add, Long> stock =
        cluster.serve(
            ServiceUnderTest.of(Stock::new, COMMANDS, Codec.int64())
                .applicationLevel(2)
                .legacyCommands(1, COMMANDS_V1)
                .upgradedFrom(versionOne));

    for (NodeId node : cluster.nodes()) {
      stock.write(new Add(1));
      assertThat(cluster.change(RAISE)).isInstanceOf(MembershipOutcome.Refused.class);
      cluster.upgrade(node);
      cluster.settle();
      assertThat(stock.tryToWrite(new Add(5)))
          .isInstanceOfSatisfying(
              Outcome.NotCommitted.class,
              refused -> assertThat(refused.refusal()).isInstanceOf(Refusal.Invalid.class));
    }
    assertThat(cluster.change(RAISE)).isInstanceOf(MembershipOutcome.Done.class);

    assertThat(stock.write(new Add(5))).isEqualTo(8);
    assertThatThrownBy(() -> cluster.upgrade(cluster.leader())).hasMessageContaining("already");
  }

  @Test
  void upgradedNodeKeepsItsDatabase() {
    int[] mostApplied = {0};
    SimulatedService<Add, Long> stock =
        cluster.serve(
            ServiceUnderTest.of(Stock::new, COMMANDS, Codec.int64())
                .holding(state -> mostApplied[0] = Math.max(mostApplied[0], state.applied))
                .upgradedFrom(versionOne));
    stock.write(new Add(1));
    stock.write(new Add(1));

    cluster.upgrade(cluster.leader());

    assertThat(stock.write(new Add(1))).isEqualTo(3);
    cluster.letPass(Duration.ofSeconds(3));
    assertThat(mostApplied[0]).isEqualTo(1);
  }

  @Test
  void nodeCanBeRolledBackUntilTheLevelIsRaised() {
    SimulatedService<Add, Long> stock = cluster.serve(versionTwo());
    NodeId node = cluster.leader();
    assertThatThrownBy(() -> cluster.rollBack(node)).hasMessageContaining("upgrade the node first");
    cluster.nodes().forEach(cluster::upgrade);
    stock.write(new Add(1));
    cluster.settle();

    cluster.rollBack(node);
    assertThat(stock.write(new Add(1))).isEqualTo(2);
    cluster.settle();
    assertThat(cluster.change(RAISE)).isInstanceOf(MembershipOutcome.Refused.class);

    cluster.upgrade(node);
    cluster.settle();
    assertThat(cluster.change(RAISE)).isInstanceOf(MembershipOutcome.Done.class);
    assertThatThrownBy(() -> cluster.rollBack(node)).hasMessageContaining("application level 2");
  }

  private ServiceUnderTest<Add, Long, Stock> versionTwo() {
    return ServiceUnderTest.of(Stock::new, COMMANDS, Codec.int64())
        .applicationLevel(2)
        .legacyCommands(1, COMMANDS_V1)
        .asking(random -> new Add(1 + random.nextInt(3)))
        .upgradedFrom(versionOne);
  }

  @Test
  void onlyOddSeedsWithTheOptionUpgradeAndIgnoreTheModel() {
    var service = versionTwo().explainedBy(0L, (total, _) -> total, (_, _) -> -1L);
    RunPlan plan = RunPlan.of(1).withNodes(3).withClients(1).withLength(Duration.ofSeconds(3));
    Function<RunPlan, RunReport> run =
        each -> new SimulatedRun(each, RunObserver.NONE, service).run();

    assertThatThrownBy(() -> run.apply(plan.withUpgrade(true)))
        .hasMessageContainingAll("upgradedFrom", "call asking");
    versionOne.asking(_ -> "+");

    assertThat(run.apply(plan.withUpgrade(true)).failure()).isNull();
    assertThat(run.apply(plan).failure()).hasMessageContaining("MODEL");
    assertThat(run.apply(plan.withUpgrade(true).withSeed(2)).failure())
        .hasMessageContaining("MODEL");
  }

  /// Run by the next test.
  static class ReleaseTests {
    @SimTest(seeds = 1, nodes = 1, clients = 1, seconds = 1)
    void lacksOption(SimCluster cluster) {
      cluster.run(stock().upgradedFrom(stock()));
    }

    @SimTest(upgrade = true, firstSeed = 2, seeds = 1, nodes = 1, clients = 1, seconds = 1)
    void lacksOddSeed(SimCluster cluster) {
      cluster.run(stock().upgradedFrom(stock()));
    }

    @SimTest(upgrade = true, seeds = 2, nodes = 1, clients = 1, seconds = 1)
    void isComplete(SimCluster cluster) {
      cluster.run(stock().upgradedFrom(stock()));
    }

    private static ServiceUnderTest<String, Long, StockV1> stock() {
      return ServiceUnderTest.of(StockV1::new, COMMANDS_V1, Codec.int64()).asking(_ -> "+");
    }
  }

  @Test
  void simTestThatNeverRunsTheOlderVersionPassesWithAWarning() {
    String output =
        StandardError.of(
            () -> assertThat(NestedTestRun.run(ReleaseTests.class).failed()).isEmpty());

    assertThat(output)
        .contains("lacksOption DID NOT TEST", "lacksOddSeed DID NOT TEST")
        .doesNotContain("isComplete DID NOT TEST");
  }

  @Test
  void scriptedUpgradeWarnsOnceUnlessItComparesStates() {
    cluster.serve(versionTwo());
    assertThat(StandardError.of(() -> cluster.nodes().forEach(cluster::upgrade)))
        .containsOnlyOnce("compares no states");

    SimulatedCluster hashed = SimulatedCluster.of(1);
    versionOne.hashedBy(stock -> stock.query("+"));
    hashed.serve(versionTwo().hashedBy(stock -> stock.query(new Add(1))));
    assertThat(StandardError.of(() -> hashed.nodes().forEach(hashed::upgrade))).isEmpty();
  }

  @Test
  void upgradeOptionNeedsAnOlderVersionAndSurvivesInAPlanFile() {
    RunPlan plan = RunPlan.of(1).withUpgrade(true);

    assertThatThrownBy(() -> new SimulatedRun(plan, RunObserver.NONE, versionOne))
        .hasMessageContaining("call upgradedFrom");
    assertThat(PlanFile.parse(PlanFile.format(plan)).upgrade()).isTrue();
  }

  @Test
  void detectsACommandThatHaltsAnOldNode() {
    SimulatedService<Add, Long> stock =
        cluster.serve(
            ServiceUnderTest.of(Stock::new, COMMANDS, Codec.int64())
                .applicationLevel(2)
                .upgradedFrom(versionOne));
    NodeId old = cluster.leader();
    cluster.followers().forEach(cluster::upgrade);
    cluster.isolate(old);
    stock.write(new Add(5));
    cluster.heal();

    assertThatThrownBy(cluster::settle).hasMessageContaining("unknown command +5");
  }

  @Test
  void detectsANewBehaviourThatIgnoresTheLevel() {
    class Doubling extends Stock {
      @Override
      long amount(Add add) {
        return 2 * add.count();
      }
    }
    SimulatedService<Add, Long> stock =
        cluster.serve(
            ServiceUnderTest.of(Doubling::new, COMMANDS, Codec.int64())
                .applicationLevel(2)
                .upgradedFrom(versionOne));
    cluster.upgrade(cluster.followers().getFirst());

    assertThatThrownBy(
            () -> {
              stock.write(new Add(1));
              cluster.settle();
            })
        .hasMessageContaining("STATE_MACHINE_EQUALITY");
  }
}
