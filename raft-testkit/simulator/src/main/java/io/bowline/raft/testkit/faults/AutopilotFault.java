package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.SortedSet;

/// The actions of an operator under autopilot. A schedule that contains one turns autopilot on.
sealed interface AutopilotFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.OPERATOR;
  }

  /// Returns whether the cluster's setting rules the fault out.
  static boolean excludes(Fault fault, Cluster cluster) {
    // The checks of a fault-free phase assume that only their own operator changes the membership.
    return cluster.hosts().autopilot()
        ? CorruptionFault.excludes(fault) || fault instanceof CalmFault
        : fault instanceof AutopilotFault;
  }

  /// Runs the first `pods` machines from now on, and stops the others but keeps their data.
  record Scale(int pods) implements AutopilotFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.autopilot().scale(slot -> slot < pods);
      return () -> {};
    }
  }

  /// Replaces the list of hosts.
  ///
  /// @param missed the hosts that the new list does not reach
  /// @param order the seed that selects when it reaches each other host
  record ListHosts(SortedSet<NodeId> hosts, SortedSet<NodeId> missed, long order)
      implements AutopilotFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.autopilot().editList(hosts, missed, new Prng(order));
      return () -> {};
    }
  }

  /// Erases a pod's volume as soon as all pods are ready, unless the fault has ended by then.
  record WipePod(NodeId node) implements AutopilotFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, slot);
      injector.runWhen(cluster.autopilot()::mayEvict, () -> cluster.autopilot().wipe(slot));
      return injector::end;
    }
  }
}
