package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.coverage.FaultMark;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.engine.SimulatedClock;
import io.bowline.raft.testkit.simulation.FaultArea;

/// Faults that affect a machine's clock.
public sealed interface ClockFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.CLOCK;
  }

  /// Makes a machine's clock drift. A positive rate is fast and a negative rate is slow.
  record ClockRate(NodeId node, long partsPerMillion) implements ClockFault {
    @Override
    public Runnable strike(Cluster cluster) {
      SimulatedClock clock = cluster.node(cluster.slot(node)).clock();
      clock.rate(partsPerMillion, cluster.simulation().now());
      return () -> clock.rate(0, cluster.simulation().now());
    }
  }

  /// Suspends a machine, stopping both its process and its monotonic clock.
  record Suspend(NodeId node, long nanos) implements ClockFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      boolean leads = cluster.leaderSlot() == slot;
      cluster.simulation().marks().hitIf(leads, FaultMark.LEADER_SUSPENDED);
      if (cluster.node(slot).isUp()) { // Only a running machine can be suspended.
        cluster.suspendClock(slot, nanos);
        cluster.pause(slot, nanos);
      }
      return () -> {};
    }
  }
}
