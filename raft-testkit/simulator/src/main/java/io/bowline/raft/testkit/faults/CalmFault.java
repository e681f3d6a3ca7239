package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.simulation.FaultArea;

/// A pseudo-fault that suspends all real faults for a while, so that the simulator can check
/// guarantees that hold only in a healthy cluster.
public sealed interface CalmFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.CALM;
  }

  /// Starts a period without faults: all active faults are undone, and no new ones are injected
  /// until it ends.
  record Calm() implements CalmFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.faultFreePhases().begin();
      return cluster.faultFreePhases()::end;
    }
  }
}
