package io.bowline.raft.host.balance;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.ServingProblem;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Finds the hosts that store entries slowly, from the groups that this host leads (protocol.md
/// rule 38). Such a host looks able to serve in a quiet group until the next write, but would lead
/// it badly.
///
/// A host is slow while its log lags in one group, if it recently lagged in another one too. A slow
/// shared disk delays every group that writes, whereas one replica can lag for good for reasons of
/// its own.
///
/// Thread-safe.
final class SlowHostDetector {
  /// How long a lag counts as recent. A quiet group shows one only briefly after a write.
  private static final long RECENT_NANOS = 60_000_000_000L;

  /// By host and group, when a recent lag was last seen.
  private final Map<NodeId, Map<GroupId, Long>> laggedAt = new TreeMap<>();

  private final Set<NodeId> laggingInThisRound = new TreeSet<>();

  /// Records the voters that receive a group's entries but store them late. A learner may be
  /// catching up, and a follower that is being probed has not shown how fast it stores.
  synchronized void record(GroupId group, CoreStatus leader, long now) {
    for (CoreStatus.Replication peer : leader.peers()) {
      Member member = leader.effective().member(peer.to());
      if (member != null
          && member.role().votes()
          && peer.isReplicating()
          && peer.problem() == ServingProblem.LOG_LAGGING) {
        laggingInThisRound.add(member.id());
        laggedAt.computeIfAbsent(member.id(), _ -> new TreeMap<>()).put(group, now);
      }
    }
  }

  /// Returns the slow hosts, after each active group has been recorded once.
  synchronized Set<NodeId> endRound(long now) {
    laggedAt.values().forEach(groups -> groups.values().removeIf(at -> now - at > RECENT_NANOS));
    laggedAt.values().removeIf(Map::isEmpty);
    Set<NodeId> slow = new TreeSet<>(laggingInThisRound);
    slow.removeIf(host -> laggedAt.getOrDefault(host, Map.of()).size() < 2);
    laggingInThisRound.clear();
    return slow;
  }
}
