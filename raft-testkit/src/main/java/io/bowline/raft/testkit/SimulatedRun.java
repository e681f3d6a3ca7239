package io.bowline.raft.testkit;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.testkit.checks.CheckedCallHistory;
import io.bowline.raft.testkit.checks.ProtocolChecks;
import io.bowline.raft.testkit.checks.ServiceRunContext;
import io.bowline.raft.testkit.checks.SnapshotRoundTrip;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.ClusterSettings;
import io.bowline.raft.testkit.cluster.IdleResourceChecks;
import io.bowline.raft.testkit.cluster.LeadershipTransferOperator;
import io.bowline.raft.testkit.cluster.LivenessBound;
import io.bowline.raft.testkit.cluster.NodeCoverage;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.faults.Nemesis;
import io.bowline.raft.testkit.groups.ManyGroupsRun;
import io.bowline.raft.testkit.groups.RestoredHostRun;
import io.bowline.raft.testkit.service.Ledger;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One seed from beginning to end: a cluster drawn by it, clients and faults for a while, then
 * everything is healed and must come to rest in the same state, within a bound that the seed's own
 * settings give.
 */
public final class SimulatedRun {
  private static final long SECOND = 1_000_000_000L;

  /** So many calls that are asked behind the healing must be answered. */
  private static final int FRESH_CALLS = 3;

  /** So often an operator asks for a transfer when everything is healed. */
  private static final int TRANSFERS = 5;

  /** On so many seeds one history of the clients is searched without a look into the nodes. */
  private static final int ONE_IN = 10;

  /** Of an application of which nothing is known: the default of a node. */
  private static final int ANY_COMMAND_BYTES = 4 << 20;

  /** Mostly what people run, and now and then each other size. */
  private static final int[] SIZES = {1, 2, 3, 3, 3, 3, 3, 3, 4, 5, 5, 5, 5, 6, 7, 7};

  private final RunPlan plan;
  private final Served<?, ?> served;
  private final Simulation simulation;
  private final Cluster cluster;
  private final Nemesis nemesis;
  private final ClusterSettings settings;

  /** The slots of the nodes that stay broken. */
  private final List<Integer> broken = new ArrayList<>();

  /**
   * The run of that plan.
   *
   * @param observer looks on; {@link RunObserver#NONE} if nobody does
   */
  public SimulatedRun(RunPlan plan, RunObserver observer) {
    this(plan, observer, new Ledger(), null);
  }

  /**
   * The run of that plan over an application of one's own.
   *
   * @param observer looks on; {@link RunObserver#NONE} if nobody does
   * @param application what runs over the cluster
   */
  public SimulatedRun(RunPlan plan, RunObserver observer, Application<?, ?> application) {
    this(plan, observer, application, null);
  }

  /** The same with a written trace, to debug the simulator itself. */
  SimulatedRun(RunPlan plan, RunObserver observer, @Nullable Appendable text) {
    this(plan, observer, new Ledger(), text);
  }

  private SimulatedRun(
      RunPlan plan, RunObserver observer, Served<?, ?> served, @Nullable Appendable text) {
    this.plan = plan;
    this.served = served;
    this.simulation = new Simulation(plan.seed(), text);
    simulation.observe(observer);
    int drawn = SIZES[simulation.random("voters").nextInt(SIZES.length)];
    int nodes = plan.nodes() == 0 ? drawn : plan.nodes();
    int commandBytes = served instanceof Ledger ? Ledger.MOST_BYTES : ANY_COMMAND_BYTES;
    ClusterSettings founders =
        ClusterSettings.draw(simulation.random("settings"), nodes, plan.clients(), commandBytes);
    this.settings =
        plan.areas().contains(FaultArea.OPERATOR)
            ? founders.withDrawnSpares(simulation.random("spares"), commandBytes)
            : founders;
    observer.machines(settings.nodes().size());
    this.cluster = new Cluster(simulation, settings, served);
    this.nemesis = new Nemesis(cluster, plan.areas(), plan.schedule());
    cluster.history().limit(plan.maxOperations());
    cluster.operators().checks().knowsAllWishes();
  }

  /** Of all replies and states so far: equal in two runs of a plan, if the plan alone decides. */
  public long appliedHash() {
    return cluster.ghost().appliedHash();
  }

  Simulation simulation() {
    return simulation;
  }

  Cluster cluster() {
    return cluster;
  }

  Nemesis nemesis() {
    return nemesis;
  }

