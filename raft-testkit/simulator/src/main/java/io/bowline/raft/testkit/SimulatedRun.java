package io.bowline.raft.testkit;

import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.runtime.call.CallStore;
import io.bowline.raft.runtime.service.BuiltInCommand;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.calls.CheckedCallHistory;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.calls.SnapshotRoundTrip;
import io.bowline.raft.testkit.checks.calls.TypedQueryChecks;
import io.bowline.raft.testkit.checks.coverage.NodeCoverage;
import io.bowline.raft.testkit.checks.model.CommandRecorder;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.DateChecks;
import io.bowline.raft.testkit.cluster.LeadershipTransferOperator;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.cluster.RunExtension;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.cluster.UpgradeOperator;
import io.bowline.raft.testkit.cluster.WallClocks;
import io.bowline.raft.testkit.cluster.healed.HealingChecks;
import io.bowline.raft.testkit.cluster.healed.LivenessBound;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.cluster.settings.HostSettings;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.faults.Nemesis;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Runs one randomized simulation. The seed determines the cluster settings, workload and faults.
/// After the fault phase, the cluster is healed and its replicas must converge within a time bound
/// derived from the settings.
///
/// An application's own conditions are reported as the checks `MODEL` (replies), `INVARIANT`
/// (states) and `END` (final state).
///
/// Runs on the calling thread. Not thread-safe.
public final class SimulatedRun {
  private static final long SECOND = 1_000_000_000L;

  /// The number of new client calls that must succeed after faults have ended, to show that the
  /// cluster has recovered.
  private static final int CALLS_AFTER_HEALING = 3;

  /// Some runs end by checking that leadership can still be transferred. That check fails after
  /// this many attempts.
  private static final int MAX_TRANSFER_ATTEMPTS = 5;

  /// The longest that a node declines leadership: 640 election timeouts, on a slow clock.
  private static final int MAX_DECLINE_TIMEOUTS = 720;

  /// In one run out of this many, the client history is also checked for linearizability by a
  /// search that relies only on what clients observed.
  private static final int HISTORY_CHECK_ONE_IN = 10;

  /// The timers that are due within this time of the last client call must fire before the end.
  private static final long TIMER_HORIZON_NANOS = 30 * SECOND;

  /// Covers a delayed attempt, the longest back-off and the retry of a result's handler.
  private static final long CALL_HORIZON_NANOS = 200 * SECOND;

  /// The command size limit for a user's application; equal to a node's default.
  private static final int DEFAULT_MAX_COMMAND_BYTES = 4 << 20;

  private final RunPlan plan;
  private final Served<?, ?> served;
  private final Simulation simulation;
  private final Cluster cluster;
  private final Nemesis nemesis;
  private final ClusterSettings settings;
  private final RunExtension extension;

  /// Null unless the service uses dates.
  private @Nullable WallClocks wallClocks;

  /// The indexes of the nodes that are deliberately left faulty at the end of the run, to check
  /// that a quorum recovers without them.
  private final List<Integer> broken = new ArrayList<>();

  private @Nullable Duration timeUntilPendingTimer;

  /// Creates a run of a service.
  ///
  /// @param observer receives the run's events; [RunObserver#NONE] to ignore them
  /// @param application the service to test
  public SimulatedRun(RunPlan plan, RunObserver observer, Application<?, ?> application) {
    this(plan, observer, application, simulation -> settingsOf(plan, simulation), null);
  }

