package io.bowline.raft;

import io.bowline.raft.model.GroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Counts the recently opened groups that have no leader, so that {@link PacedGroupOpener} can limit
 * concurrent elections. A group that soon loses its leader is counted again, because that indicates
 * overloaded hosts. If no group finds its first leader within a timeout, all tracked groups are
 * dropped so that opening continues.
 *
 * <p>Not thread-safe.
 */
final class StartupElectionTracker {
  /** A group is no longer tracked after it has had a leader for this long. */
  static final long SETTLED_NANOS = 2_000_000_000L;

  /**
   * If no group finds a first leader or reaches a quorum of hosts for this long, the peers are
   * presumed down.
   */
  static final long PATIENCE_NANOS = 4_000_000_000L;

  /**
   * The shorter timeout that applies while peers are presumed down, until a group finds a leader.
   */
  static final long ALONE_NANOS = 1_600_000_000L;

  /**
   * The longer timeout that applies if a quorum of hosts responds. They are busy or have not opened
   * these groups.
   */
  static final long BUSY_NANOS = 20_000_000_000L;

  private static final class Opened {
    final GroupId group;
    long leaderlessNanos;
    boolean hasHadLeader;

    Opened(GroupId group, long nowNanos) {
      this.group = group;
      this.leaderlessNanos = nowNanos;
    }
  }

  private final Predicate<GroupId> hasLeader;
  private final Predicate<GroupId> reachesQuorum;
  private final List<Opened> groups = new ArrayList<>();
  private long progressNanos;
  private long patienceNanos = PATIENCE_NANOS;

  StartupElectionTracker(
      Predicate<GroupId> hasLeader, Predicate<GroupId> reachesQuorum, long nowNanos) {
    this.reachesQuorum = reachesQuorum;
    this.hasLeader = hasLeader;
    this.progressNanos = nowNanos;
  }

  void add(GroupId group, long nowNanos) {
    groups.add(new Opened(group, nowNanos));
  }

  /** Polls the tracked groups and returns how many are still expected to find a leader. */
  int electing(long nowNanos) {
    int electing = 0;
    for (Opened one : groups) {
      if (!hasLeader.test(one.group)) {
        one.leaderlessNanos = nowNanos;
        electing++;
        if (patienceNanos < BUSY_NANOS && reachesQuorum.test(one.group)) {
          patienceNanos = BUSY_NANOS;
        }
      } else if (!one.hasHadLeader) {
        one.hasHadLeader = true;
        progressNanos = nowNanos;
        patienceNanos = PATIENCE_NANOS;
      }
    }
    if (nowNanos - progressNanos > patienceNanos) {
      patienceNanos = ALONE_NANOS;
      groups.clear();
      progressNanos = nowNanos;
      return 0;
    }
    groups.removeIf(one -> nowNanos - one.leaderlessNanos > SETTLED_NANOS);
    return electing;
  }
}
