package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.FaultArea;

/// Process crashes, pauses and power failures.
public sealed interface NodeFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.NODE;
  }

  /// Kills a process.
  record Crash(NodeId node) implements NodeFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.crash(cluster.slot(node));
      return () -> cluster.restart(cluster.slot(node));
    }
  }

  /// Kills a process during an upcoming disk operation, optionally with a power cut.
  ///
  /// @param changes the number of disk modifications until the crash
  /// @param survival the probability that an unsynced sector survives the power cut, or
  ///   [Double#NaN] for no power cut
  record CrashInCall(NodeId node, int changes, double survival) implements NodeFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      cluster.armCrash(slot, changes, survival);
      return () -> cluster.disarmCrash(slot);
    }
  }

  /// Cuts a machine's power. Each unsynced sector survives with the given probability.
  record PowerCut(NodeId node, double survival) implements NodeFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.powerCut(cluster.slot(node), survival);
      return () -> cluster.restart(cluster.slot(node));
    }
  }

  /// Cuts a machine's power, restarts it, and cuts the power again during recovery.
  ///
  /// @param changes the number of disk modifications until the second power cut
  record DoublePowerCut(NodeId node, int changes, double survival) implements NodeFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      cluster.powerCut(slot, survival);
      cluster.armCrash(slot, changes, survival);
      cluster.restart(slot);
      return () -> cluster.disarmCrash(slot);
    }
  }

  /// Cuts the power of all machines at one instant.
  record PowerCutOfAll(double survival) implements NodeFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.powerCutAll(survival);
      return () -> {
        for (int slot = 0; slot < cluster.size(); slot++) {
          cluster.restart(slot);
        }
      };
    }
  }

  /// Cuts the power of each machine in turn, `gapNanos` apart. Each stays down for 1.5 times that
  /// interval, so consecutive outages overlap.
  record RollingPowerCuts(long gapNanos, double survival) implements NodeFault {
    @Override
    public Runnable strike(Cluster cluster) {
      Simulation simulation = cluster.simulation();
      for (int slot = 0; slot < cluster.size(); slot++) {
        int at = slot;
        long time = simulation.now() + at * gapNanos;
        simulation.world(time, at, "rolling cut", () -> cluster.powerCut(at, survival));
        simulation.world(time + gapNanos * 3 / 2, at, "and back", () -> cluster.restart(at));
      }
      return () -> {};
    }
  }

  /// Pauses a process for the given nanoseconds. Its clock keeps running, and queued events arrive
  /// in a burst afterwards.
  record Pause(NodeId node, long nanos) implements NodeFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.pause(cluster.slot(node), nanos);
      return () -> {};
    }
  }
}