  /** The members that were healed. */
  List<Integer> core() {
    ProtocolChecks protocol = cluster.protocol();
    return IntStream.range(0, cluster.size())
        .filter(
            slot ->
                !broken.contains(slot)
                    && !protocol.isSpoilt(slot)
                    && !protocol.foundings().staysOut(slot))
        .boxed()
        .toList();
  }

  /**
   * Runs it, once.
   *
   * @return what became of it; what a check has seen stands there and is not thrown
   */
  public RunReport run() {
    SimulationFailure failure = null;
    try {
      play();
      if (served instanceof Ledger && plan.hasManyGroups()) {
        new RestoredHostRun(plan.seed()).run();
        long unused = new ManyGroupsRun(plan.seed(), null).run(simulation.marks());
      }
    } catch (SimulationFailure seen) {
      failure = seen;
    }
    return report(failure);
  }

  /**
   * Runs it.
   *
   * @throws SimulationFailure if a check has seen what must not be
   */
  void play() {
    Duration length = length();
    nemesis.begin(length); // the late starters are known before any node starts
    simulation.run(cluster::start);
    simulation.run(length);
    nemesis.stop();
    heal(simulation.random("ending"));
    settle();

    if (served instanceof Application<?, ?> application) {
      checkEnd(application);
      SnapshotRoundTrip.check(cluster.service());
    }
    if (simulation.random("black box").nextInt(ONE_IN) == 0) {
      cluster.service().checkHistory();
    }
    new IdleResourceChecks(simulation, cluster).check(core());
  }

  /** Everything has come to rest: what must hold then, by the application's own word. */
  private <C, R> void checkEnd(Application<C, R> application) {
    @SuppressWarnings("unchecked") // the cluster was made with it
    ServiceRunContext<C, R> service = (ServiceRunContext<C, R>) cluster.service();
    RunEnd<C, R> end = new RunEnd<>(service.calls(), service.replicas(core()), nemesis.schedule());
    try {
      application.checkEnd(end);
    } catch (RuntimeException | AssertionError broken) {
      throw simulation.failure("END", String.valueOf(broken.getMessage()));
    }
  }

  private Duration length() {
    Duration pinned = plan.length();
    return pinned != null
        ? pinned
        : Duration.ofNanos(simulation.random("length").nextLong(10, 40) * SECOND);
  }

  /** Everything, or half of the time a core with a quorum; what else is broken stays so. */
  private void heal(Prng random) {
    List<Integer> whole = core();
    // before the founding is complete all are needed: then a core of others is no quorum
    boolean founded = cluster.protocol().foundings().isComplete();
    // a node without a whole snapshot needs a leader that has one
    boolean haveSnapshots =
        whole.stream().allMatch(slot -> cluster.node(slot).disk().counts().rotten == 0);
    boolean alone = cluster.neighbour() == null; // the neighbours' founding is not known here
    boolean allAreNeeded =
        !cluster.operators().areDone()
            || !founded
            || !haveSnapshots
            || !alone
            || dispensable().isEmpty();
    if (allAreNeeded || random.nextBoolean()) {
      cluster.heal();
      return;
    }
    do {
      List<Integer> some = dispensable();
      broken.add(some.get(random.nextInt(some.size())));
    } while (!dispensable().isEmpty() && random.nextBoolean());
    simulation.marks().hit(NodeCoverage.HEALED_A_CORE);
    cluster.heal(slot -> !broken.contains(slot), random);
  }

  /** Those of the core without each of which it has a quorum. */
  private List<Integer> dispensable() {
    List<Integer> core = core();
    return core.stream()
        .filter(
            slot ->
                cluster
                    .protocol()
                    .foundings()
                    .isQuorum(other -> other != slot && core.contains(other)))
        .toList();
  }

  private SortedMap<String, Long> marks() {
    cluster.countMarks();
    return simulation.marks().seen();
  }

  private RunReport report(@Nullable SimulationFailure failure) {
    return new RunReport(
        plan.seed(),
        simulation.trace().hash(),
        simulation.trace().events(),
        simulation.now(),
        cluster.history().calls().size(),
        new TreeMap<>(nemesis.struck()),
        marks(),
        nemesis.schedule(),
        failure,
        settings.founders(),
        settings.clients().size());
  }

