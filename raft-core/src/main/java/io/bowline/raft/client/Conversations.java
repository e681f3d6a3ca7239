package io.bowline.raft.client;

import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The conversations of one client: the one that looks for the leader, and, if it has a nearest
 * node, another one for the reads that any member serves. They share the budget and the founding.
 */
final class Conversations {
  private final Conversation main;
  private final @Nullable Conversation near;

  Conversations(
      ClientLimits limits,
      ClientTransport transport,
      ClientLoop loop,
      ClientEnvironment environment,
      Budget budget,
      ClientCounters counters) {
    RandomGenerator random = environment.random();
    long now = environment.nanoTime();
    Pinned pinned = new Pinned();
    Route toLeader = new Route(limits, null, transport, loop, random, counters, now);
    this.main = new Conversation(limits, toLeader, pinned, budget, counters, random);
    String nearest = limits.readFrom();
    if (nearest == null) {
      this.near = null;
    } else {
      Home home = new Home(nearest, limits.attemptTimeoutNanos());
      Route toHome = new Route(limits, home, transport, loop, random, counters, now);
      this.near = new Conversation(limits, toHome, pinned.sibling(), budget, counters, random);
    }
  }

  Conversation of(Call call) {
    return near == null || call.needsLeader() ? main : near;
  }

  Conversation of(Link link) {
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

  List<Call> takeEnded() {
    List<Call> ended = main.takeEnded();
    List<Call> reads = near == null ? List.of() : near.takeEnded();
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

  /** What the one throws does not keep the other's callers waiting. */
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
