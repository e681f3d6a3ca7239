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
 * The phases of a run in which nothing is wrong. One begins with a {@link CalmFault}: what is on is
 * undone, and nothing strikes. When the nodes have settled for an election timeout, those who
 * observe are told that calm begins.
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

  /** The slots of those that were no members when the calm began. */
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

  /**
   * What nodes do in calm is judged, and so is each call that is asked; each node is asked in all
   * ways.
   */
  void holdToServing() {
    observe(group);
    cluster.network().observe(group);
    observe(new DuplicateMemberIdChecks(cluster));
    observe(new FaultFreeMembershipChecks(cluster, calls));
    observe(calls);
    cluster.history().observe(calls);
  }

  /** That client is told that a bound is reached. */
  void overloaded(int client, Refusal.Overloaded over) {
    calls.overloaded(client, over);
  }

  /** The largest election timeout of its nodes. */
  public long patienceNanos() {
    return patience;
  }

  /** What a node does when nothing is wrong. */
  FaultFreeStabilityChecks group() {
    return group;
  }

  /** That node says that it leads no more; one with a spoilt disk may halt at any time. */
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

  /** Whether nothing may strike: calm has begun, or will when the nodes have settled. */
  public boolean isQuiet() {
    return quiet;
  }

  /**
   * Whether all that take part have run, with their disks and clocks, for so long: what was wrong
   * before explains nothing any more.
   */
  boolean isUnhinderedFor(long nanos) {
    return quiet && (calm || simulation.now() - hinderedAt > nanos);
  }

  /** Since when all nodes obey one leader; of a calm that has begun. */
  long settledSince() {
    return settledSince;
  }

  /** Whether the nodes have settled, and nothing strikes. */
  boolean isCalm() {
    return calm;
  }

  /** Runs it now, or when the quiet is over. */
  public void afterwards(Runnable strikes) {
    if (quiet) {
      later.add(strikes);
    } else {
      strikes.run();
    }
  }

  /** Everything is whole, and nothing strikes any more until it ends. */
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

  /** Faults may strike again. */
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
   * A leader hands over, for a reason that is checked elsewhere: calm goes on when its successor
   * has settled.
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
   * Whether that node takes part: its disk is whole, and the committed membership names its
   * directory, or the founding may still do so. One that is added in calm has not settled.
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
   * Whether all that take part run, obey one leader, and have applied what was committed; so has
   * the leader, also if its disk is spoilt. A client may wait in vain for a process that stands, so
   * none does.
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

  /** A leader answers nothing before it has committed in its own term (§8). */
  private boolean hasCommitted(int leader) {
    LogTermModel log = cluster.protocol().node(leader).durable().log();
    long committed = Math.min(cluster.protocol().commitIndex(), log.last()); // its disk may be last
    return log.holds(committed, log.lastTerm());
  }

  /** Whether its log says that it is to be no voter: who leads then steps down at the end (§6). */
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
