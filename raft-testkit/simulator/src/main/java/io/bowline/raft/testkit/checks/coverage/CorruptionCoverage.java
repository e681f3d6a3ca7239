package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Rare events that runs with scrubbing and rebuilding must produce.
public enum CorruptionCoverage implements Mark {
  GROUP_DIRECTORY_REPAIRED,
  HOST_DIRECTORY_REPAIRED,
  GROUP_DIRECTORY_REBUILT,
  HOST_DIRECTORY_REBUILT,
  BAD_SECTOR,
  CRASH_DURING_REPAIR,
  CRASH_WHILE_SETTING_ASIDE,
  CRASH_WHILE_CREATING_REPLICAS,
  CRASH_WHILE_REPLACING,
  REBUILD_DURING_REBUILD,
  START_FAILED_ON_READ_ERROR;

  @Override
  public List<FaultArea> needs() {
    return List.of(FaultArea.values());
  }
}
