package io.bowline.raft.threads;

import java.util.function.LongSupplier;

/**
 * Decides whether a thread without work polls or sleeps, in low-latency mode. Waking a sleeping
 * core is slow on many virtual machines, and a polling thread keeps its core awake.
 *
 * <ol>
 *   <li>A thread polls only if it has recently found work many times in quick succession.
 *       Heartbeats are too rare for that, so an idle node sleeps.
 *   <li>It polls for a short window, and yields the core before each look.
 *   <li>A slow yield shows that another thread needs the core. A sleeping thread would preempt that
 *       one when woken, whereas a polling thread waits for its turn. Polling therefore pauses, for
 *       twice as long each time that the core is soon busy again.
 * </ol>
 *
 * <p>Polling is never needed for correctness: the caller must still sleep in a way that misses no
 * wake-up. Owned by one thread.
 */
public final class IdlePoller {
  static final long WINDOW_NANOS = 2_000_000;
  static final long SLOW_YIELD_NANOS = 1_000_000;
  static final long MIN_PAUSE_NANOS = 4_000_000;
  static final long MAX_PAUSE_NANOS = 1_000_000_000;

  /** After this long without a slow yield, the next pause is the shortest again. */
  static final long RECOVERY_NANOS = 50_000_000;

  static final int MIN_SCORE = 16;
  private static final int MAX_SCORE = 4 * MIN_SCORE;

  private final LongSupplier clock;

  /** Rises by one for work that follows the last within a window, and halves for other work. */
  private int score;

  private boolean idle;
  private long idleSince;
  private long pauseNanos = MIN_PAUSE_NANOS;
  private long pausedUntil;

  /** Creates a poller that reads the time in nanoseconds from {@code clock}. */
  public IdlePoller(LongSupplier clock) {
    this.clock = clock;
    this.idleSince = clock.getAsLong();
    this.pausedUntil = idleSince - RECOVERY_NANOS;
  }

  /** Records that the thread has found work. */
  public void onWork() {
    idle = false;
  }

  /**
   * Called whenever the thread finds no work.
   *
   * @return true after yielding, if the thread should look again. False if it should sleep; its
   *     wake-up then counts as work
   */
  public boolean tryYield() {
    long now = clock.getAsLong();
    if (!idle) {
      score = now - idleSince < WINDOW_NANOS ? Math.min(score + 1, MAX_SCORE) : score / 2;
      idleSince = now;
    }
    idle = score >= MIN_SCORE && now - idleSince < WINDOW_NANOS && now - pausedUntil >= 0;
    if (idle) {
      yieldFrom(now);
    }
    return idle;
  }

  @SuppressWarnings("ThreadPriorityCheck") // Correctness does not depend on the yield.
  private void yieldFrom(long began) {
    Thread.yield();
    long now = clock.getAsLong();
    if (now - began >= SLOW_YIELD_NANOS) {
      pauseNanos =
          began - pausedUntil < RECOVERY_NANOS
              ? Math.min(2 * pauseNanos, MAX_PAUSE_NANOS)
              : MIN_PAUSE_NANOS;
      pausedUntil = now + pauseNanos;
    }
  }
}
