package io.bowline.raft.host;

import io.bowline.raft.model.GroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// Counts the recently opened groups that have no leader, so that [PacedGroupOpener] can limit
/// concurrent elections. A group that soon loses its leader is counted again, because that
/// indicates overloaded hosts. If no group finds its first leader within a timeout, all tracked
/// groups are dropped so that opening continues.
///
/// Not thread-safe.
final class StartupElectionTracker {
  /// A group is no longer tracked after it has had a leader for this long.
  static final long SETTLED_NANOS = 2_000_000_000L;

  /// How long to wait for any recently opened group to find its first leader when no quorum of
  /// hosts responds. After that, the other hosts are presumed down and more groups are opened
  /// anyway.
  static final long DEFAULT_TIMEOUT_NANOS = 4_000_000_000L;

  /// How long to wait for a leader before opening more groups, once the other hosts are presumed
  /// down. This shorter timeout applies until some group finds a leader.
  static final long PEERS_DOWN_TIMEOUT_NANOS = 1_600_000_000L;

  /// How long to wait for a leader before opening more groups, if a quorum of hosts responds. The
  /// wait is longer because those hosts are only busy or have not opened these groups yet.
  static final long PEERS_BUSY_TIMEOUT_NANOS = 20_000_000_000L;

  private static final class TrackedGroup {
    final GroupId group;
    long lastLeaderlessNanos;
    boolean hasHadLeader;

    TrackedGroup(GroupId group, long nowNanos) {
      this.group = group;
      this.lastLeaderlessNanos = nowNanos;
    }
  }

  private final Predicate<GroupId> hasLeader;
  private final Predicate<GroupId> reachesQuorum;
  private final List<TrackedGroup> groups = new ArrayList<>();
  private long lastProgressNanos;
  private long timeoutNanos = DEFAULT_TIMEOUT_NANOS;

  StartupElectionTracker(
      Predicate<GroupId> hasLeader, Predicate<GroupId> reachesQuorum, long nowNanos) {
    this.reachesQuorum = reachesQuorum;
    this.hasLeader = hasLeader;
    this.lastProgressNanos = nowNanos;
  }

  void add(GroupId group, long nowNanos) {
    groups.add(new TrackedGroup(group, nowNanos));
  }

  /// Polls the tracked groups and returns how many are still expected to find a leader.
  int countLeaderless(long nowNanos) {
    int electing = 0;
    for (TrackedGroup one : groups) {
      if (!hasLeader.test(one.group)) {
        one.lastLeaderlessNanos = nowNanos;
        electing++;
        if (timeoutNanos < PEERS_BUSY_TIMEOUT_NANOS && reachesQuorum.test(one.group)) {
          timeoutNanos = PEERS_BUSY_TIMEOUT_NANOS;
        }
      } else if (!one.hasHadLeader) {
        one.hasHadLeader = true;
        lastProgressNanos = nowNanos;
        timeoutNanos = DEFAULT_TIMEOUT_NANOS;
      }
    }
    if (nowNanos - lastProgressNanos > timeoutNanos) {
      timeoutNanos = PEERS_DOWN_TIMEOUT_NANOS;
      groups.clear();
      lastProgressNanos = nowNanos;
      return 0;
    }
    groups.removeIf(one -> nowNanos - one.lastLeaderlessNanos > SETTLED_NANOS);
    return electing;
  }
}
