package io.bowline.raft.testkit.cluster.healed;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Checks `CORRUPTION_HEALS`: after the last fault, hosts that scrub and rebuild return to intact
/// disks and a complete group without an operator.
public final class HealingChecks {
  private static final long SECOND = 1_000_000_000L;

  /// Allows for several replacement attempts of 15 s each, and the backoffs between them.
  private static final long HEALING_NANOS = 120 * SECOND;

  /// After this time an operator helps, as docs/operations/damaged-log.md says. The clients stop
  /// writing, because a replica that is slower than the load would never catch up. A few small
  /// entries follow instead, because a segment with overwritten entries can be dropped only after
  /// the log has grown past them again.
  private static final long UNAIDED_NANOS = 40 * SECOND;

  private static final int WRITES_AT_ONCE = 16;

  private final Cluster cluster;
  private final Simulation simulation;

  public HealingChecks(Cluster cluster) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
  }

  /// Runs the cluster until every disk is intact and every lost replica has been replaced.
  public void awaitHealed() {
    long deadline = simulation.now() + HEALING_NANOS;
    long writesEnd = simulation.now() + UNAIDED_NANOS;
    for (String problem = problem(); problem != null; problem = problem()) {
      if (simulation.now() > deadline) {
        throw simulation.failure(
            "CORRUPTION_HEALS", "after " + HEALING_NANOS / SECOND + " s, " + problem);
      }
      if (simulation.now() > writesEnd) {
        stopWrites(true);
        writeWhileARepairWaits();
      }
      simulation.runUntil(simulation.now() + SECOND / 5);
    }
    stopWrites(false);
  }

  private void stopWrites(boolean stop) {
    cluster.history().requestGenerator().stopWrites(stop);
    ServiceRunContext<?, ?> neighbour = cluster.neighbour();
    if (neighbour != null) {
      neighbour.history().requestGenerator().stopWrites(stop);
    }
  }

  private void writeWhileARepairWaits() {
    if (cluster.nodes().stream().allMatch(node -> node.scrubStatus().problems().isEmpty())) {
      return;
    }
    int slot = cluster.leaderSlot();
    RaftNode<?, ?> leader = slot < 0 ? null : cluster.node(slot).node();
    for (int i = 0; leader != null && i < WRITES_AT_ONCE; i++) {
      simulation.run(() -> {
        var _ = leader.openSession();
      });
    }
  }

  /// Corrupts every host at once, so that each must repair its files from memory.
  public void corruptAllAndAwaitRepair(Prng random) {
    // A replica halts if an entry that it has yet to apply is corrupt. A settled cluster has
    // applied all commands, but not always the other entries.
    long deadline = simulation.now() + HEALING_NANOS;
    while (!hasAppliedAllEntries()) {
      if (simulation.now() > deadline) {
        throw simulation.failure("LIVENESS", "a replica does not apply its last entries");
      }
    }
    for (SimulatedNode node : cluster.nodes()) {
      node.corruption().corrupt(random.nextInt(1, 5), false, random);
      node.corruption().corrupt(random.nextInt(16) == 0 ? 1 : 0, true, random);
    }
    awaitHealed();
  }

  private boolean hasAppliedAllEntries() {
    long committed = cluster.protocol().commitIndex();
    List<CompletableFuture<NodeStatus>> answers = new ArrayList<>();
    for (SimulatedNode machine : cluster.nodes()) {
      RaftNode<?, ?> node = machine.node();
      if (node != null) {
        simulation.run(() -> answers.add(node.status()));
      }
    }
    simulation.runUntil(simulation.now() + SECOND / 5);
    return answers.stream()
        .map(answer -> answer.getNow(null))
        .allMatch(status -> status != null && status.lastApplied() >= committed);
  }

  /// Cuts all power. The repairs were complete and durable if no start finds corruption.
  public void restartAll() {
    cluster.nodes().forEach(node -> node.powerCut(0, 0));
    cluster.nodes().forEach(SimulatedNode::start);
  }

  private @Nullable String problem() {
    for (SimulatedNode node : cluster.nodes()) {
      if (node.node() == null || !node.corruption().isHealthy()) {
        String state = node.node() == null ? "does not run" : "reports " + node.scrubStatus();
        return cluster.id(node.slot()) + " " + state + "; " + node.corruption();
      }
    }
    ProtocolChecks protocol = cluster.protocol();
    Membership initial = protocol.members().bootstrapRecord();
    Membership now = protocol.members().committed();
    return initial == null
            || now == null
            || (roles(now).equals(roles(initial))
                && now.members().stream().allMatch(protocol.bootstrap()::replicaExists))
        ? null
        : "the membership is " + now.describe();
  }

  private static List<String> roles(Membership membership) {
    return membership.members().stream()
        .map((Member member) -> member.id() + " " + member.role())
        .sorted()
        .toList();
  }
}