  /// Only for Bowline's own test harness.
  ///
  /// @param trace receives one line for each event, or is null
  public SimulatedRun(
      RunPlan plan,
      RunObserver observer,
      Served<?, ?> served,
      RunExtension extension,
      @Nullable Appendable trace) {
    requireUpgradeIsPossible(plan, served);
    boolean hashesOnlyOneVersion = ServiceUnderTest.hashesOnlyOneVersion(served);
    this.plan = plan;
    this.served = served;
    this.extension = extension;
    this.simulation = new Simulation(plan.seed(), trace);
    // An observed run describes its events, which costs time and calls the user's toString.
    simulation.observe(observer instanceof CommandRecorder ? RunObserver.NONE : observer);
    boolean usesDates = served.usesDates();
    ClusterSettings drawn = extension.settings(simulation);
    boolean needsBuiltIns = usesDates || !served.fakeSystems().isEmpty();
    this.settings = needsBuiltIns ? drawn.withFeatureLevel(drawServiceLevel(simulation)) : drawn;
    observer.machines(settings.nodes().size());
    this.cluster =
        new Cluster(
            simulation, settings, served, made -> extension.installDirectories(made, settings));
    if (plan.startsWithPreviousVersion()) {
      cluster.service().startRandomUpgrade(hashesOnlyOneVersion);
    }
    if (observer instanceof CommandRecorder recorder) {
      cluster.service().recordTo(recorder);
    }
    if (usesDates) {
      int minority = (settings.initialMemberCount() - 1) / 2;
      wallClocks = new WallClocks(cluster, plan.areas().contains(FaultArea.CLOCK) ? minority : 0);
      cluster.setDateChecks(new DateChecks(cluster, wallClocks));
    }
    cluster.externalCalls().setInjectsFaults(true);
    extension.prepare(cluster, settings);
    this.nemesis = new Nemesis(cluster, plan.areas(), plan.schedule());
    cluster.history().limit(plan.maxOperations());
    cluster.operators().checks().forbidUnrequestedChanges();
  }

  static ClusterSettings settingsOf(RunPlan plan, Simulation simulation) {
    int nodes = plan.nodes() == 0 ? ClusterSettings.drawSize(simulation) : plan.nodes();
    StorageLayout layout = plan.layout() == null ? StorageLayout.GROUP_DIRECTORY : plan.layout();
    FaultSchedule given = plan.schedule();
    HostSettings hosts = HostSettings.draw(simulation.random("hosts"), layout);
    if (given != null && plan.areas().contains(FaultArea.DISK) && Nemesis.needsRebuilding(given)) {
      hosts = hosts.withRebuilding(simulation.random("rebuilding"), layout);
    }
    ClusterSettings drawn =
        ClusterSettings.draw(
            simulation.random("settings"), nodes, plan.clients(), DEFAULT_MAX_COMMAND_BYTES);
    if (drawn.group().featureLevel() == Membership.FEATURE_LEVEL) {
      drawn = drawn.withFeatureLevel(drawServiceLevel(simulation));
    }
    return Nemesis.adaptToFaults(
        drawn.withHosts(hosts), plan.areas(), given, simulation, DEFAULT_MAX_COMMAND_BYTES);
  }

  /// Draws a feature level that has dates and calls. A service's rules differ between these levels,
  /// and an upgraded group stays at the lower one until an operator raises it.
  private static int drawServiceLevel(Simulation simulation) {
    return simulation.random("service level").nextInt(3) == 0
        ? BuiltInCommand.FEATURE_LEVEL
        : Membership.FEATURE_LEVEL;
  }

  private static void requireUpgradeIsPossible(RunPlan plan, Served<?, ?> served) {
    FaultSchedule given = plan.schedule();
    if (plan.upgrade() && served.previousVersion() == null) {
      throw new IllegalArgumentException(
          "upgrade is set, but the service has no older version: call upgradedFrom(...)");
    }
    if (plan.upgrade() && given != null && Nemesis.needsGenerousSettings(given)) {
      throw new IllegalArgumentException(
          "upgrade is set, but the schedule has a LivenessFault, which allows no restarts or refused calls: test them separately");
    }
  }

  /// Returns a hash of all replies and states so far. Two runs of a plan have the same hash if the
  /// service is deterministic.
  public long appliedHash() {
    return cluster.referenceLog().appliedHash();
  }

  /// Returns the time from the last command to the earliest deadline, if the run has ended before a
  /// timer was due. A run waits only for the timers that are due within 30 s of the last call.
  public Optional<Duration> timeUntilPendingTimer() {
    return Optional.ofNullable(timeUntilPendingTimer);
  }

