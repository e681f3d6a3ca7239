package io.bowline.raft.testkit.groups;

import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;

/** Rare events that a {@link LivenessRun} is meant to provoke. */
public enum LivenessCoverage implements Mark {
  FAULTY_LEADER_REPLACED,
  REMOVAL_REFUSED_DURING_FAULT,
  REMOVAL_DONE_DURING_FAULT,
  READ_WITH_ALL_DISKS_FULL,
  LEASE_READ_WHILE_QUIESCED,
  QUIESCED_WITH_PRIORITIES,
  FAULT_WHILE_QUIESCED;

  @Override
  public List<FaultArea> needs() {
    return List.of(FaultArea.values());
  }
}
