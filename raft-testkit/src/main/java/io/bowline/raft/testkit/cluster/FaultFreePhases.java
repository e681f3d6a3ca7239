package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.coverage.LeadershipTransferCoverage;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.faults.CalmFault;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Controls the intervals of a run that have no faults, in which stricter checks apply.
 *
 * <p>A {@link CalmFault} undoes the active faults and suppresses new ones. Once the nodes have
 * followed one leader and kept up with it for an election timeout, the phase becomes active and
 * listeners are notified. A leadership transfer deactivates it until the nodes settle again.
 */
public final class FaultFreePhases {
  private static final long LOOK_NANOS = 50_000_000L;

  private final Cluster cluster;
  private final Simulation simulation;
  private final List<FaultFreeListener> listeners = new ArrayList<>();
  private final List<Runnable> later = new ArrayList<>();
  private final long patience;
  private final FaultFreeCallChecks calls;
  private final FaultFreeStabilityChecks group;

  /** Slots that were not participating when the phase became active. */
  private final Set<Integer> outside = new TreeSet<>();

  private @Nullable NetworkSettings network;
  private boolean quiet;
  private boolean calm;
  private int phase;
  private long hinderedAt;
  private long settledSince;
  private long committedBefore;

  FaultFreePhases(Cluster cluster, ClusterSettings settings) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.patience =
        settings.nodes().stream().mapToLong(NodeSettings::electionTimeoutNanos).max().orElse(0);
    this.calls = new FaultFreeCallChecks(cluster, settings);
    this.group = new FaultFreeStabilityChecks(cluster, settings, calls);
  }

  /** Registers the checks that apply during fault-free phases. */
  void holdToServing() {
    observe(group);
    cluster.network().observe(group);
    observe(new DuplicateMemberIdChecks(cluster));
    observe(new FaultFreeMembershipChecks(cluster, calls));
    observe(calls);
    cluster.history().observe(calls);
  }

  /** Checks an overload refusal sent to a client. */
  void overloaded(int client, Refusal.Overloaded over) {
    calls.overloaded(client, over);
  }

  /** Returns the largest election timeout of any node. */
  public long patienceNanos() {
    return patience;
  }

  /** Returns the checks on leader stability and follower progress. */
  FaultFreeStabilityChecks group() {
    return group;
  }

  /**
   * Checks a leader's step-down. A node with a corrupt disk may halt at any time, after which the
   * others must settle again.
   */
  void leadershipLost(int slot, long term) {
    group.leadershipLost(slot, term);
    if (calm && cluster.protocol().isSpoilt(slot)) {
      hinderedAt = simulation.now();
      unsettle();
    }
  }

  public void observe(FaultFreeListener listener) {
    listeners.add(listener);
  }

  /** Returns whether faults are suppressed, even if the nodes have not settled yet. */
  public boolean isQuiet() {
    return quiet;
  }

  /**
   * Returns whether all participating nodes, disks and clocks have run normally for {@code nanos},
   * so that earlier faults no longer excuse a failure.
   */
  boolean isUnhinderedFor(long nanos) {
    return quiet && (calm || simulation.now() - hinderedAt > nanos);
  }

  /**
   * Returns the time since which all nodes have followed one leader. Valid only in an active phase.
   */
  long settledSince() {
    return settledSince;
  }

  /** Returns whether faults are suppressed and the nodes have settled. */
  boolean isCalm() {
    return calm;
  }

  /** Injects a fault now, or defers it until faults are no longer suppressed. */
  public void afterwards(Runnable strikes) {
    if (quiet) {
      later.add(strikes);
    } else {
      strikes.run();
    }
  }

  /** Undoes the active faults and suppresses new ones until {@link #end}. */
  public void begin() {
    if (quiet || cluster.isHealed()) {
      return;
    }
    quiet = true;
    hinderedAt = simulation.now();
    phase++;
    network = cluster.network().settings();
    cluster.network().heal();
    cluster.network().settings(NetworkSettings.calm());
    cluster.nodes().forEach(SimulatedNode::makeWhole);
    cluster.network().resetToTheDead();
    settledSince = Long.MAX_VALUE;
    committedBefore = Long.MAX_VALUE;
    look(phase);
  }

  /** Ends the phase and injects the deferred faults. */
  public void end() {
    if (!quiet) {
      return;
    }
    if (calm) {
      calm = false;
      listeners.forEach(listener -> listener.calmEnds(simulation.now()));
    }
    quiet = false;
    if (network != null && !cluster.isHealed()) {
      cluster.network().failsAgain(network);
    }
    List<Runnable> due = List.copyOf(later);
    later.clear();
    due.forEach(Runnable::run);
  }

  /**
   * Suspends the phase until the nodes settle after a leadership transfer. The reason for the
   * transfer is checked separately.
   */
  void settleAnew() {
    simulation.marks().hitIf(calm, LeadershipTransferCoverage.YIELDED_IN_CALM);
    unsettle();
  }

  private void unsettle() {
    if (calm) {
      calm = false;
      listeners.forEach(listener -> listener.calmEnds(simulation.now()));
      int mine = ++phase;
      simulation.world(simulation.now() + LOOK_NANOS, -1, "settled?", () -> look(mine));
    }
    settledSince = Long.MAX_VALUE;
  }

  private void look(int mine) {
    if (!quiet || calm || mine != phase) {
      return;
    }
    long now = simulation.now();
    hinderedAt = isHindered() ? now : hinderedAt;
    settledSince = isSettled() ? Math.min(settledSince, now) : Long.MAX_VALUE;
    committedBefore = cluster.protocol().commitIndex();
    if (settledSince != Long.MAX_VALUE && now - settledSince >= patience) {
      outside.clear();
      IntStream.range(0, cluster.size()).filter(slot -> !takesPart(slot)).forEach(outside::add);
      calm = true;
      simulation.marks().hit(NodeCoverage.CALM);
      listeners.forEach(listener -> listener.calmBegins(now));
    } else {
      simulation.world(now + LOOK_NANOS, -1, "settled?", () -> look(mine));
    }
  }

  /**
   * Returns whether the fault-free checks cover a node: its disk is intact and its replica is a
   * committed member, or may still become one through bootstrap. Nodes added during the phase are
   * excluded because they have not settled.
   */
  boolean takesPart(int slot) {
    return !cluster.protocol().isSpoilt(slot)
        && !cluster.protocol().foundings().staysOut(slot)
        && !(calm && outside.contains(slot));
  }

  private boolean isHindered() {
    return cluster.nodes().stream().anyMatch(node -> takesPart(node.slot()) && !runs(node));
  }

  private static boolean runs(SimulatedNode node) {
    SimulatedEnvironment world = node.environment();
    return node.node() != null && world != null && !world.stands() && !node.standstill().isOn();
  }

  /**
   * Returns whether the leader (even with a corrupt disk) and all participating nodes are running,
   * agree on the leader and have applied the committed entries. No other process may be paused
   * either, because a client could be waiting for it.
   */
  private boolean isSettled() {
    int leader = cluster.leaderSlot();
    if (leader < 0 || !hasCommitted(leader) || goes(leader) || !cluster.operators().rest()) {
      return false;
    }
    for (SimulatedNode node : cluster.nodes()) {
      boolean counts = node.slot() == leader || takesPart(node.slot());
      boolean stands = node.isUp() && node.standstill().isOn();
      if (stands || (counts && !hasSettled(node, cluster.id(leader)))) {
        return false;
      }
    }
    return true;
  }

  /**
   * A leader serves no calls until it has committed an entry of its own term (Raft paper, section
   * 8).
   */
  private boolean hasCommitted(int leader) {
    LogTermModel log = cluster.protocol().node(leader).durable().log();
    // The leader's disk may lag.
    long committed = Math.min(cluster.protocol().commitIndex(), log.last());
    return log.holds(committed, log.lastTerm());
  }

  /**
   * Returns whether a node's own log removes it from the voters. Such a leader steps down when the
   * change commits (Raft paper, section 6).
   */
  boolean goes(int slot) {
    Membership members = cluster.protocol().node(slot).effective();
    Member self = members == null ? null : members.member(cluster.id(slot));
    return members != null && (self == null || self.role() != Member.Role.VOTER);
  }

  private boolean hasSettled(SimulatedNode node, NodeId leader) {
    RaftNode<?, ?> serving = node.node();
    return serving != null
        && runs(node)
        && leader.equals(serving.leader())
        && node.checks().hints().applied() >= committedBefore;
  }
}
