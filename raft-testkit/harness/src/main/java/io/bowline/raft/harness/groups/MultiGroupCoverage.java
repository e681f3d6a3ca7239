package io.bowline.raft.harness.groups;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Rare events that simulations of hosts with many Raft groups are meant to provoke.
public enum MultiGroupCoverage implements Mark {
  MANY_GROUPS_RAN,
  LEADERS_BEFORE_A_TIMEOUT,
  CALL_TO_A_GROUP_AT_REST,
  LEADERSHIP_BALANCED,
  SHARED_SEGMENT_FREED,
  SHARED_LOG_POISONED,
  GROUP_MADE_ANEW,
  MEMBER_MOVED_TO_ANOTHER_HOST,
  REMOVED_REPLICA_DESTROYED,
  STALE_REQUEST_REFUSED,
  CHANGE_OF_A_GROUP_AT_REST,
  REST_WITHOUT_A_MEMBER;

  @Override
  public List<FaultArea> needs() {
    return List.of(FaultArea.values());
  }
}
