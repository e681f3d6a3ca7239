package io.bowline.raft.testkit.cluster;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares each place where a node keeps its membership with the entries: its status, what its
 * listener was told last, and the addresses that its transport dials. All follow the last
 * membership in its log, whatever was overwritten before (§6).
 */
final class MembershipViewChecks {
  private final Cluster cluster;
  private final Simulation simulation;

  MembershipViewChecks(Cluster cluster) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
  }

  /** Of a group at rest; {@code whole} are the slots of the nodes that are healed. */
  void require(List<Integer> whole) {
    Map<Integer, CompletableFuture<NodeStatus>> asked = new TreeMap<>();
    for (int slot : Stream.concat(whole.stream(), removed(whole).stream()).toList()) {
      RaftNode<?, ?> node = cluster.node(slot).node();
      if (node != null) {
        simulation.run(() -> asked.put(slot, node.status()));
      }
    }
    simulation.runUntil(simulation.now() + IdleResourceChecks.SETTLE_NANOS);
    asked.forEach(
        (slot, answer) -> {
          NodeStatus status = answer.getNow(null);
          if (status == null || status.haltedBecause() != null) {
            return;
          }
          if (whole.contains(slot)) {
            cluster.node(slot).withProcess(process -> require(slot, status, process));
          } else {
            requireTold(slot, status);
          }
        });
  }

  /** Those that were removed, are whole, and know the address of a member that was healed. */
  private List<Integer> removed(List<Integer> whole) {
    Predicate<Member> tells = member -> whole.contains(Names.slot(member.id()));
    return cluster.nodes().stream()
        .filter(
            node ->
                removedAt(node.slot()) > 0
                    && !cluster.protocol().isSpoilt(node.slot())
                    && !node.standstill().isOn())
        .filter(node -> cluster.protocol().foundings().isComplete(node.slot()))
        .filter(
            node ->
                Objects.requireNonNull(node.checks().effective()).members().stream()
                    .anyMatch(tells))
        .map(SimulatedNode::slot)
        .toList();
  }

  private long removedAt(int slot) {
    return cluster.protocol().foundings().removedAt(slot);
  }

  private void requireTold(int slot, NodeStatus status) {
    if (status.removedAt().orElse(0) != removedAt(slot)) {
      throw simulation.failure(
          "REMOVED_IS_TOLD",
          cluster.id(slot)
              + " was removed at "
              + removedAt(slot)
              + ", and says "
              + status.removedAt());
    }
  }

  private void require(int slot, NodeStatus status, NodeProcess process) {
    Membership inForce = cluster.node(slot).checks().effective();
    if (inForce == null) {
      return;
    }
    Map<NodeId, String> addresses = new TreeMap<>();
    // of two directories of one id the one that comes
    inForce
        .members()
        .forEach(
            member ->
                addresses.merge(
                    member.id(),
                    member.address(),
                    (first, next) -> member.role() == Role.LEARNER ? next : first));
    addresses.remove(cluster.id(slot));
    requireSame(slot, "goes by", status.membership(), inForce);
    requireSame(slot, "has told its listener", process.toldMembership(), inForce);
    requireSame(slot, "dials", cluster.network().dialledBy(slot), addresses);
  }

  private void requireSame(int slot, String how, @Nullable Object found, Object inForce) {
    if (!inForce.equals(found)) {
      throw simulation.failure(
          "MEMBERSHIP_IN_FORCE",
          cluster.id(slot) + " " + how + " " + found + ", in force is " + inForce);
    }
  }
}
