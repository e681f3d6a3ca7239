package io.bowline.raft;

import io.bowline.raft.model.GroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The groups that were opened lately, and how many of them look for a leader. One that loses its
 * leader soon counts again: the hosts have more to do than they can. Not safe for several threads.
 */
final class StartupElectionTracker {
  /** So long a group has had its leader before it is forgotten. */
  static final long SETTLED_NANOS = 2_000_000_000L;

  /** When for so long no group has found its first leader or a quorum, their peers are down. */
  static final long PATIENCE_NANOS = 4_000_000_000L;

  /** The same from then on, until one finds a leader. */
  static final long ALONE_NANOS = 1_600_000_000L;

  /** The same where a quorum of hosts answers: they are busy, or do not have these groups. */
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

  /** Looks at each: how many have no leader, and are waited for. */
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
