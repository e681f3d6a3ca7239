package io.bowline.raft.model;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/// The progress or result of replacing the replicas that a host has lost.
///
/// @param isDone whether the peers have answered and no group lists a lost replica any longer
/// @param replaced the number of groups that are done, including those that needed no change
/// @param groups the number of groups in which the peers list this host; 0 until a peer answers
/// @param problems for each remaining group, what it is waiting for or why it failed
public record HostReplacement(
    boolean isDone, int replaced, int groups, Map<GroupId, String> problems) {
  /// Copies the problems, sorted by group ID.
  public HostReplacement {
    problems = Collections.unmodifiableMap(new TreeMap<>(problems));
  }
}
