package io.bowline.raft.harness.run;

import static io.bowline.raft.harness.checks.Violations.assertViolation;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.calls.CheckedCallHistory;
import io.bowline.raft.testkit.checks.calls.HistoryLinearizabilityChecks;
import io.bowline.raft.testkit.checks.calls.RecordedCall;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.model.DurableStateModel;
import io.bowline.raft.testkit.checks.model.ReferenceLog;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.workload.Ledger;
import io.bowline.raft.testkit.workload.LedgerAnswer;
import io.bowline.raft.testkit.workload.LedgerModel;
import io.bowline.raft.testkit.workload.LedgerOp;
import java.time.Duration;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Tests that the run-level checks detect halts, failed recovery, lost liveness and invalid client
/// histories.
class SimulationChecksTest {
  private static final LedgerOp FIRST = new LedgerOp(1, 0, 5, 0);
  private static final LedgerOp QUERY = new LedgerOp(0, 0, 0, 0);
  private static final LedgerAnswer AFTER_FIRST = LedgerAnswer.EMPTY.after(FIRST);

  private final Simulation simulation = new Simulation(1);

  private Cluster startCluster(Served<?, ?> application) {
    Cluster cluster = new Cluster(simulation, ClusterSettings.faultFree(3, 1), application);
    cluster.start();
    return cluster;
  }

  private Cluster startAndRunFor(Duration time) {
    Cluster cluster = startCluster(new Ledger());
    simulation.run(time);
    assertThat(cluster.referenceLog().lastIndex()).isPositive();
    return cluster;
  }

  /// A ledger whose state machine throws on its tenth batch.
  private static final class ThrowingLedger extends ForwardingLedger {
    @Override
    public Replica<LedgerOp, LedgerAnswer> replica() {
      Replica<LedgerOp, LedgerAnswer> delegate = super.replica();
      return new Replica<>() {
        private int applied;

        @Override
        public void apply(CommittedBatch<LedgerOp, LedgerAnswer> batch) throws Exception {
          if (++applied == 10) {
            throw new IllegalStateException("injected failure");
          }
          delegate.apply(batch);
        }

        @Override
        public LedgerAnswer query(LedgerOp op) throws Exception {
          return delegate.query(op);
        }
      };
    }
  }

  @Test
  void detectsUnexpectedHalt() {
    Cluster cluster = startCluster(new ThrowingLedger());

    assertViolation(FailureKind.SERVICE, "NODE_RUNS", () -> simulation.run(Duration.ofSeconds(20)));
    assertThat(cluster.size()).isEqualTo(3);
  }

  @Test
  void detectsFailedRecovery() {
    Cluster cluster = startAndRunFor(Duration.ofSeconds(10));
    cluster.crash(1);
    cluster.restart(1);
    simulation.run(Duration.ofSeconds(5));
    assertThat(cluster.node(1).isUp()).isTrue();
    DurableStateModel durable = cluster.protocol().node(1).durable();
    assertThat(durable.canCorruptBlock()).isTrue();
    cluster.powerCut(1, 0);
    // Corrupt the log without recording it as an injected fault, so that the simulator's checks
    // report the failed restart as a bug.
    durable.corruptBlock(1, new Prng(5));

    assertViolation(FailureKind.BOWLINE, "RECOVERY", () -> restart(cluster));
  }

  private void restart(Cluster cluster) {
    cluster.restart(1);
    simulation.run(Duration.ofSeconds(1));
  }

  @Test
  void coverageRecordsWhenAMajorityAndWhenAllNodesHaveCrashed() {
    Cluster cluster = startAndRunFor(Duration.ofSeconds(2));
    int half = cluster.size() / 2;
    for (int slot = 0; slot < cluster.size(); slot++) {
      assertThat(simulation.marks().seen()).doesNotContainKey("all down");
      assertThat(simulation.marks().seen().containsKey("quorum down")).isEqualTo(slot > half);
      cluster.crash(slot);
    }

    assertThat(simulation.marks().seen()).containsKey("all down");
  }

  @Test
  void detectsNodeThatStartsFromAClonedDiskInsteadOfRefusing() {
    Cluster cluster = startAndRunFor(Duration.ofSeconds(10));
    cluster.node(1).script().mustNotStart();
    cluster.crash(1);

    assertViolation("CLONE_ACCEPTED", () -> restart(cluster));
  }

  @Test
  void detectsUnavailabilityAfterHealing() {
    RunPlan plan = RunPlan.of(0x77).withNodes(3).withSchedule(FaultSchedule.none());
    CampaignRun run = new CampaignRun(plan, RunObserver.NONE);
    partitionPermanently(run);

    assertViolation(FailureKind.BOWLINE, "LIVENESS", () -> run.run().requirePassed());
    assertThat(new CampaignRun(plan, RunObserver.NONE).run().failure()).isNull();
  }

