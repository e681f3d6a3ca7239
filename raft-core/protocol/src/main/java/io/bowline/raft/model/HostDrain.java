package io.bowline.raft.model;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/// The progress or result of draining a host.
///
/// @param isDone whether the host is drained and other hosts lead all groups in which it votes
/// @param groups the number of groups that are open on the host
/// @param problems for each remaining group, what it is waiting for
public record HostDrain(boolean isDone, int groups, Map<GroupId, String> problems) {
  /// Copies the problems, sorted by group ID.
  public HostDrain {
    problems = Collections.unmodifiableMap(new TreeMap<>(problems));
  }

  /// Counts the groups that are done, including those that the host did not lead.
  ///
  /// @return 0 to [#groups]
  public int drained() {
    return groups - problems.size();
  }
}
