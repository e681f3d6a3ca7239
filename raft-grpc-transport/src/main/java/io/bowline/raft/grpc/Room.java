package io.bowline.raft.grpc;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The part of a host's {@link TransportBudget} that one kind of connections holds: the clients', or
 * that of peers and operators. Over the budget of bytes, connections with more than an even share
 * are not read, but for one at a time, so that messages become whole; of those that stand still for
 * five seconds ({@link Standstills}) one after the other is closed. Safe from any thread.
 */
final class Room {
  private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final int LEAST_REQUESTS = 16;

  final AtomicLong received = new AtomicLong();
  final AtomicLong unsent = new AtomicLong();

  /** The part of {@link #received} that came in turns. */
  final AtomicLong lent = new AtomicLong();

  /** Streams with requests that are not answered. */
  final AtomicInteger busy = new AtomicInteger();

  private final TransportBudget budget;
  private final Scheduler timer;
  private final Set<Visit> visits = ConcurrentHashMap.newKeySet();
  private final AtomicInteger streams = new AtomicInteger();
  private final AtomicBoolean sweeps = new AtomicBoolean();

  /**
   * The one that is read beyond its share until a message of it is whole; written under this lock.
   */
  private volatile @Nullable Holdings turn;

  private final Set<Holdings> waiting = new LinkedHashSet<>();

  /** Of the timer's thread. */
  private final Standstills<Visit> standstills = new Standstills<>();

  Room(TransportBudget budget, Scheduler timer) {
    this.budget = budget;
    this.timer = timer;
  }

  synchronized boolean enter(Visit visit) {
    return visits.size() < budget.connections() && visits.add(visit);
  }

  void leave(Visit visit) {
    visits.remove(visit);
  }

  int connections() {
    return visits.size();
  }

  int streams() {
    return streams.get();
  }

  /** Counts one, 1 or -1; false if there are as many as may be. */
  boolean streams(int more) {
    if (streams.addAndGet(more) > budget.streams() && more > 0) {
      streams.decrementAndGet();
      return false;
    }
    return true;
  }

  /** How many requests of one stream may be unanswered. */
  int requestShare() {
    return Math.max(LEAST_REQUESTS, budget.requests() / Math.max(1, busy.get()));
  }

  /** Whether a connection that holds so much of what it has sent is to be read no further. */
  boolean isOverReceived(long its) {
    return isOver(received.get(), budget.bytes(), its);
  }

  /**
   * Whether one that is over its share is read all the same; if it has to wait, it is made to look
   * again when its turn has come.
   */
  synchronized boolean takeTurn(Holdings of, long its) {
    if (turn == null) {
      turn = of;
    }
    if (turn != of) {
      waiting.add(of);
      return false;
    }
    // Shares are read whatever the room holds, and may add a whole budget to a full room: a turn
    // has room for the largest message all the same, or none would become whole.
    return its <= budget.bytes()
        && Math.min(lent.get(), received.get() - budget.bytes()) <= Bounds.INBOUND_BYTES;
  }

  boolean isTurnOf(Holdings one) {
    return turn == one;
  }

  /** If it has the turn. */
  void passTurn(Holdings of) {
    if (turn == of) {
      Holdings next;
      synchronized (this) {
        next = waiting.isEmpty() ? null : waiting.iterator().next();
        waiting.remove(next);
        turn = next;
      }
      if (next != null) {
        next.lookAgain();
      }
    }
  }

  /** Whether no answer is to be made for one that has not read so much. */
  boolean isOverUnsent(long its) {
    return isOver(unsent.get(), mostUnsent(), its);
  }

  long mostUnsent() {
    return budget.bytes() / 2;
  }

  private boolean isOver(long all, long allowed, long its) {
    if (all <= allowed) {
      return false;
    }
    if (sweeps.compareAndSet(false, true)) {
      timer.after(SWEEP_NANOS, this::sweep);
    }
    return its > allowed / Math.max(1, visits.size());
  }

  /** It comes again while somebody finds the room over its budget. */
  private void sweep() {
    sweeps.set(false);
    Map<Visit, Standstills.Seen> all = new HashMap<>();
    for (Visit visit : visits) {
      Holdings holds = visit.holdings();
      all.put(visit, holds.seen());
      if (holds.isPaused()) {
        holds.lookAgain();
      }
    }
    standstills.sweep(all).ifPresent(Visit::stalls);
  }
}
