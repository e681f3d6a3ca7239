package io.bowline.raft.core;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Reach;
import io.bowline.raft.model.Refusal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Tracks callers that wait on the leader until a majority of voters, or all of them, have applied
 * an index. Followers report their applied index in heartbeat replies. Each watch uses the
 * membership that was effective when it was registered.
 */
final class AppliedIndexWatches {

  private record Waiting(long ticket, long index, long deadline) {}

  /** Watches that share a membership and a {@link Reach}, ordered by index. */
  private final class Kind {
    final Reach reach;
    final long membershipIndex = state.members.effectiveIndex();
    final Membership membership = state.members.effective();
    final List<@Nullable FollowerProgress> peers = replicator.bySlot();
    final PriorityQueue<Waiting> waiting =
        new PriorityQueue<>(
            Comparator.comparingLong(Waiting::index).thenComparingLong(Waiting::ticket));

    Kind(Reach reach) {
      this.reach = reach;
    }

    long reached() {
      long[] applied = new long[peers.size()];
      long least = Long.MAX_VALUE;
      for (int slot = 0; slot < applied.length; slot++) {
        FollowerProgress peer = peers.get(slot);
        applied[slot] = peer == null ? state.applied() : peer.applied();
        if (membership.members().get(slot).role().votes()) {
          least = Math.min(least, applied[slot]);
        }
      }
      return reach == Reach.ALL_VOTERS ? least : Quorum.agreedIndex(membership, applied);
    }
  }

  private final CoreState state;
  private final Replicator replicator;
  private final List<Kind> kinds = new ArrayList<>();

  AppliedIndexWatches(CoreState state, Replicator replicator) {
    this.state = state;
    this.replicator = replicator;
  }

  void add(Input.Watch watch) {
    kind(watch.reach())
        .waiting
        .add(new Waiting(watch.ticket(), watch.index(), state.now() + watch.withinNanos()));
    look();
  }

  private Kind kind(Reach reach) {
    for (Kind kind : kinds) {
      if (kind.reach == reach && kind.membershipIndex == state.members.effectiveIndex()) {
        return kind;
      }
    }
    Kind first = new Kind(reach);
    kinds.add(first);
    return first;
  }

  boolean isEmpty() {
    return kinds.isEmpty();
  }

  /** Completes the watches whose index enough voters have applied. */
  void look() {
    for (int i = kinds.size() - 1; i >= 0; i--) {
      Kind kind = kinds.get(i);
      long reached = kind.reached();
      while (!kind.waiting.isEmpty() && kind.waiting.element().index() <= reached) {
        state.ask(new Effect.Watched(kind.waiting.remove().ticket()));
      }
      if (kind.waiting.isEmpty()) {
        kinds.remove(i);
      }
    }
  }

  /**
   * Fails the watches that could expire before the next heartbeat's check. Failing slightly early
   * gives the caller the index reached so far instead of a bare timeout.
   */
  void timePassed() {
    look();
    long nextLook = state.now() + 2 * state.config.heartbeatNanos();
    for (Kind kind : kinds) {
      long reached = kind.reached();
      kind.waiting.stream()
          .filter(watch -> watch.deadline() <= nextLook)
          .forEach(
              watch -> state.refuse(watch.ticket(), new Refusal.NotYet(watch.index(), reached)));
      kind.waiting.removeIf(watch -> watch.deadline() <= nextLook);
    }
  }

  void refuseAll() {
    for (Kind kind : kinds) {
      kind.waiting.forEach(watch -> state.refuse(watch.ticket(), new Refusal.NotLeader()));
    }
    kinds.clear();
  }
}