  /// Returns a plan that repeats this run exactly, with the given faults, or else those generated
  /// so far, as its schedule. It is also available after [#run] has thrown.
  public RunPlan recordedPlan() {
    return plan.withNodes(settings.initialMemberCount())
        .withClients(settings.clients().size())
        .withLength(length())
        .withSchedule(plan.schedule() == null ? nemesis.schedule() : plan.schedule());
  }

  Cluster cluster() {
    return cluster;
  }

  /// Returns the machine indexes of the members that were not deliberately left faulty and whose
  /// disks are undamaged.
  private List<Integer> healthySlots() {
    ProtocolChecks protocol = cluster.protocol();
    return IntStream.range(0, cluster.size())
        .filter(slot ->
            !broken.contains(slot)
                && !protocol.isCorrupted(slot)
                && !protocol.bootstrap().isNonMember(slot))
        .boxed()
        .toList();
  }

  /// Runs the simulation. Call this method only once.
  ///
  /// @return the report; a failed check is recorded there instead of being thrown
  public RunReport run() {
    SimulationFailure failure = null;
    try {
      runOrThrow();
    } catch (SimulationFailure seen) {
      boolean hasRestored = StateCalls.of(simulation.marks().seen()).restores() > 0;
      failure = hasRestored ? SnapshotRoundTrip.explain(seen, cluster.service()) : seen;
    }
    cluster.recordCoverage();
    return new RunReport(
        plan.seed(),
        simulation.trace().hash(),
        simulation.trace().events(),
        simulation.now(),
        cluster.history().calls().size(),
        new TreeMap<>(nemesis.struck()),
        simulation.marks().seen(),
        nemesis.schedule(),
        failure,
        settings.initialMemberCount(),
        settings.clients().size());
  }

  private void runOrThrow() {
    Duration length = length();
    // Start the fault injector first, because some faults delay the first start of a node.
    nemesis.begin(length);
    UpgradeOperator upgrade =
        plan.startsWithPreviousVersion() ? new UpgradeOperator(cluster, length) : null;
    simulation.run(cluster::start);
    extension.started();
    simulation.run(length);
    nemesis.stop();
    cluster.externalCalls().setInjectsFaults(false);
    if (settings.hosts().rebuilds()) {
      cluster.heal();
      new HealingChecks(cluster).awaitHealed();
    } else if (settings.hosts().autopilot() || (upgrade != null && !upgrade.isFinished())) {
      cluster.heal();
    } else {
      heal(simulation.random("ending"));
    }
    extension.healed();
    if (upgrade != null) {
      upgrade.finish();
    }
    if (wallClocks != null) {
      wallClocks.heal();
      simulation.runUntil(simulation.now() + DateChecks.CONVERGENCE_NANOS);
    }
    settle();
    finishWatches();
    extension.settled();
    cluster.externalCalls().checkFakes(() -> cluster.service().replicas(healthySlots()).getFirst());
    if (served instanceof Application<?, ?> application) {
      cluster.service().requireAnAnsweredQuery();
      checkEnd(application);
      SnapshotRoundTrip.check(cluster.service());
    }
    if (upgrade == null && simulation.random("black box").nextInt(HISTORY_CHECK_ONE_IN) == 0) {
      cluster.service().checkHistory();
    }
    extension.ended(this::healthySlots, this::await, () -> isSettled() && isSecondGroupSettled());
  }

  /// Checks that no watch has missed a change, and cancels those that rightly still wait. Their
  /// limit is longer than the liveness bound, so only a notice can end them in time.
  private void finishWatches() {
    TypedQueryChecks typed = cluster.history().typedQueries();
    List<Integer> healthy = healthySlots();
    IntPredicate isHealthy = slot -> slot >= cluster.size() || healthy.contains(slot);
    await("answer the typed reads", () -> !typed.hasPendingRead(isHealthy));
    if (cluster.service().replicas(healthy).getFirst()
        instanceof QueryableStateMachine<?, ?> state) {
      List<QueryType.Handler<?, ?>> handlers = state.queryHandlers();
      await("wake the watches that are ready", () -> !typed.hasReadyWatch(isHealthy, handlers));
    }
    typed.end(isHealthy);
  }

