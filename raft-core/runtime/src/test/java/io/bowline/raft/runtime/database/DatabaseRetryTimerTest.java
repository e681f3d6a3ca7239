package io.bowline.raft.runtime.database;

import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.runtime.exec.ManualEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

class DatabaseRetryTimerTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private boolean hasLeader;
  private final DatabaseRetryTimer timer =
      new DatabaseRetryTimer(environment, () -> {}, () -> hasLeader);

  /// Polls once a second until the condition holds, or for 100 s.
  private int secondsUntil(BooleanSupplier condition) {
    int seconds = 0;
    for (; !condition.getAsBoolean() && seconds < 100; seconds++) {
      environment.advance(SECOND);
      timer.poll();
    }
    return seconds;
  }

  @Test
  void delayOfARetryDoublesUpToItsLimit() {
    List<Integer> delays = new ArrayList<>();
    for (int retry = 0; retry < 5; retry++) {
      timer.start();
      delays.add(secondsUntil(timer::takeRetry));
    }

    assertThat(delays).containsExactly(5, 10, 20, 30, 30);
  }

  @Test
  void retryWaitsWhileThereIsALeader() {
    hasLeader = true;
    timer.start();
    assertThat(secondsUntil(timer::takeRetry)).isEqualTo(100);

    hasLeader = false;
    assertThat(secondsUntil(timer::takeRetry)).isEqualTo(5);
  }

  @Test
  void failedRestoresPauseForLongerAndEndAfterTenMinutes() {
    List<Integer> pauses = new ArrayList<>();
    while (pauses.size() < 100 && timer.tryPauseRestoring()) {
      pauses.add(secondsUntil(() -> !timer.pausesRestoring()));
    }

    assertThat(pauses).startsWith(5, 10, 20, 30, 30).hasSize(22);
    timer.onRestored();
    assertThat(timer.tryPauseRestoring()).isTrue();
  }
}