  /** What was healed serves again, then calls end and nodes catch up, each within the bound. */
  private void settle() {
    ServiceRunContext<?, ?> neighbour = cluster.neighbour();
    serveAgain(cluster.history(), "serve");
    if (neighbour != null) {
      serveAgain(neighbour.history(), "serve beside it");
    }
    await("end its changes", this::changesAreOver);
    cluster.history().end();
    if (neighbour != null) {
      neighbour.history().end();
    }
    await("rest", () -> isAtRest() && neighbourIsAtRest());
    if (broken.isEmpty() && cluster.operators().haveWorked()) {
      changeAtRest();
    }
    if (broken.isEmpty() && plan.areas().contains(FaultArea.OPERATOR)) {
      transferAtRest(simulation.random("last transfer"));
    }
    await(
        "yield to whom it prefers",
        () -> !cluster.operators().transfers().leaderWouldYieldTo(core()) && isAtRest());
    core().forEach(slot -> cluster.node(slot).requireWhole());
  }

  /** In one run of four: whatever was begun and given up before, each voter can take over. */
  private void transferAtRest(Prng random) {
    Membership members = cluster.protocol().members().committed();
    if (members == null || random.nextInt(4) > 0) {
      return;
    }
    List<Integer> voters =
        ReferenceQuorum.incoming(members).stream()
            .filter(cluster.protocol().foundings()::isThere) // its machine may be a learner by now
            .map(voter -> cluster.slot(voter.id()))
            .filter(core()::contains)
            .toList();
    int successor = voters.get(random.nextInt(voters.size()));
    // messages that were on their way for long may spoil an attempt
    for (int attempt = 0; attempt < TRANSFERS && cluster.leaderSlot() != successor; attempt++) {
      LeadershipTransferOperator.Transfer asked =
          cluster.operators().transfers().ask(cluster.leaderSlot(), cluster.id(successor));
      await("answer " + asked, () -> asked == null || asked.isEnded());
      if (cluster.leaderSlot() != successor) {
        simulation.runUntil(simulation.now() + 2 * cluster.calm().patienceNanos());
      }
    }
    if (cluster.leaderSlot() != successor) {
      throw simulation.failure(
          "LIVENESS", cluster.id(successor) + " does not lead after " + TRANSFERS + " transfers");
    }
    await(
        "rest behind a transfer",
        () -> cluster.protocol().committedTerm() == simulation.marks().newestTerm && isAtRest());
  }

  /** A leader that has gone by one of them has its successor, too. */
  private boolean changesAreOver() {
    Membership now = cluster.protocol().members().committed();
    int leader = cluster.leaderSlot();
    Member self = now == null || leader < 0 ? null : now.member(cluster.id(leader));
    boolean leads =
        self != null
            && self.role() == Role.VOTER
            && cluster.protocol().committedTerm() == simulation.marks().newestTerm;
    return !cluster.operators().haveWorked() || (cluster.operators().rest() && leads);
  }

  /** Whatever was begun and given up before, the next wish is done, and needs nobody's write. */
  private void changeAtRest() {
    OperatorRequest errand = cluster.operators().askAnything(simulation.random("last wish"));
    if (errand == null) {
      return;
    }
    await("do " + errand.wish(), errand::isEnded);
    if (!(errand.outcome() instanceof MembershipOutcome.Done)) {
      throw simulation.failure("LIVENESS", errand.wish() + " ends with " + errand.outcome());
    }
    await("rest behind " + errand.wish(), () -> changesAreOver() && isAtRest());
  }

  private void serveAgain(CheckedCallHistory<?, ?> history, String what) {
    history.countFromNow();
    await(what, () -> history.isEnded() || history.counted() >= FRESH_CALLS);
  }

  private boolean neighbourIsAtRest() {
    ServiceRunContext<?, ?> neighbour = cluster.neighbour();
    if (neighbour == null) {
      return true;
    }
    for (int slot = 0; slot < cluster.protocol().foundings().founders(); slot++) {
      if (cluster.node(slot).neighbourApplied() < neighbour.ghost().lastIndex()) {
        return false;
      }
    }
    return neighbour.history().pending() == 0;
  }

  private void await(String what, BooleanSupplier condition) {
    LivenessBound bound = LivenessBound.of(cluster, settings);
    long limit = simulation.now() + bound.nanos();
    while (!condition.getAsBoolean()) {
      if (!simulation.stepBefore(limit)) {
        throw simulation.failure("LIVENESS", bound.missed(what, cluster, core()));
      }
    }
  }

  private boolean isAtRest() {
    if (cluster.history().pending() > 0) {
      return false;
    }
    return core().stream().allMatch(this::hasAll);
  }

  private boolean hasAll(int slot) {
    SimulatedNode node = cluster.node(slot);
    return node.isUp()
        && node.lastApplied() >= cluster.ghost().lastIndex()
        && cluster.protocol().hasAll(slot);
  }
}
