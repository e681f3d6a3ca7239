package io.bowline.raft.testkit.faults;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;
import io.bowline.raft.testkit.checks.model.RequestedMembershipChange;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.time.Duration;
import java.util.List;

/// Valid operator actions performed at inconvenient moments.
public sealed interface OperatorFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.OPERATOR;
  }

  /// Shuts a node down gracefully, and restarts it when the fault ends.
  record Stop(NodeId node) implements OperatorFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      cluster.node(slot).stop();
      return () -> {
        cluster.node(slot).killIfShuttingDown();
        cluster.restart(slot);
      };
    }
  }

  /// Demotes a voter to a learner (§6), and promotes it again when the fault ends.
  record Demote(NodeId node) implements OperatorFault {
    @Override
    public Runnable strike(Cluster cluster) {
      Duration timeout = Duration.ofSeconds(1);
      OperatorRequest demotion =
          cluster.operators().submit(List.of(new MemberChange.Demote(node)), timeout);
      Runnable promote =
          () -> {
            if (!cluster.isHealed()) {
              cluster.operators().submit(List.of(new MemberChange.Promote(node)), timeout);
            }
          };
      return () -> {
        if (demotion != null && demotion.isEnded()) {
          promote.run();
        } else if (demotion != null) {
          demotion.then(_ -> promote.run());
        }
      };
    }
  }

  /// Partitions the leader from its peers and immediately asks it to change a member's address. The
  /// partition heals once there is a new leader, which overwrites that membership entry (§6).
  record LoneMove(NodeId node) implements OperatorFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int old = cluster.leaderSlot();
      RaftNode<?, ?> leader = old < 0 ? null : cluster.node(old).node();
      ReferenceMembershipHistory.Committed read = cluster.operators().readMembership();
      if (leader == null || read == null || cluster.size() < 3) {
        return () -> {};
      }
      ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, old);
      injector.setIsolated(true);
      List<MemberChange> move =
          List.of(new MemberChange.Move(node, Names.alias(cluster.slot(node))));
      RequestedMembershipChange change =
          new RequestedMembershipChange(
              move, read.membership(), read.index(), true, cluster.simulation().now());
      cluster.operators().submit(change, Duration.ofMillis(500)).submitOnce();
      injector.runWhen(() -> cluster.leaderSlot() != old, injector::end);
      return injector::end;
    }
  }

  /// Gracefully restarts each node in turn.
  record RollingRestart(long gapNanos) implements OperatorFault {
    @Override
    public Runnable strike(Cluster cluster) {
      Simulation simulation = cluster.simulation();
      for (int slot = 0; slot < cluster.size(); slot++) {
        SimulatedNode node = cluster.node(slot);
        long time = simulation.now() + slot * gapNanos;
        simulation.world(time, slot, "rolling stop", () -> cluster.stop(node));
        simulation.world(
            time + gapNanos / 2,
            slot,
            "and start",
            () -> {
              node.killIfShuttingDown();
              node.start();
            });
      }
      return () -> {};
    }
  }
}
