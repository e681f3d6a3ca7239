package io.bowline.raft.core;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Reach;
import io.bowline.raft.model.Refusal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/// Tracks callers that wait on the leader until a majority of voters, or all of them, have applied
/// an index. Followers report their applied index in heartbeat replies. Each watch uses the
/// membership that was effective when it was registered.
final class AppliedIndexWatches {

  private record Waiting(long ticket, long index, long deadline) {}

  /// The waiting callers that use the same membership and need the same voters ([Reach]: a majority
  /// or all), ordered by the index that they wait for.
  private final class WatchGroup {
    final Reach reach;
    final long membershipIndex = state.members.effectiveIndex();
    final Membership membership = state.members.effective();
    final List<@Nullable FollowerProgress> peers = replicator.bySlot();
    final PriorityQueue<Waiting> waiting =
        new PriorityQueue<>(
            Comparator.comparingLong(Waiting::index).thenComparingLong(Waiting::ticket));

    WatchGroup(Reach reach) {
      this.reach = reach;
    }

    long appliedIndex() {
      long[] applied = new long[peers.size()];
      long lowest = Long.MAX_VALUE;
      for (int slot = 0; slot < applied.length; slot++) {
        FollowerProgress peer = peers.get(slot);
        applied[slot] = peer == null ? state.applied() : peer.applied();
        if (membership.members().get(slot).role().votes()) {
          lowest = Math.min(lowest, applied[slot]);
        }
      }
      return reach == Reach.ALL_VOTERS ? lowest : Quorum.quorumValue(membership, applied);
    }
  }

  private final CoreState state;
  private final Replicator replicator;
  private final List<WatchGroup> groups = new ArrayList<>();

  AppliedIndexWatches(CoreState state, Replicator replicator) {
    this.state = state;
    this.replicator = replicator;
  }

  void add(Input.Watch watch) {
    groupFor(watch.reach())
        .waiting
        .add(new Waiting(watch.ticket(), watch.index(), state.now() + watch.withinNanos()));
    completeSatisfied();
  }

  private WatchGroup groupFor(Reach reach) {
    for (WatchGroup group : groups) {
      if (group.reach == reach && group.membershipIndex == state.members.effectiveIndex()) {
        return group;
      }
    }
    WatchGroup first = new WatchGroup(reach);
    groups.add(first);
    return first;
  }

  boolean isEmpty() {
    return groups.isEmpty();
  }

  /// Completes the watches whose index enough voters have applied.
  void completeSatisfied() {
    for (int i = groups.size() - 1; i >= 0; i--) {
      WatchGroup group = groups.get(i);
      long reached = group.appliedIndex();
      while (!group.waiting.isEmpty() && group.waiting.element().index() <= reached) {
        state.emit(new Effect.Watched(group.waiting.remove().ticket()));
      }
      if (group.waiting.isEmpty()) {
        groups.remove(i);
      }
    }
  }

  /// Fails the waiting callers whose deadline could pass before this method runs again, one
  /// heartbeat later. Failing them slightly early lets the leader report the index applied so far;
  /// otherwise they would see only a timeout.
  void checkDeadlines() {
    completeSatisfied();
    long nextCheck = state.now() + 2 * state.config.heartbeatNanos();
    for (WatchGroup group : groups) {
      long reached = group.appliedIndex();
      group.waiting.stream()
          .filter(watch -> watch.deadline() <= nextCheck)
          .forEach(
              watch -> state.refuse(watch.ticket(), new Refusal.NotYet(watch.index(), reached)));
      group.waiting.removeIf(watch -> watch.deadline() <= nextCheck);
    }
  }

  void refuseAll() {
    for (WatchGroup group : groups) {
      group.waiting.forEach(watch -> state.refuse(watch.ticket(), new Refusal.NotLeader()));
    }
    groups.clear();
  }
}
