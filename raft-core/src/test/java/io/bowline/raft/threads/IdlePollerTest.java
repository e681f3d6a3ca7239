package io.bowline.raft.threads;

import static io.bowline.raft.threads.IdlePoller.MAX_PAUSE_NANOS;
import static io.bowline.raft.threads.IdlePoller.MIN_PAUSE_NANOS;
import static io.bowline.raft.threads.IdlePoller.MIN_SCORE;
import static io.bowline.raft.threads.IdlePoller.RECOVERY_NANOS;
import static io.bowline.raft.threads.IdlePoller.SLOW_YIELD_NANOS;
import static io.bowline.raft.threads.IdlePoller.WINDOW_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests when a thread polls, on a manual clock that overflows during each test. */
class IdlePollerTest {
  private static final long STEP_NANOS = 100_000;
  private static final long HEARTBEAT_NANOS = 100_000_000;

  private long now = Long.MAX_VALUE - WINDOW_NANOS;

  /** The time between two readings of the clock, which is how long a yield appears to take. */
  private long yieldNanos;

  private final IdlePoller poller = new IdlePoller(() -> now += yieldNanos);

  /** Lets the time pass, handles some work, and returns whether the thread then polls. */
  private boolean pollsAfterWork(long nanos) {
    now += nanos;
    poller.onWork();
    return poller.tryYield();
  }

  private void workSteadily(long nanos) {
    for (long passed = 0; passed < nanos; passed += STEP_NANOS) {
      pollsAfterWork(STEP_NANOS);
    }
  }

  /** Makes one yield slow, and returns how long a busy thread then goes without polling. */
  private long pauseAfterSlowYield() {
    yieldNanos = SLOW_YIELD_NANOS;
    poller.tryYield();
    yieldNanos = 0;
    long began = now;
    while (!pollsAfterWork(STEP_NANOS)) {
      assertThat(now - began).isLessThan(2 * MAX_PAUSE_NANOS);
    }
    return now - began;
  }

  @Test
  void pollsOnlyAfterARunOfFrequentWork() {
    for (int work = 1; work < MIN_SCORE; work++) {
      assertThat(pollsAfterWork(STEP_NANOS)).isFalse();
    }

    assertThat(pollsAfterWork(STEP_NANOS)).isTrue();
  }

  @Test
  void sleepsWhenTheWindowEnds() {
    workSteadily(RECOVERY_NANOS);

    now += WINDOW_NANOS - 1;
    assertThat(poller.tryYield()).isTrue();
    now++;
    assertThat(poller.tryYield()).isFalse();
  }

  @Test
  void keepsPollingAfterOneLongWait() {
    workSteadily(RECOVERY_NANOS);

    assertThat(pollsAfterWork(10 * WINDOW_NANOS)).isTrue();
  }

  @Test
  void heartbeatsAndTheirRepliesDoNotKeepAThreadPolling() {
    workSteadily(RECOVERY_NANOS);

    for (int heartbeat = 0; heartbeat < 100; heartbeat++) {
      boolean polled = pollsAfterWork(HEARTBEAT_NANOS);
      for (int reply = 0; reply < 6; reply++) {
        polled |= pollsAfterWork(STEP_NANOS);
      }
      if (heartbeat >= 4) {
        assertThat(polled).as("polled at heartbeat %d", heartbeat).isFalse();
      }
    }
  }

  @Test
  void pauseDoublesUpToItsLimitWhileTheCoreStaysBusy() {
    workSteadily(RECOVERY_NANOS);

    for (long pause = MIN_PAUSE_NANOS; pause < MAX_PAUSE_NANOS; pause *= 2) {
      assertThat(pauseAfterSlowYield()).isEqualTo(pause);
    }
    assertThat(pauseAfterSlowYield()).isEqualTo(MAX_PAUSE_NANOS);
    assertThat(pauseAfterSlowYield()).isEqualTo(MAX_PAUSE_NANOS);
  }

  @Test
  void pauseIsShortAgainAfterTheCoreWasFree() {
    workSteadily(RECOVERY_NANOS);
    pauseAfterSlowYield();
    assertThat(pauseAfterSlowYield()).isGreaterThan(MIN_PAUSE_NANOS);

    workSteadily(RECOVERY_NANOS);

    assertThat(pauseAfterSlowYield()).isEqualTo(MIN_PAUSE_NANOS);
  }
}
