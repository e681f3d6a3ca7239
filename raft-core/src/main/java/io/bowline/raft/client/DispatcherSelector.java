package io.bowline.raft.client;

import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Routes each call or connection event to its dispatcher. One dispatcher follows the leader. If
 * {@code readFrom} is set, a second handles reads that any member can serve. Both share the
 * in-flight limits and the pinned bootstrap ID. Owned by the client loop.
 */
final class DispatcherSelector {
  private final RequestDispatcher main;
  private final @Nullable RequestDispatcher near;

  DispatcherSelector(
      ClientLimits limits,
      ClientTransport transport,
      ClientLoop loop,
      ClientEnvironment environment,
      InFlightLimiter budget,
      ClientCounters counters) {
    RandomGenerator random = environment.random();
    long now = environment.nanoTime();
    PinnedGroupIdentity pinned = new PinnedGroupIdentity();
    ConnectionRouter toLeader =
        new ConnectionRouter(limits, null, transport, loop, random, counters, now);
    this.main = new RequestDispatcher(limits, toLeader, pinned, budget, counters, random);
    String nearest = limits.readFrom();
    if (nearest == null) {
      this.near = null;
    } else {
      PreferredReadNode home = new PreferredReadNode(nearest, limits.attemptTimeoutNanos());
      ConnectionRouter toHome =
          new ConnectionRouter(limits, home, transport, loop, random, counters, now);
      this.near = new RequestDispatcher(limits, toHome, pinned.sibling(), budget, counters, random);
    }
  }

  RequestDispatcher of(PendingCall call) {
    return near == null || call.needsLeader() ? main : near;
  }

  RequestDispatcher of(NodeConnection link) {
    return near == null || !link.isForReads ? main : near;
  }

  void begin(long nowNanos) {
    main.begin(nowNanos);
    if (near != null) {
      near.begin(nowNanos);
    }
  }

  void proceed() {
    main.proceed();
    if (near != null) {
      near.proceed();
    }
  }

  long untilNextNanos() {
    return Math.min(main.untilNextNanos(), near == null ? Long.MAX_VALUE : near.untilNextNanos());
  }

  List<PendingCall> takeEnded() {
    List<PendingCall> ended = main.takeEnded();
    List<PendingCall> reads = near == null ? List.of() : near.takeEnded();
    if (ended.isEmpty()) {
      return reads;
    }
    if (!reads.isEmpty()) {
      ended.addAll(reads);
    }
    return ended;
  }

  void close(String because) {
    main.close(because);
    if (near != null) {
      near.close(because);
    }
  }

  /** Aborts both dispatchers, even if the first throws, so that no caller is left waiting. */
  void breakOff(String because) {
    try {
      main.breakOff(because);
    } finally {
      if (near != null) {
        near.breakOff(because);
      }
    }
  }

  boolean isOver() {
    return main.isOver() && (near == null || near.isOver());
  }
}
