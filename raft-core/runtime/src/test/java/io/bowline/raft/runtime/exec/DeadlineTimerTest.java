package io.bowline.raft.runtime.exec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Tests that only the earliest deadline is scheduled and that the timer never fires early.
class DeadlineTimerTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private final long start = environment.nanoTime();
  private final List<Long> firedAt = new ArrayList<>();
  private final DeadlineTimer timer =
      new DeadlineTimer(
          environment,
          environment.executor(NodeEnvironment.Stage.RAFT)::execute,
          () -> firedAt.add(environment.nanoTime() - start));

  @Test
  void firesAtEarliestDeadline() {
    timer.fireBy(DeadlineTimer.NEVER);
    assertThat(environment.timers()).isZero();
    LongStream.of(30, 10, 20).forEach(after -> timer.fireBy(start + after));
    assertThat(environment.timers()).isOne();

    environment.advance(100);
    timer.fireBy(start + 150);
    environment.advance(100);

    assertThat(firedAt).containsExactly(10L, 150L);
  }

  @Test
  void timerThatWasCancelledTooLateDoesNotTriggerTheNextDeadlineEarly() {
    environment.paused.add(NodeEnvironment.Stage.RAFT);
    timer.fireBy(start + 10);
    environment.advance(10);
    timer.cancel();
    timer.fireBy(start + 50);

    environment.paused.clear();
    environment.advance(20);
    timer.fireBy(start + 70);
    environment.advance(100);

    assertThat(firedAt).containsExactly(50L);
  }
}
