package io.bowline.raft.testkit.cluster;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Compares each place where a node keeps its membership with the entries: its status, what its
 * listener was told last, and the addresses that its transport dials. All follow the last
 * membership in its log, whatever was overwritten before (§6).
 */
final class MembershipViews {
  private final Cluster cluster;
  private final Simulation simulation;

  MembershipViews(Cluster cluster) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
  }

  /** Of a group at rest; {@code whole} are the slots of the nodes that are healed. */
  void require(List<Integer> whole) {
    Map<Integer, CompletableFuture<NodeStatus>> asked = new TreeMap<>();
    for (int slot : whole) {
      RaftNode<?, ?> node = cluster.node(slot).node();
      if (node != null) {
        simulation.run(() -> asked.put(slot, node.status()));
      }
    }
    simulation.runUntil(simulation.now() + AtRest.SETTLE_NANOS);
    asked.forEach(
        (slot, answer) -> {
          NodeStatus status = answer.getNow(null);
          if (status != null && status.haltedBecause() == null) {
            cluster.node(slot).withProcess(process -> require(slot, status, process));
          }
        });
  }

  private void require(int slot, NodeStatus status, NodeProcess process) {
    Membership written = cluster.node(slot).checks().effective();
    Membership inForce = written == null ? cluster.protocol().members().committed() : written;
    if (inForce == null) {
      return;
    }
    Map<NodeId, String> addresses = new TreeMap<>();
    inForce.members().forEach(member -> addresses.put(member.id(), member.address()));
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
