package io.bowline.raft.testkit;

import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.calls.SnapshotRoundTrip;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;
import io.bowline.raft.testkit.checks.model.RequestedMembershipChange;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.cluster.RefusalCauseChecks;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.cluster.healed.LivenessBound;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.cluster.settings.HostSettings;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.faults.Fault;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A simulated cluster for scripted tests, in which only the test injects faults. The nodes, log
/// and client are production code; machines, disks, network and clocks are simulated. Virtual time
/// advances only inside method calls, so a scenario is deterministic and minutes of it run in
/// milliseconds. Not thread-safe.
///
/// The simulator checks its invariants at every step. Two leaders in one term, a lost or duplicated
/// command, or a stale read fails the test regardless of its own assertions.
///
/// ```java
/// SimulatedCluster cluster = SimulatedCluster.of(3);
/// var visits = cluster.serve(ServiceUnderTest.of(Visits.SERVICE));
/// cluster.isolate(cluster.leader());
/// visits.write(Visits.VISIT, "ada");
/// cluster.heal();
/// cluster.settle();
/// long count = visits.read(Visits.COUNT, "ada"); // 1
/// ```
///
/// `Visits` is the example of `RocksService`.
public final class SimulatedCluster {
  private static final int CLIENTS = 1;

  private final Simulation simulation;
  private ClusterSettings settings;
  private final List<Runnable> undoActions = new ArrayList<>();
  private @Nullable Cluster running;
  private boolean hasUpgraded;

  private SimulatedCluster(int nodes, long seed) {
    this.simulation = new Simulation(seed);
    this.settings = ClusterSettings.faultFree(nodes, CLIENTS);
  }

  /// Creates a cluster with seed 1. Its nodes start when `serve` is called.
  ///
  /// @param nodes the number of voters, 1 to [RunPlan#MAX_NODES]
  public static SimulatedCluster of(int nodes) {
    return of(nodes, 1);
  }

  /// Creates a cluster with the given seed, which determines the delays and therefore the leaders.
  /// A correct test passes with every seed.
  public static SimulatedCluster of(int nodes, long seed) {
    if (nodes < 1 || nodes > RunPlan.MAX_NODES) {
      throw new IllegalArgumentException(
          "a cluster must have 1 to " + RunPlan.MAX_NODES + " nodes, not " + nodes);
    }
    return new SimulatedCluster(nodes, seed);
  }

  /// Adds machines that are not initial members of the group and stay idle until [#join] is called.
  /// Their node numbers follow those of the voters.
  ///
  /// @throws IllegalStateException if the cluster has already started
  public SimulatedCluster withSpares(int count) {
    if (running != null) {
      throw new IllegalStateException("call withSpares(...) before serve(...)");
    }
    settings = settings.withSpares(Collections.nCopies(count, NodeSettings.faultFree()));
    return this;
  }

  /// Sets how the nodes store the group. The default is [StorageLayout#GROUP_DIRECTORY]. In a host
  /// directory, the group quiesces after one idle second.
  ///
  /// @param layout the layout of all nodes
  /// @return this cluster
  /// @throws IllegalStateException if the cluster has already started
  public SimulatedCluster withLayout(StorageLayout layout) {
    if (running != null) {
      throw new IllegalStateException("call withLayout(...) before serve(...)");
    }
    settings = settings.withHosts(HostSettings.defaults(Objects.requireNonNull(layout, "layout")));
    return this;
  }

  /// Starts one client and all nodes, each with its own state machine.
  ///
  /// @param machine the state machine factory; see [ServiceUnderTest#of]
  /// @return a handle for sending requests
  public <C, R> SimulatedService<C, R> serve(
      Supplier<? extends StateMachine<C, R>> machine, Codec<C> commands, Codec<R> replies) {
    return serve(ServiceUnderTest.of(machine, commands, replies));
  }

  /// Starts one client and all nodes with an application, which may supply invariants and a model
  /// of the replies.
  ///
  /// @throws IllegalStateException if the cluster has already started
  // The cast is safe because the cluster was created with this application's types.
  @SuppressWarnings("unchecked")
  public <C, R> SimulatedService<C, R> serve(Application<C, R> application) {
    if (running != null) {
      throw new IllegalStateException("the cluster already runs a service; create another cluster");
    }
    boolean hashesOnlyOneVersion = ServiceUnderTest.hashesOnlyOneVersion(application);
    Cluster cluster = new Cluster(simulation, settings, application);
    RefusalCauseChecks.install(cluster, settings);
    // Stop the client from generating random requests, so that it sends only those of the test.
    cluster.history().limit(0);
    cluster.service().startWithPreviousVersion(hashesOnlyOneVersion);
    running = cluster;
    cluster.start();
    return new SimulatedService<>(this, (ServiceRunContext<C, R>) cluster.service(), null);
  }

