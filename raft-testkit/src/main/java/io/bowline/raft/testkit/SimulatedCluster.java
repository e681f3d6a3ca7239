package io.bowline.raft.testkit;

import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.testkit.checks.ServiceRunContext;
import io.bowline.raft.testkit.checks.SnapshotRoundTrip;
import io.bowline.raft.testkit.checks.model.MemberIncarnations;
import io.bowline.raft.testkit.checks.model.RequestedMembershipChange;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.ClusterSettings;
import io.bowline.raft.testkit.cluster.LivenessBound;
import io.bowline.raft.testkit.cluster.NodeSettings;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.faults.Fault;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A cluster for a test that tells a story: the test says what goes wrong and when, and nothing goes
 * wrong of itself. The nodes, the log and the client are those that ship; machines, disks, network
 * and clock are simulated. Time stands still between two calls, so a story of minutes takes
 * milliseconds, and the same story is the same each time.
 *
 * <p>All checks of the simulator hold at each step: two leaders in one term, a lost or doubled
 * command or a stale read fail the test, whatever the test itself compares.
 *
 * <pre>{@code
 * SimulatedCluster cluster = SimulatedCluster.of(3);
 * SimulatedService<String, String> diary = cluster.serve(Diary::new, Codec.utf8(), Codec.utf8());
 * cluster.isolate(cluster.leader());
 * diary.write("rain");
 * cluster.heal();
 * cluster.settle();
 * assertThat(diary.copies("")).containsOnly("rain");
 * }</pre>
 */
public final class SimulatedCluster {
  private static final int CLIENTS = 1;

  private final Simulation simulation;
  private ClusterSettings settings;
  private final List<Runnable> undone = new ArrayList<>();
  private @Nullable Cluster running;

  private SimulatedCluster(int nodes, long seed) {
    this.simulation = new Simulation(seed);
    this.settings = ClusterSettings.calm(nodes, CLIENTS);
  }

  /**
   * So many voters, which start when they have something to serve.
   *
   * @param nodes 1 to {@link RunPlan#MAX_NODES}
   */
  public static SimulatedCluster of(int nodes) {
    return of(nodes, 1);
  }

  /**
   * The same with other delays, and so with other leaders: a story that holds does so for each
   * seed.
   */
  public static SimulatedCluster of(int nodes, long seed) {
    if (nodes < 1 || nodes > RunPlan.MAX_NODES) {
      throw new IllegalArgumentException("1 to " + RunPlan.MAX_NODES + " nodes, not " + nodes);
    }
    return new SimulatedCluster(nodes, seed);
  }

  /**
   * With so many more machines, on which nothing runs until they {@link #join}. Their names follow
   * those of the voters.
   *
   * @throws IllegalStateException if the cluster serves something already
   */
  public SimulatedCluster withSpares(int count) {
    if (running != null) {
      throw new IllegalStateException("spare machines come before serve(...)");
    }
    settings = settings.withSpares(Collections.nCopies(count, NodeSettings.calm()));
    return this;
  }

  /**
   * Starts all nodes, each with a state machine of its own, and a client.
   *
   * @param machine as in {@link ServiceUnderTest#of}
   * @return the service, to be asked
   */
  public <C, R> SimulatedService<C, R> serve(
      Supplier<? extends StateMachine<C, R>> machine, Codec<C> commands, Codec<R> replies) {
    return serve(ServiceUnderTest.of(machine, commands, replies));
  }

  /**
   * The same with conditions that hold in each state, or with a model of the answers.
   *
   * @throws IllegalStateException if the cluster serves something already
   */
  @SuppressWarnings("unchecked") // the cluster is made with it
  public <C, R> SimulatedService<C, R> serve(Application<C, R> application) {
    if (running != null) {
      throw new IllegalStateException("a cluster serves one thing; make another one");
    }
    Cluster cluster = new Cluster(simulation, settings, application);
    cluster.history().limit(0); // the client asks for nothing of itself
    running = cluster;
    cluster.start();
    return new SimulatedService<>(this, (ServiceRunContext<C, R>) cluster.service(), null);
  }

  /** The names of all nodes, whether they run or not. */
  public List<NodeId> nodes() {
    return cluster().nodes().stream().map(node -> cluster().id(node.slot())).toList();
  }

  /**
   * The node that leads and reaches a majority; if there is none, time passes until one is elected.
   * Behind {@code isolate(leader())} it is therefore another one.
   *
   * @throws AssertionError if there is none for a long time, for example without a majority
   */
  public NodeId leader() {
    await("have a leader", () -> leads(cluster().leaderSlot()));
    return cluster().id(cluster().leaderSlot());
  }

  /** All members but the {@link #leader()}. */
  public List<NodeId> followers() {
    NodeId leader = leader();
    return nodes().stream()
        .filter(node -> !node.equals(leader) && membership().member(node) != null)
        .toList();
  }

  /** The newest membership that is committed; time passes until the group is founded. */
  public Membership membership() {
    MemberIncarnations members = cluster().protocol().members();
    await("found the group", () -> members.committed() != null);
    return Objects.requireNonNull(members.committed());
  }

  /**
   * Gives that machine an empty disk and starts it there: it waits to be added. If it was a member,
   * that member is lost.
   */
  public void join(NodeId node) {
    int slot = cluster().slot(node);
    cluster().node(slot).script().install(true);
    cluster().restart(slot);
  }

