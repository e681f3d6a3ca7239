package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.calls.FaultableDatabase;
import io.bowline.raft.testkit.checks.coverage.LeadershipTransferCoverage;
import io.bowline.raft.testkit.checks.coverage.NodeCoverage;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.NetworkSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Controls the intervals of a run that have no faults, in which stricter checks apply.
///
/// A `CalmFault` undoes the active faults and suppresses new ones. Once the nodes have followed one
/// leader and kept up with it for an election timeout, the phase becomes active and listeners are
/// notified. A leadership transfer or an overflow of a small receive buffer deactivates it until
/// the nodes settle again.
public final class FaultFreePhases {
  private static final long POLL_NANOS = 50_000_000L;

  private final Cluster cluster;
  private final Simulation simulation;
  private final List<FaultFreePhaseListener> listeners = new ArrayList<>();
  private final List<Runnable> deferredFaults = new ArrayList<>();
  private final long maxElectionTimeout;

  /// The nodes that the current phase does not check, because they were not healthy members when it
  /// began.
  private final Set<Integer> excludedSlots = new TreeSet<>();

  private @Nullable NetworkSettings network;
  private boolean suppressed;
  private boolean active;
  private int phase;
  private long disruptedAt;
  private long settledSince;
  private long committedBefore;

  FaultFreePhases(Cluster cluster, ClusterSettings settings) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.maxElectionTimeout =
        settings.nodes().stream().mapToLong(NodeSettings::electionTimeoutNanos).max().orElse(0);
  }

  /// Returns the largest election timeout of any node.
  public long maxElectionTimeoutNanos() {
    return maxElectionTimeout;
  }

  /// Checks that a leader had a valid reason to step down. A leader with a corrupt disk may halt at
  /// any time; the fault-free checks then pause until the other nodes follow a new leader.
  public void leadershipLost(int slot, long term) {
    listeners.forEach(listener -> listener.onLeadershipLost(slot, term));
    if (active && cluster.protocol().isCorrupted(slot)) {
      disruptedAt = simulation.now();
      unsettle();
    }
  }

  public void observe(FaultFreePhaseListener listener) {
    listeners.add(listener);
  }

  /// Returns whether fault injection is suspended, even if the nodes have not yet agreed on a
  /// leader and caught up.
  public boolean faultsSuppressed() {
    return suppressed;
  }

  /// Returns whether all participating nodes, disks and clocks have run normally for `nanos`, so
  /// that earlier faults no longer excuse a failure.
  public boolean isUndisruptedFor(long nanos) {
    return suppressed && (active || simulation.now() - disruptedAt > nanos);
  }

  /// Returns the time since which all nodes have followed one leader. Valid only in an active
  /// phase.
  public long settledSince() {
    return settledSince;
  }

  /// Returns whether the stricter checks apply: fault injection is suspended, and the nodes have
  /// agreed on a leader and caught up.
  public boolean isActive() {
    return active;
  }

  /// Injects a fault now, or defers it until faults are no longer suppressed.
  public void injectOrDefer(Runnable injection) {
    if (suppressed) {
      deferredFaults.add(injection);
    } else {
      injection.run();
    }
  }

  /// Undoes the active faults and suppresses new ones until [#end].
  public void begin() {
    if (suppressed || cluster.isHealed()) {
      return;
    }
    suppressed = true;
    disruptedAt = simulation.now();
    phase++;
    network = cluster.network().settings();
    cluster.network().heal();
    cluster.network().settings(NetworkSettings.faultFree());
    cluster.nodes().forEach(SimulatedNode::clearFaults);
    cluster.network().resetDeadConnections();
    settledSince = Long.MAX_VALUE;
    committedBefore = Long.MAX_VALUE;
    pollUntilSettled(phase);
  }

  /// Ends the phase and injects the deferred faults.
  public void end() {
    if (!suppressed) {
      return;
    }
    if (active) {
      active = false;
      listeners.forEach(listener -> listener.onPhaseEnd(simulation.now()));
    }
    suppressed = false;
    if (network != null && !cluster.isHealed()) {
      cluster.network().resumeFaults(network);
    }
    List<Runnable> due = List.copyOf(deferredFaults);
    deferredFaults.clear();
    due.forEach(Runnable::run);
  }

  /// Suspends the fault-free checks after a leadership transfer, until the nodes again follow one
  /// leader and have caught up. A separate check verifies that the transfer had a valid reason.
  void onLeadershipTransfer() {
    simulation.marks().hitIf(active, LeadershipTransferCoverage.YIELDED_IN_CALM);
    unsettle();
  }

  /// Suspends the fault-free checks if the node's receive buffer is too small for a peer's send
  /// window. Such a node drops entries without any fault, and the leader needs three heartbeats to
  /// notice the loss. A drop by any other node excuses nothing.
  public void onMessageDropped(int slot) {
    long bufferBytes = cluster.node(slot).settings().maxReceivedBytes();
    // The last batch may exceed the window, by up to the window's size.
    if (cluster.nodes().stream()
        .anyMatch(peer -> 2 * peer.settings().maxInflightBytes() > bufferBytes)) {
      unsettle();
    }
  }

  private void unsettle() {
    if (active) {
      active = false;
      listeners.forEach(listener -> listener.onPhaseEnd(simulation.now()));
      int scheduledPhase = ++phase;
      simulation.world(
          simulation.now() + POLL_NANOS, -1, "settled?", () -> pollUntilSettled(scheduledPhase));
    }
    settledSince = Long.MAX_VALUE;
  }

  private void pollUntilSettled(int scheduledPhase) {
    if (!suppressed || active || scheduledPhase != phase) {
      return;
    }
    long now = simulation.now();
    disruptedAt = isDisrupted() ? now : disruptedAt;
    settledSince = isSettled() ? Math.min(settledSince, now) : Long.MAX_VALUE;
    committedBefore = cluster.protocol().commitIndex();
    if (settledSince != Long.MAX_VALUE && now - settledSince >= maxElectionTimeout) {
      excludedSlots.clear();
      IntStream.range(0, cluster.size())
          .filter(slot -> !participates(slot))
          .forEach(excludedSlots::add);
      active = true;
      simulation.marks().hit(NodeCoverage.CALM);
      listeners.forEach(listener -> listener.onPhaseStart(now));
    } else {
      simulation.world(now + POLL_NANOS, -1, "settled?", () -> pollUntilSettled(scheduledPhase));
    }
  }

  /// Returns whether the fault-free checks apply to a node. Its disk must be intact, and it must be
  /// in the committed membership or still able to become an initial member. A node added during the
  /// fault-free phase is excluded, because it may still be catching up.
  public boolean participates(int slot) {
    return !cluster.protocol().isCorrupted(slot)
        && !cluster.protocol().bootstrap().isNonMember(slot)
        && !(active && excludedSlots.contains(slot));
  }

  private boolean isDisrupted() {
    return cluster.nodes().stream()
        .anyMatch(node ->
            !node.corruption().isHealthy() || (participates(node.slot()) && !isRunning(node)));
  }

  private static boolean isRunning(SimulatedNode node) {
    SimulatedEnvironment world = node.environment();
    return node.node() != null
        && world != null
        && !world.hasBlockedTask()
        && !node.pauses().isActive();
  }

  /// Returns whether the cluster has recovered from earlier faults. The leader (even if its disk is
  /// corrupt) and all healthy members must be running, agree on the leader and have applied the
  /// committed entries. No other process may be paused either, because a client could be waiting
  /// for it.
  private boolean isSettled() {
    int leader = cluster.leaderSlot();
    if (leader < 0
        || !hasCommitted(leader)
        || isLeavingVoters(leader)
        || !cluster.operators().isIdle()) {
      return false;
    }
    for (SimulatedNode node : cluster.nodes()) {
      boolean counts = node.slot() == leader || participates(node.slot());
      boolean paused = node.isUp() && node.pauses().isActive();
      if (paused
          || !node.corruption().isHealthy()
          || hasUnreadableDatabase(node)
          || (counts && !hasSettled(node, cluster.id(leader)))) {
        return false;
      }
    }
    return true;
  }

  /// A replica with a corrupt database may keep up with the log, yet refuse all reads.
  private boolean hasUnreadableDatabase(SimulatedNode node) {
    FaultableDatabase<?, ?> database = cluster.service().database(node.slot());
    return database != null && database.failsQueries();
  }

  /// Returns whether the leader has committed an entry of its own term. It serves no calls until
  /// then (Raft paper, section 8).
  private boolean hasCommitted(int leader) {
    LogTermModel log = cluster.protocol().node(leader).durable().log();
    // Look no further than the end of the leader's stored log, because followers can commit an
    // entry before the leader has written it.
    long committed = Math.min(cluster.protocol().commitIndex(), log.last());
    return log.contains(committed, log.lastTerm());
  }

  /// Returns whether a node's own log removes it from the voters. Such a leader steps down when the
  /// change commits (Raft paper, section 6).
  public boolean isLeavingVoters(int slot) {
    Membership members = cluster.protocol().node(slot).effectiveMembership();
    Member self = members == null ? null : members.member(cluster.id(slot));
    return members != null && (self == null || self.role() != Member.Role.VOTER);
  }

  private boolean hasSettled(SimulatedNode node, NodeId leader) {
    RaftNode<?, ?> serving = node.node();
    return serving != null
        && isRunning(node)
        && leader.equals(serving.leader())
        && node.checks().hints().applied() >= committedBefore;
  }
}
