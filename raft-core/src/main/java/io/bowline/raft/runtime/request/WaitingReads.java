package io.bowline.raft.runtime.request;

import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Reads that the leader has confirmed and that wait for an index to be applied (thesis §6.4). The
 * raft stage adds them, the apply stage answers them: first come, first served, and no more in one
 * turn than leave the state machine time to apply.
 */
public final class WaitingReads {
  private static final int MOST_OF_A_TURN = 2_048;

  /** So many at most are answered between two looks at the clock. */
  private static final int MOST_OF_A_LOOK = 16;

  private static final long MOST_BYTES_OF_A_TURN = 1 << 20;

  /** Reads that wait for one index; those of them that are left. */
  public static final class Ready {
    private final Iterator<? extends Query> queries;
    private final long index;

    Ready(Iterable<? extends Query> queries, long index) {
      this.queries = queries.iterator();
      this.index = index;
    }
  }

  private final NodeEnvironment environment;
  private final ApplyDelayEstimator pace;
  private final CompletionBatch outcomes;
  private final ConcurrentLinkedQueue<Ready> incoming = new ConcurrentLinkedQueue<>();
  private volatile boolean someAreLeft;

  /** Confined to the apply stage. */
  private final ArrayDeque<Ready> waiting = new ArrayDeque<>();

  public WaitingReads(
      NodeEnvironment environment, ApplyDelayEstimator pace, CompletionBatch outcomes) {
    this.environment = environment;
    this.pace = pace;
    this.outcomes = outcomes;
  }

  /** Any thread. */
  public void add(Ready ready) {
    incoming.add(ready);
  }

  /** Whether the apply stage has not looked at some, or was stopped by its share of a turn. */
  public boolean wantsTurn() {
    return someAreLeft || !incoming.isEmpty();
  }

  /** Takes in what came since the last turn. */
  public void takeIn() {
    for (Ready next = incoming.poll(); next != null; next = incoming.poll()) {
      waiting.add(next);
    }
  }

  /** Answers a turn's share of those whose index is applied. */
  public void answer(long lastApplied) {
    someAreLeft = false;
    if (isNextReady(lastApplied)) {
      long started = environment.nanoTime();
      pace.begins(started);
      int answered = answer(lastApplied, started);
      pace.answered(answered, environment.nanoTime());
    }
  }

  private boolean isNextReady(long lastApplied) {
    Ready next = waiting.peek();
    return next != null && next.index <= lastApplied;
  }

  /**
   * How many were answered. Each query is foreign code, and nobody knows how long it takes: the
   * clock is looked at behind the first one, and more rarely while they are fast.
   */
  private int answer(long lastApplied, long startedNanos) {
    int answered = 0;
    int look = 1;
    long bytes = 0;
    while (isNextReady(lastApplied)) {
      Ready ready = waiting.element();
      while (ready.queries.hasNext()) {
        boolean isOver = answered == MOST_OF_A_TURN || bytes > MOST_BYTES_OF_A_TURN;
        if (answered == look) {
          look += Math.min(look, MOST_OF_A_LOOK);
          isOver |= ApplyDelayEstimator.isOver(startedNanos, environment.nanoTime());
        }
        if (isOver) {
          someAreLeft = true;
          return answered;
        }
        bytes += outcomes.answer(ready.queries.next(), lastApplied);
        UserCodeGuard.clean("the state machine's query");
        answered++;
      }
      waiting.remove();
    }
    return answered;
  }
}
