package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Events during a lasting fault. Few seeds of a campaign have one, so a test requires them
/// instead.
public enum LivenessCoverage implements Mark {
  FAULTY_LEADER_REPLACED,
  HANDED_OVER_TO_FASTER_DISKS,
  REMOVAL_REFUSED_DURING_FAULT,
  REMOVAL_DONE_DURING_FAULT,
  READ_WITH_ALL_DISKS_FULL,
  RECOVERED_ON_TIGHT_VOLUMES;

  @Override
  public List<FaultArea> needs() {
    return List.of(FaultArea.values());
  }
}