  /// Runs the application's own end-of-run check, after all calls have completed and the replicas
  /// have caught up.
  private <C, R> void checkEnd(Application<C, R> application) {
    // The cast is safe because the cluster was created with this application's types.
    @SuppressWarnings("unchecked")
    ServiceRunContext<C, R> service = (ServiceRunContext<C, R>) cluster.service();
    RunEnd<C, R> end =
        new RunEnd<>(service.calls(), service.replicas(healthySlots()), nemesis.schedule());
    try {
      application.checkEnd(end);
    } catch (RuntimeException | AssertionError broken) {
      throw FailureKind.SERVICE.mark(
          simulation.failure("END", String.valueOf(broken.getMessage())));
    }
  }

  private Duration length() {
    Duration pinned = plan.length();
    long shortest = settings.hosts().autopilot() ? 25 : 10; // autopilot takes 10 s to agree
    return pinned != null
        ? pinned
        : Duration.ofNanos(simulation.random("length").nextLong(shortest, 40) * SECOND);
  }

  /// Ends the injected faults. If a quorum can recover on its own, half of the runs leave some of
  /// the other nodes faulty, to check that it does.
  private void heal(Prng random) {
    List<Integer> healthy = healthySlots();
    // No node may be left faulty before the group has bootstrapped, because bootstrap needs every
    // initial member, not just a quorum.
    boolean bootstrapped = cluster.protocol().bootstrap().isComplete();
    // No node may be left faulty if a snapshot was corrupted, because the affected node can
    // recover only from a leader that has an intact snapshot.
    boolean haveSnapshots =
        healthy.stream()
            .allMatch(slot -> cluster.node(slot).disk().counts().snapshotsCorrupted == 0);
    // No node may be left faulty if the machines host a second Raft group, because that group may
    // still need all of them to bootstrap.
    boolean singleGroup = cluster.neighbour() == null;
    boolean allAreNeeded =
        !cluster.operators().areDone()
            || !bootstrapped
            || !haveSnapshots
            || !singleGroup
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

  /// Returns the healthy members that could each fail without the loss of a quorum.
  private List<Integer> dispensable() {
    List<Integer> healthySlots = healthySlots();
    return healthySlots.stream()
        .filter(slot ->
            cluster
                .protocol()
                .bootstrap()
                .isQuorum(other -> other != slot && healthySlots.contains(other)))
        .toList();
  }

  /// Checks that, after faults have ended, the cluster serves new requests, completes all pending
  /// calls and brings its replicas up to date. Each step has a time limit.
  private void settle() {
    ServiceRunContext<?, ?> neighbour = cluster.neighbour();
    awaitSuccessfulCalls(cluster.history(), "serve");
    if (neighbour != null) {
      awaitSuccessfulCalls(neighbour.history(), "serve the second group");
    }
    await("finish its membership changes", this::membershipChangesFinished);
    cluster.history().end();
    if (neighbour != null) {
      neighbour.history().end();
    }
    if (cluster.externalCalls().isUsed()) {
      await("answer its clients", () -> cluster.history().pending() == 0);
      if (!awaitExternalCalls(CALL_HORIZON_NANOS + LivenessBound.of(cluster, settings).nanos())) {
        int leader = cluster.leaderSlot();
        throw cluster.externalCalls().stuck(leader < 0 ? null : cluster.node(leader).node());
      }
    }
    cluster.service().leaderCommands().end(cluster.referenceLog().lastTime() + TIMER_HORIZON_NANOS);
    await("settle", () -> isSettled() && isSecondGroupSettled());
    awaitTimers();
    if (cluster.externalCalls().isUsed()) {
      // Those timers may have started more calls, but a back-off would no longer end.
      var _ = awaitExternalCalls(SECOND);
    }
    if (broken.isEmpty() && cluster.operators().hasRequestedChange()) {
      checkFinalMembershipChange();
    }
    if (broken.isEmpty() && plan.areas().contains(FaultArea.OPERATOR)) {
      checkFinalTransfer(simulation.random("last transfer"));
    }
    awaitWillingnessToLead();
    await(
        "transfer leadership to the preferred node",
        () -> !cluster.operators().transfers().leaderWouldYieldTo(healthySlots()) && isSettled());
    healthySlots().forEach(slot -> cluster.node(slot).requireCommittedOnDisk());
    await(
        "run its leader tasks on the leader only",
        () ->
            isSettled()
                && healthySlots().stream()
                    .map(cluster::node)
                    .allMatch(SimulatedNode::tasksFollowLeadership));
  }

  /// Returns whether the calls to other systems that are pending now complete within the time.
  private boolean awaitExternalCalls(long nanos) {
    long startedBy = cluster.referenceLog().lastTime();
    long limit = simulation.now() + nanos;
    while (simulation.now() <= limit) {
      List<Integer> current = healthySlots().stream().filter(this::isCaughtUp).toList();
      if (!current.isEmpty()
          && (!(cluster.service().replicas(current).getFirst() instanceof CallStore calls)
              || calls.oldestCallStart().orElse(Long.MAX_VALUE) > startedBy)) {
        return true;
      }
      simulation.runUntil(simulation.now() + SECOND / 10);
    }
    return false;
  }

  /// Checks that the pending timers fire although no client sends a command.
  private void awaitTimers() {
    ServiceRunContext<?, ?> service = cluster.service();
    long limit =
        simulation.now() + 2 * TIMER_HORIZON_NANOS + LivenessBound.of(cluster, settings).nanos();
    while (true) {
      OptionalLong deadline = service.leaderCommands().limit(service.nextDeadline(healthySlots()));
      if (deadline.isEmpty()) {
        await("settle after its timers", this::isSettled);
        OptionalLong later = service.nextDeadline(healthySlots());
        // A timer for a later date is no gap in the test, because the run has covered months.
        if (later.isPresent() && wallClocks == null) {
          timeUntilPendingTimer =
              Duration.ofNanos(later.getAsLong() - cluster.referenceLog().lastTime());
        }
        return;
      } else if (simulation.now() > limit) {
        throw FailureKind.SERVICE.mark(
            simulation.failure(
                "TIMERS_FIRE",
                "the timer with the deadline "
                    + deadline.getAsLong()
                    + " has not fired; the last command has the time "
                    + cluster.referenceLog().lastTime()));
      }
      simulation.runUntil(simulation.now() + SECOND / 10);
    }
  }

  /// Waits for the nodes that failed to replicate as leader to accept leadership again. They
  /// decline for 20 election timeouts at first, doubling each time (protocol.md rule 18).
  private void awaitWillingnessToLead() {
    long timeout = cluster.faultFreePhases().maxElectionTimeoutNanos();
    for (int waited = 0;
        cluster.operators().transfers().anyDeclinesLeadership(healthySlots());
        waited++) {
      if (waited > MAX_DECLINE_TIMEOUTS) {
        throw simulation.failure(
            "LIVENESS", "a node still declines leadership after " + waited + " election timeouts");
      }
      simulation.runUntil(simulation.now() + timeout);
    }
  }

  /// In one run in four, checks that a random voter can take over leadership despite any earlier
  /// aborted transfers.
  private void checkFinalTransfer(Prng random) {
    Membership members = cluster.protocol().members().committed();
    if (members == null || random.nextInt(4) > 0) {
      return;
    }
    List<Integer> voters =
        ReferenceQuorum.incoming(members).stream()
            .filter(
                cluster.protocol().bootstrap()
                    // Do not choose a voter that has lost its disk as the next leader. Its machine
                    // may now run a new replica that is only a learner.
                    ::replicaExists)
            .map(voter -> cluster.slot(voter.id()))
            .filter(healthySlots()::contains)
            .toList();
    // A very short run can settle before its first election.
    await("elect a leader", () -> cluster.leaderSlot() >= 0);
    int successor = voters.get(random.nextInt(voters.size()));
    // Retry the transfer, because long-delayed messages can make an attempt fail.
    for (int attempt = 0;
        attempt < MAX_TRANSFER_ATTEMPTS && cluster.leaderSlot() != successor;
        attempt++) {
      awaitWillingnessToLead();
      LeadershipTransferOperator.Transfer asked =
          cluster.operators().transfers().request(cluster.leaderSlot(), cluster.id(successor));
      await("answer " + asked, () -> asked == null || asked.isEnded());
      if (cluster.leaderSlot() != successor) {
        simulation.runUntil(
            simulation.now() + 2 * cluster.faultFreePhases().maxElectionTimeoutNanos());
      }
    }
    if (cluster.leaderSlot() != successor) {
      throw simulation.failure(
          "LIVENESS",
          cluster.id(successor)
              + " is not the leader after "
              + MAX_TRANSFER_ATTEMPTS
              + " transfer attempts");
    }
    await(
        "settle after a leadership transfer",
        () -> cluster.protocol().committedTerm() == simulation.marks().newestTerm && isSettled());
  }

  /// Returns whether all membership changes have finished and, if one removed or demoted the
  /// leader, a new leader has been elected.
  private boolean membershipChangesFinished() {
    Membership now = cluster.protocol().members().committed();
    int leader = cluster.leaderSlot();
    Member self = now == null || leader < 0 ? null : now.member(cluster.id(leader));
    boolean leads =
        self != null
            && self.role() == Role.VOTER
            && cluster.protocol().committedTerm() == simulation.marks().newestTerm;
    return !cluster.operators().hasRequestedChange() || (cluster.operators().isIdle() && leads);
  }

  /// Checks that a new membership change succeeds without client writes, despite any earlier
  /// aborted changes.
  private void checkFinalMembershipChange() {
    OperatorRequest request =
        cluster.operators().submitRandomChange(simulation.random("last wish"));
    if (request == null) {
      return;
    }
    await("complete " + request.change(), request::isEnded);
    if (!(request.outcome() instanceof MembershipOutcome.Done)) {
      throw simulation.failure("LIVENESS", request.change() + " failed with " + request.outcome());
    }
    await("settle after " + request.change(), () -> membershipChangesFinished() && isSettled());
  }

  private void awaitSuccessfulCalls(CheckedCallHistory<?, ?> history, String goal) {
    history.resetSuccessCount();
    await(goal, () -> history.isEnded() || history.successCount() >= CALLS_AFTER_HEALING);
  }

  private boolean isSecondGroupSettled() {
    ServiceRunContext<?, ?> neighbour = cluster.neighbour();
    if (neighbour == null) {
      return true;
    }
    for (int slot = 0; slot < cluster.protocol().bootstrap().initialMemberCount(); slot++) {
      if (cluster.node(slot).neighbourApplied() < neighbour.referenceLog().lastIndex()) {
        return false;
      }
    }
    return neighbour.history().pending() == 0;
  }

  private void await(String goal, BooleanSupplier condition) {
    LivenessBound bound = LivenessBound.of(cluster, settings);
    long limit = simulation.now() + bound.nanos();
    while (!condition.getAsBoolean()) {
      if (!simulation.stepBefore(limit)) {
        throw simulation.failure("LIVENESS", bound.failureMessage(goal, cluster, healthySlots()));
      }
    }
  }

  private boolean isSettled() {
    if (cluster.history().pending() > 0) {
      return false;
    }
    return healthySlots().stream().allMatch(this::isCaughtUp);
  }

  private boolean isCaughtUp(int slot) {
    SimulatedNode node = cluster.node(slot);
    return node.isUp()
        && node.lastApplied() >= cluster.referenceLog().lastIndex()
        && cluster.protocol().hasAllCommitted(slot);
  }
}
