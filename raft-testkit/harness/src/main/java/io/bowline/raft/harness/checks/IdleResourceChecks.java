package io.bowline.raft.harness.checks;

import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.safety.StorageChecks;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedClient;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.cluster.settings.HostSettings;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.engine.Spent;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Checks that idle nodes do little work and retain little memory at the end of a run. Work is
/// measured by the simulator's counters, and memory by walking each node's object graph.
///
/// There is one rule: each node must be within [IdleCostLimits] during one of the next eight
/// intervals. Work that is legal, such as a last snapshot or a pass of the scrubber, ends or pauses
/// in that time. If the rule raises a false alarm, narrow [#canBeIdle] instead of excusing the
/// work.
public final class IdleResourceChecks {
  private static final int HEAP_SAMPLES = 4;
  private static final long HEAP_SAMPLE_INTERVAL_NANOS = 13_000_000L;

  private static final int MAX_MEASUREMENTS = 8;
  private static final long MEASUREMENT_NANOS = 2_000_000_000L;

  private final Simulation simulation;
  private final Cluster cluster;
  private final int groups;

  public IdleResourceChecks(Simulation simulation, Cluster cluster) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.groups = cluster.neighbour() == null ? 1 : 2;
  }

  /// Runs the cluster without client calls for a while, and checks the given nodes, whose faults
  /// have all been repaired. Checks nothing unless they are all the members.
  public void check(List<Integer> healedSlots) {
    if (!canBeIdle(healedSlots)) {
      return;
    }
    cluster.network().dropCopies();
    List<SimulatedNode> busy = healedSlots.stream().map(cluster::node).toList();
    for (int interval = 1; !busy.isEmpty(); interval++) {
      busy = measure(busy, interval == MAX_MEASUREMENTS);
    }
    new MembershipViewChecks(cluster).check(healedSlots);
    for (SimulatedClient<?, ?> client : cluster.clients()) {
      ProcessLifetime life = client.life();
      // Skip crashed clients, whose unfinished calls would look like a leak.
      if (life != null && !life.isDead()) {
        LeakChecks allowed = new LeakChecks(cluster.size(), 1, 0, 0, 0, 0);
        requireNoLeak(client.slot(), client.client(), allowed);
      }
    }
  }

  private boolean canBeIdle(List<Integer> healedSlots) {
    return healedSlots.size() == members()
        && cluster.hosts().scrubPauseNanos() >= HostSettings.MIN_SCRUB_PAUSE
        && healedSlots.stream()
            .map(cluster::node)
            .allMatch(node -> node.isUp() && !node.pauses().isActive());
  }

  /// Measures one interval, checks the memory of the idle nodes, and returns the other nodes.
  private List<SimulatedNode> measure(List<SimulatedNode> nodes, boolean isLastChance) {
    List<Spent> before = nodes.stream().map(SimulatedNode::resourceUsage).toList();
    long newest = newestIndex();
    simulation.runUntil(simulation.now() + MEASUREMENT_NANOS);
    List<SimulatedNode> busy = new ArrayList<>();
    for (int i = 0; i < nodes.size(); i++) {
      SimulatedNode node = nodes.get(i);
      String excess =
          newestIndex() > newest
              ? "the log grows"
              : excess(node, node.resourceUsage().since(before.get(i)));
      if (excess == null) {
        node.checks().hints().requireDurabilityProof(node.checks().log().last());
      } else if (isLastChance) {
        throw FailureKind.OVERRUN.mark(
            simulation.failure(
                "COST_AT_REST",
                cluster.id(node.slot()) + " does too much work while idle: " + excess));
      } else {
        busy.add(node);
      }
    }
    nodes.stream().filter(node -> !busy.contains(node)).forEach(this::requireNoLeak);
    return busy;
  }

  /// Returns the leader's last log index, or the commit index while there is no leader.
  private long newestIndex() {
    int leader = cluster.leaderSlot();
    long committed = cluster.protocol().commitIndex();
    return leader < 0 ? committed : Math.max(committed, cluster.node(leader).checks().log().last());
  }

  private int members() {
    Membership now = cluster.protocol().members().committed();
    return now == null ? cluster.protocol().bootstrap().initialMemberCount() : now.members().size();
  }

  /// Returns the number of peers of a node, in either group if the hosts run two.
  private int peers() {
    Membership now = cluster.protocol().members().committed();
    if (groups == 1 || now == null) {
      return members() - 1;
    }
    // The second group keeps the initial members.
    long left =
        IntStream.range(0, cluster.protocol().bootstrap().initialMemberCount())
            .filter(slot -> now.member(cluster.id(slot)) == null)
            .count();
    return members() + (int) left - 1;
  }

  /// Counts the nodes that wait to be added, and meanwhile keep contacting the members.
  private int runningNonMembers() {
    Membership now = cluster.protocol().members().committed();
    return (int)
        cluster.nodes().stream()
            .filter(
                node -> node.isUp() && now != null && now.member(cluster.id(node.slot())) == null)
            .count();
  }

  private @Nullable String excess(SimulatedNode node, Spent spent) {
    ConfiguredNodeLimits bounds = node.settings().bounds();
    return new IdleCostLimits(
            MEASUREMENT_NANOS,
            peers(),
            groups,
            bounds.heartbeatNanos(),
            bounds.electionTimeoutNanos(),
            cluster.hosts().quiesces(),
            runningNonMembers(),
            cluster.hosts().rebuilds())
        .excess(spent, node.isLeader() || leadsNeighbourAlone(node));
  }

  private boolean leadsNeighbourAlone(SimulatedNode node) {
    return groups > 1
        && node.slot() == 0
        && cluster.protocol().bootstrap().initialMemberCount() == 1;
  }

  private void requireNoLeak(SimulatedNode node) {
    StorageChecks log = node.checks();
    // If the host runs a second Raft group, assume that it wrote batches of the maximum size,
    // because the simulator does not record its writes.
    long neighbourBatchBytes = groups > 1 ? node.settings().maxBatchBytes() : 0;
    long largest =
        Math.max(neighbourBatchBytes, Math.max(simulation.counts().largest(), log.largestBatch()));
    // The log's in-memory index has one element per range of entries. Allow an extra one per term,
    // because a new leader that overwrites entries starts a new range.
    long terms = log.log().count();
    long files = node.disk().counts().seals + node.disk().bytes() / (64 << 10) + terms;
    LeakChecks allowed =
        new LeakChecks(
            cluster.size() - 1,
            groups,
            // Each client may connect to the leader and to the node that it reads from.
            2 * cluster.clients().size(),
            files,
            terms,
            Math.max(node.settings().tailCacheBytes(), largest) + 3 * largest);
    requireNoLeak(node.slot(), node.node(), allowed);
  }

  /// Checks for leaks, sampling several times because queued work can look like a leak for a
  /// moment.
  private void requireNoLeak(int slot, @Nullable Object root, LeakChecks allowed) {
    if (root == null) {
      return;
    }
    String leak = allowed.findLeak(HeapWalker.of(root));
    for (int samples = 1; leak != null && samples < HEAP_SAMPLES; samples++) {
      simulation.runUntil(simulation.now() + HEAP_SAMPLE_INTERVAL_NANOS);
      leak = allowed.findLeak(HeapWalker.of(root));
    }
    if (leak != null) {
      throw FailureKind.OVERRUN.mark(
          simulation.failure("LEAK", "machine " + (slot + 1) + ": " + leak));
    }
  }
}