  /** Where that node listens. */
  public String address(NodeId node) {
    return Names.address(cluster().slot(node));
  }

  /**
   * An operator asks the leader for these changes, and each next leader with the index that he has
   * read, until he knows the outcome; a node has ten seconds to answer and to catch up.
   */
  public MembershipOutcome change(MemberChange... changes) {
    return outcome(begin(changes));
  }

  OperatorRequest begin(MemberChange... changes) {
    leader();
    List<MemberIncarnations.Committed> history = cluster().protocol().members().history();
    MemberIncarnations.Committed read = history.get(history.size() - 1);
    RequestedMembershipChange wish =
        new RequestedMembershipChange(
            List.of(changes), read.membership(), read.index(), false, simulation.now());
    return cluster().operators().ask(wish, Duration.ofSeconds(10));
  }

  MembershipOutcome outcome(OperatorRequest errand) {
    await("answer " + errand.wish(), errand::isEnded);
    return Objects.requireNonNull(errand.outcome());
  }

  /** Cuts a node off from all others and from the client. Its process goes on. */
  public void isolate(NodeId node) {
    strike(Fault.isolate(node));
  }

  /** Kills the process of a node. Its disk keeps what was written. */
  public void crash(NodeId node) {
    strike(Fault.crash(node));
  }

  /** Starts a node; if it runs, it is killed before. */
  public void restart(NodeId node) {
    int slot = cluster().slot(node);
    cluster().crash(slot);
    cluster().restart(slot);
  }

  /** Lets that fault strike now. It lasts until {@link #heal()}. */
  public void strike(Fault fault) {
    undone.add(fault.strike(cluster()));
  }

  /** Ends everything that is wrong: paths are open again, and nodes that are down start. */
  public void heal() {
    List<Runnable> wrong = List.copyOf(undone);
    undone.clear();
    wrong.forEach(Runnable::run);
  }

  /** Lets so much time pass. */
  public void letPass(Duration time) {
    simulation.run(time);
  }

  /**
   * Lets time pass until all calls have ended, and all nodes that the leader reaches follow it,
   * have applied the same and hold it on their disks. Then tests the service's snapshots, if it has
   * any, with the requests made so far.
   *
   * @throws AssertionError if that takes too long, or a snapshot does not restore the state
   */
  public void settle() {
    leader();
    await("come to rest", this::isAtRest);
    for (SimulatedNode node : cluster().nodes()) {
      if (mustFollow(node.slot())) {
        node.requireWhole();
      }
    }
    SnapshotRoundTrip.check(cluster().service());
  }

  /**
   * Asks a node to take a snapshot, and lets time pass until it answers. After a {@link #restart},
   * the node restores that snapshot unless it has durable state.
   *
   * @throws IllegalStateException if the node is not running
   */
  public SnapshotOutcome snapshot(NodeId node) {
    RaftNode<?, ?> target = cluster().node(cluster().slot(node)).node();
    if (target == null) {
      throw new IllegalStateException(
          "cannot take a snapshot: " + node + " is not running. Restart it first");
    }
    CompletableFuture<SnapshotOutcome> outcome = new CompletableFuture<>();
    simulation.run(
        () -> {
          var unused = target.snapshot().thenAccept(outcome::complete);
        });
    await("take a snapshot", outcome::isDone);
    return outcome.join();
  }

  /** Returns how often the service's snapshots and durable state have been exercised so far. */
  public StateCalls stateCalls() {
    return StateCalls.of(simulation.marks().seen());
  }

  Cluster cluster() {
    if (running == null) {
      throw new IllegalStateException("the cluster does not run yet: say serve(...)");
    }
    return running;
  }

  /** Lets time pass until that holds; fails if it does not within the simulator's own bound. */
  void await(String what, BooleanSupplier condition) {
    LivenessBound bound = LivenessBound.of(cluster(), settings);
    long limit = simulation.now() + bound.nanos();
    while (!condition.getAsBoolean()) {
      if (!simulation.stepBefore(limit)) {
        throw simulation.failure("LIVENESS", "does not " + what + " within " + bound);
      }
    }
  }

  private boolean leads(int slot) {
    RaftNode<?, ?> node = slot < 0 ? null : cluster().node(slot).node();
    if (node == null || !node.isLeader()) {
      return false;
    }
    return cluster().protocol().foundings().isQuorum(peer -> reaches(slot, peer));
  }

  private boolean reaches(int slot, int other) {
    boolean open =
        !cluster().network().isBlocked(slot, other) && !cluster().network().isBlocked(other, slot);
    return open && cluster().node(other).isUp();
  }

  private boolean mustFollow(int slot) {
    return reaches(cluster().leaderSlot(), slot)
        && !cluster().protocol().foundings().staysOut(slot);
  }

  private boolean isAtRest() {
    return cluster().history().pending() == 0
        && leads(cluster().leaderSlot())
        && cluster().nodes().stream().allMatch(node -> !mustFollow(node.slot()) || follows(node));
  }

  /** Whether it knows its leader and has all that was committed. */
  private boolean follows(SimulatedNode machine) {
    RaftNode<?, ?> node = machine.node();
    return node != null
        && cluster().id(cluster().leaderSlot()).equals(node.leader())
        && machine.lastApplied() >= cluster().ghost().lastIndex()
        && cluster().protocol().hasAll(machine.slot());
  }
}