  /// Returns the IDs of all nodes, including stopped ones.
  public List<NodeId> nodes() {
    return cluster().nodes().stream().map(node -> cluster().id(node.slot())).toList();
  }

  /// Returns the leader that can reach a majority, advancing time until there is one. After
  /// `isolate(leader())`, it therefore returns a different node.
  ///
  /// @throws AssertionError if no leader is elected in time, for example because a majority is down
  public NodeId leader() {
    await("have a leader", () -> isLeaderWithQuorum(cluster().leaderSlot()));
    return cluster().id(cluster().leaderSlot());
  }

  /// Returns all members except the [#leader()].
  public List<NodeId> followers() {
    NodeId leader = leader();
    return nodes().stream()
        .filter(node -> !node.equals(leader) && membership().member(node) != null)
        .toList();
  }

  /// Returns the latest committed membership, advancing time until the group has bootstrapped.
  public Membership membership() {
    ReferenceMembershipHistory members = cluster().protocol().members();
    await("bootstrap the group", () -> members.committed() != null);
    return Objects.requireNonNull(members.committed());
  }

  /// Starts a node on an empty disk, ready to be added to the group. Any replica that was on the
  /// machine is lost.
  public void join(NodeId node) {
    int slot = cluster().slot(node);
    cluster().node(slot).script().install(true);
    cluster().restart(slot);
  }

  /// Returns the node's listen address.
  public String address(NodeId node) {
    return Names.address(cluster().slot(node));
  }

  /// Requests a membership change and advances time until its outcome is known. If the leader
  /// changes, the request is sent again to the new leader, still conditional on the membership that
  /// it was based on. A node that is being added has ten seconds to respond and catch up.
  public MembershipOutcome change(MemberChange... changes) {
    return awaitOutcome(beginChange(changes));
  }

  OperatorRequest beginChange(MemberChange... changes) {
    leader();
    List<ReferenceMembershipHistory.Committed> history = cluster().protocol().members().history();
    ReferenceMembershipHistory.Committed read = history.getLast();
    RequestedMembershipChange change =
        new RequestedMembershipChange(
            List.of(changes), read.membership(), read.index(), false, simulation.now());
    return cluster().operators().submit(change, Duration.ofSeconds(10));
  }

  MembershipOutcome awaitOutcome(OperatorRequest request) {
    await("answer " + request.change(), request::isEnded);
    return Objects.requireNonNull(request.outcome());
  }

  /// Partitions a node from all other nodes and the client. Its process keeps running.
  public void isolate(NodeId node) {
    strike(Fault.isolate(node));
  }

  /// Kills the process of a node. Its disk keeps what was written.
  public void crash(NodeId node) {
    strike(Fault.crash(node));
  }

  /// Starts a node, killing it first if it is running.
  public void restart(NodeId node) {
    int slot = cluster().slot(node);
    cluster().crash(slot);
    cluster().restart(slot);
  }

  /// Restarts a node with the service's current version; see [ServiceUnderTest#upgradedFrom]. After
  /// the last node, pass a [MemberChange.RaiseApplicationLevel] to [#change]. Without
  /// [ServiceUnderTest#hashedBy], the first call warns that no states are compared.
  ///
  /// @throws IllegalStateException if the node does not run an older version
  public void upgrade(NodeId node) {
    int slot = cluster().slot(node);
    if (!cluster().service().isOutdated(slot)) {
      throw new IllegalStateException(
          node
              + " already runs the current version. Give the service an older one with upgradedFrom, and upgrade each node once");
    }
    if (!hasUpgraded
        && cluster().service().application() instanceof ServiceUnderTest<?, ?, ?> service
        && !service.hashesState()) {
      System.err.println(
          "WARNING: this scripted upgrade compares no states, so it misses a version that stores"
              + " other data. Give both versions the same hashedBy");
    }
    hasUpgraded = true;
    cluster().service().install(slot, false);
    restart(node);
  }

  /// Restarts an upgraded node with the service's older version, on the data that it has.
  ///
  /// @throws IllegalStateException if the service has no older version, the node already runs it,
  ///   or the group's application level is too high for it
  public void rollBack(NodeId node) {
    int slot = cluster().slot(node);
    Served<?, ?> older = cluster().service().application().previousVersion();
    if (older == null || cluster().service().isOutdated(slot)) {
      throw new IllegalStateException(
          "cannot roll back "
              + node
              + ": give the service an older version with upgradedFrom, and upgrade the node first");
    }
    int level = membership().settings().applicationLevel();
    if (level > older.applicationLevel()) {
      throw new IllegalStateException(
          "cannot roll back "
              + node
              + ": the group is at application level "
              + level
              + ", but the older version supports only "
              + older.applicationLevel());
    }
    cluster().service().install(slot, true);
    restart(node);
  }