  /// Keeps all nodes partitioned, even after the run heals the network.
  private static void partitionPermanently(CampaignRun run) {
    Cluster cluster = run.cluster();
    for (int from = 0; from < cluster.size(); from++) {
      for (int to = 0; to < cluster.size(); to++) {
        cluster.network().blockPermanently(from, to);
      }
    }
    Simulation world = run.cluster().simulation();
    world.world(world.now() + 100_000_000L, -1, "cut again", () -> partitionPermanently(run));
  }

  // Checks of client outcomes.

  private final ServiceRunContext<LedgerOp, LedgerAnswer> service =
      new ServiceRunContext<>(simulation, new Ledger(), Names.GROUP);
  private final CheckedCallHistory<LedgerOp, LedgerAnswer> history = service.history();

  private void applyFirstAt(long index) {
    service
        .referenceLog()
        .applied(0, new ReferenceLog.Applied(index, 1, 1, 1, 1), FIRST, AFTER_FIRST);
  }

  private RecordedCall<LedgerOp> command() {
    return history.invoked(3, new Request<>(FIRST, false), 1);
  }

  private RecordedCall<LedgerOp> query() {
    return history.invoked(4, new Request<>(QUERY, true), 9);
  }

  private void answer(RecordedCall<LedgerOp> call, long index, LedgerAnswer reply) {
    history.returned(call, new Outcome.Committed<>(new FoundingId(0, 0), index, reply), null);
  }

  @Test
  void detectsCallCompletedTwiceOrExceptionally() {
    RecordedCall<LedgerOp> call = query();

    assertViolation(
        "THREE_OUTCOMES", () -> history.returned(call, null, new IllegalStateException("no")));
    answer(call, 0, LedgerAnswer.EMPTY);
    assertViolation("THREE_OUTCOMES", () -> answer(call, 0, LedgerAnswer.EMPTY));
  }

  @Test
  void detectsStaleRead() {
    applyFirstAt(5);
    RecordedCall<LedgerOp> early = query();
    answer(command(), 5, AFTER_FIRST);
    RecordedCall<LedgerOp> late = query();
    RecordedCall<LedgerOp> later = query();

    // This query may return the old state, because it started before the write.
    answer(early, 4, LedgerAnswer.EMPTY);
    assertViolation("LINEARIZABLE", () -> answer(late, 4, LedgerAnswer.EMPTY));
    answer(later, 5, AFTER_FIRST);
  }

  @Test
  void detectsReplyThatContradictsStateAtItsIndex() {
    applyFirstAt(5);

    assertViolation("LINEARIZABLE", () -> answer(query(), 5, LedgerAnswer.EMPTY));
    answer(query(), 5, AFTER_FIRST);
  }

  @Test
  void detectsCommandThatViolatesRealTimeOrder() {
    applyFirstAt(5);
    answer(query(), 7, AFTER_FIRST);
    RecordedCall<LedgerOp> asked = command();

    assertViolation("LINEARIZABLE", () -> answer(asked, 5, AFTER_FIRST));
  }

  @Test
  void detectsNonLinearizableHistory() {
    applyFirstAt(5);
    answer(command(), 5, AFTER_FIRST);

    HistoryLinearizabilityChecks.check(service, new LedgerModel());
    assertViolation(
        "HISTORY_LINEARIZABLE",
        () -> HistoryLinearizabilityChecks.check(service, new RejectingModel()));
  }

  /// A model that rejects every operation.
  private static final class RejectingModel
      implements Model<Long, Request<LedgerOp>, LedgerAnswer> {
    @Override
    public Long initial() {
      return 0L;
    }

    @Override
    public @Nullable Long step(Long state, Request<LedgerOp> input, @Nullable LedgerAnswer output) {
      return null;
    }
  }

  /// Delegates to [Ledger], so that a test can override one method.
  private static class ForwardingLedger implements Served<LedgerOp, LedgerAnswer> {
    private final Ledger ledger = new Ledger();

    @Override
    public io.bowline.raft.model.Codec<LedgerOp> commands() {
      return ledger.commands();
    }

    @Override
    public io.bowline.raft.model.Codec<LedgerAnswer> replies() {
      return ledger.replies();
    }

    @Override
    public Replica<LedgerOp, LedgerAnswer> replica() {
      return ledger.replica();
    }

    @Override
    public LedgerOp command(RandomGenerator random, long serial) {
      return ledger.command(random, serial);
    }

    @Override
    public @Nullable LedgerOp query(RandomGenerator random) {
      return ledger.query(random);
    }
  }
}
