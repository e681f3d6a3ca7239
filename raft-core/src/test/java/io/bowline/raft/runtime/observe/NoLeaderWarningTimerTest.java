package io.bowline.raft.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.runtime.exec.DeadlineTimer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class NoLeaderWarningTimerTest {
  private static final long SECOND = 1_000_000_000L;

  private final List<Long> told = new ArrayList<>();

  private void look(NoLeaderWarningTimer watch, boolean lacksLeader, long from, long to) {
    for (long second = from; second <= to; second++) {
      watch.look(lacksLeader, second * SECOND);
    }
  }

  @Test
  void itSpeaksAfterFiveSecondsAndThenEachMinute() {
    look(new NoLeaderWarningTimer(SECOND, told::add), true, -10, 120);

    assertThat(told).containsExactly(5L, 65L, 125L);
  }

  @Test
  void aLeaderBetweenBeginsTheCountAnew() {
    NoLeaderWarningTimer watch = new NoLeaderWarningTimer(SECOND, told::add);

    look(watch, true, 0, 4);
    look(watch, false, 5, 100);
    look(watch, true, 101, 106);

    assertThat(told).containsExactly(5L);
  }

  @Test
  void slowElectionsGetThreeOfTheirTimeouts() {
    NoLeaderWarningTimer watch = new NoLeaderWarningTimer(10 * SECOND, told::add);

    assertThat(watch.look(true, 0)).isEqualTo(30 * SECOND);
    assertThat(watch.look(false, SECOND)).isEqualTo(DeadlineTimer.NEVER);
  }
}
