package io.bowline.raft.testkit.checks.calls;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.testkit.engine.Simulation;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Tests the detection of a caller that is rejected repeatedly while others are served.
class StarvationChecksTest {
  private static final int REFUSED = 0;
  private static final int SERVED = 1;
  private static final boolean QUERY = true;
  private static final Duration PAUSE = Duration.ofMillis(100);

  private final Simulation simulation = new Simulation(5);
  private final long[] attempts = {500_000_000L, 500_000_000L};
  private final StarvationChecks calls = new StarvationChecks(simulation, attempts);

  /// Rejects one caller and serves the other, ten times per second.
  private void starveFor(int seconds, Duration latency) {
    for (int i = 0; i < 10 * seconds; i++) {
      simulation.run(PAUSE);
      calls.served(SERVED, QUERY, simulation.now() - latency.toNanos());
      calls.refused(REFUSED, QUERY, simulation.now());
    }
  }

  @Test
  void detectsCallerRejectedWhileOthersAreServed() {
    starveFor(5, Duration.ofMillis(2));

    assertViolation("REFUSED_TOO_LONG", () -> starveFor(2, Duration.ofMillis(2)));
  }

  @Test
  void successfulCallResetsTheCountOfConsecutiveRejections() {
    starveFor(5, Duration.ofMillis(2));
    calls.served(REFUSED, QUERY, simulation.now());

    assertThatCode(() -> starveFor(5, Duration.ofMillis(2))).doesNotThrowAnyException();
  }

  @Test
  void detectsStarvedQueriesEvenIfTheCallersCommandsSucceed() {
    starveFor(5, Duration.ofMillis(2));
    calls.served(REFUSED, !QUERY, simulation.now());

    assertViolation("REFUSED_TOO_LONG", () -> starveFor(2, Duration.ofMillis(2)));
  }

  @Test
  void rejectionsDuringAFaultDoNotCountAsStarvation() {
    for (int i = 0; i < 5; i++) {
      starveFor(5, Duration.ofMillis(2));
      calls.excuseByFault(REFUSED);
    }
  }

  @Test
  void rejectionsDoNotCountAsStarvationWhenTheWholeGroupIsSlowOrDown() {
    assertThatCode(() -> starveFor(20, Duration.ofMillis(400))).doesNotThrowAnyException();

    for (int i = 0; i < 100; i++) {
      simulation.run(PAUSE);
      calls.refused(REFUSED, QUERY, simulation.now());
    }
  }
}
