package io.bowline.raft.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.runtime.exec.DeadlineTimer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class NoLeaderWarningTimerTest {
  private static final long SECOND = 1_000_000_000L;

  private final List<Long> warnings = new ArrayList<>();

  private void checkEachSecond(
      NoLeaderWarningTimer timer, boolean lacksLeader, long from, long to) {
    for (long second = from; second <= to; second++) {
      timer.check(lacksLeader, second * SECOND);
    }
  }

  @Test
  void warnsAfterFiveSecondsAndThenEveryMinute() {
    checkEachSecond(new NoLeaderWarningTimer(SECOND, warnings::add), true, -10, 120);

    assertThat(warnings).containsExactly(5L, 65L, 125L);
  }

  @Test
  void learningOfALeaderRestartsTheDelayBeforeTheWarning() {
    NoLeaderWarningTimer timer = new NoLeaderWarningTimer(SECOND, warnings::add);

    checkEachSecond(timer, true, 0, 4);
    checkEachSecond(timer, false, 5, 100);
    checkEachSecond(timer, true, 101, 106);

    assertThat(warnings).containsExactly(5L);
  }

  @Test
  void waitsAtLeastThreeElectionTimeouts() {
    NoLeaderWarningTimer timer = new NoLeaderWarningTimer(10 * SECOND, warnings::add);

    assertThat(timer.check(true, 0)).isEqualTo(30 * SECOND);
    assertThat(timer.check(false, SECOND)).isEqualTo(DeadlineTimer.NEVER);
  }
}