  /// Injects a fault, which lasts until [#heal()].
  public void strike(Fault fault) {
    undoActions.add(fault.strike(cluster()));
  }

  /// Undoes all injected faults: removes partitions, ends disk stalls and restarts crashed nodes.
  public void heal() {
    List<Runnable> actions = List.copyOf(undoActions);
    undoActions.clear();
    actions.forEach(Runnable::run);
    if (!actions.isEmpty()) {
      cluster().endDiskStalls();
    }
  }

  /// Advances virtual time by the given duration.
  public void letPass(Duration time) {
    simulation.run(time);
  }

  /// Moves one machine's wall clock forward or back, even while it is down. No simulated time
  /// passes. If the service uses dates, all wall clocks start at 2030-01-01T00:00:00Z. Shift them
  /// all to skip ahead, or a minority's to make them wrong.
  public void shiftWallClock(NodeId node, Duration shift) {
    cluster().node(cluster().slot(node)).clock().shiftWallClock(shift.toMillis());
  }

  /// Advances time until all calls have completed and every node that the leader can reach follows
  /// it and has persisted and applied all committed entries. Then tests the service's snapshots, if
  /// it supports them, with the requests made so far.
  ///
  /// @throws AssertionError if settling times out, or a snapshot does not restore the state
  public void settle() {
    leader();
    await("settle", this::isSettled);
    for (SimulatedNode node : cluster().nodes()) {
      if (mustFollow(node.slot())) {
        node.requireCommittedOnDisk();
      }
    }
    SnapshotRoundTrip.check(cluster().service());
  }

  /// Asks a node to take a snapshot, and lets time pass until it answers. After a [#restart], the
  /// node restores that snapshot unless it has durable state.
  ///
  /// @throws IllegalStateException if the node is not running
  public SnapshotOutcome snapshot(NodeId node) {
    RaftNode<?, ?> target = cluster().node(cluster().slot(node)).node();
    if (target == null) {
      throw new IllegalStateException(
          "cannot take a snapshot: " + node + " is not running. Restart it first");
    }
    CompletableFuture<SnapshotOutcome> outcome = new CompletableFuture<>();
    simulation.run(() -> {
      var _ = target.snapshot().thenAccept(outcome::complete);
    });
    await("take a snapshot", outcome::isDone);
    return outcome.join();
  }

  /// Returns how often the state machine's persistence methods, such as `snapshot` and `restore`,
  /// have been called so far.
  public StateCalls stateCalls() {
    return StateCalls.of(simulation.marks().seen());
  }

  Cluster cluster() {
    if (running == null) {
      throw new IllegalStateException("the cluster has not started: call serve(...)");
    }
    return running;
  }

  /// Advances virtual time until the condition holds. Fails the test if that takes longer than a
  /// healthy cluster is allowed to need for recovery.
  void await(String goal, BooleanSupplier condition) {
    LivenessBound bound = LivenessBound.of(cluster(), settings);
    long limit = simulation.now() + bound.nanos();
    while (!condition.getAsBoolean()) {
      if (!simulation.stepBefore(limit)) {
        throw simulation.failure("LIVENESS", "the cluster does not " + goal + " within " + bound);
      }
    }
  }

  private boolean isLeaderWithQuorum(int slot) {
    RaftNode<?, ?> node = slot < 0 ? null : cluster().node(slot).node();
    if (node == null || !node.isLeader()) {
      return false;
    }
    return cluster().protocol().bootstrap().isQuorum(peer -> reaches(slot, peer));
  }

  private boolean reaches(int slot, int other) {
    boolean open =
        !cluster().network().isBlocked(slot, other) && !cluster().network().isBlocked(other, slot);
    return open && cluster().node(other).isUp();
  }

  private boolean mustFollow(int slot) {
    return reaches(cluster().leaderSlot(), slot)
        && !cluster().protocol().bootstrap().isNonMember(slot);
  }

  private boolean isSettled() {
    return cluster().history().pending() == 0
        && isLeaderWithQuorum(cluster().leaderSlot())
        && cluster().nodes().stream()
            .allMatch(node -> !mustFollow(node.slot()) || isCaughtUp(node));
  }

  /// Returns whether the node knows the current leader and has all committed entries.
  private boolean isCaughtUp(SimulatedNode machine) {
    RaftNode<?, ?> node = machine.node();
    return node != null
        && cluster().id(cluster().leaderSlot()).equals(node.leader())
        && machine.lastApplied() >= cluster().referenceLog().lastIndex()
        && cluster().protocol().hasAllCommitted(machine.slot());
  }
}
