package io.bowline.raft.runtime.exec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests that only the earliest deadline is scheduled and that the timer never fires early. */
class DeadlineTimerTest {
  private final ManualEnvironment world = new ManualEnvironment();
  private final long start = world.nanoTime();
  private final List<Long> rang = new ArrayList<>();
  private final DeadlineTimer alarm =
      new DeadlineTimer(
          world,
          world.executor(NodeEnvironment.Stage.RAFT)::execute,
          () -> rang.add(world.nanoTime() - start));

  @Test
  void theEarliestDeadlineCounts() {
    alarm.by(DeadlineTimer.NEVER);
    assertThat(world.timers()).isZero();
    LongStream.of(30, 10, 20).forEach(after -> alarm.by(start + after));
    assertThat(world.timers()).isOne();

    world.pass(100);
    alarm.by(start + 150);
    world.pass(100);

    assertThat(rang).containsExactly(10L, 150L);
  }

  @Test
  void aTimerThatWasCancelledTooLateDoesNotRingForTheNextOne() {
    world.standing.add(NodeEnvironment.Stage.RAFT);
    alarm.by(start + 10);
    world.pass(10);
    alarm.cancel();
    alarm.by(start + 50);

    world.standing.clear();
    world.pass(20);
    alarm.by(start + 70);
    world.pass(100);

    assertThat(rang).containsExactly(50L);
  }
}
