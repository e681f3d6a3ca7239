package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.simulation.FaultArea;

/// A fault that can be injected into a simulated cluster and later undone. Each fault is a record
/// fully described by its components, so a [FaultSchedule] can save and replay it.
public sealed interface Fault
    permits NetworkFault,
        NodeFault,
        DiskFault,
        DamageFault,
        CorruptionFault,
        ClockFault,
        ClientFault,
        OperatorFault,
        AutopilotFault,
        MemberFault,
        LeadershipFault,
        ForeignFault,
        SnapshotFault,
        DirectoryFault,
        StormFault,
        LeaderStorm,
        TimingStorm,
        LivenessFault,
        CalmFault {
  /// Only for the simulator, which injects this fault by calling it. A test calls
  /// `SimulatedCluster.strike` instead.
  ///
  /// @return the action that ends the fault
  Runnable strike(Cluster cluster);

  /// Returns the category of this fault.
  FaultArea area();

  /// Returns the name of the fault type, as written in a [FaultSchedule].
  default String kind() {
    return getClass().getSimpleName();
  }

  /// Returns a fault that partitions a node from all other nodes and clients.
  static Fault isolate(NodeId node) {
    return new NetworkFault.Isolate(node);
  }

  /// Returns a fault that kills a process without losing written data. Undone by a restart.
  static Fault crash(NodeId node) {
    return new NodeFault.Crash(node);
  }

  /// Returns a fault that cuts a machine's power and loses all unsynced data. Undone by a restart.
  static Fault powerCut(NodeId node) {
    return new NodeFault.PowerCut(node, 0);
  }
}
