package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.simulation.FaultArea;

/** A fault-free phase, during which the simulator checks the guarantees of a healthy cluster. */
public sealed interface CalmFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.CALM;
  }

  /** Undoes all active faults and injects no new ones until the phase ends. */
  record Calm() implements CalmFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.faultFreePhases().begin();
      return cluster.faultFreePhases()::end;
    }
  }
}
