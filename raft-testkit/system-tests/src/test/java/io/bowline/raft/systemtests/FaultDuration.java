package io.bowline.raft.systemtests;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import org.awaitility.core.ThrowingRunnable;

/// Controls how long faults last in the long tests: `-Dbowline.bad.seconds`, default 30.
final class FaultDuration {
  static final Duration CONFIGURED = Duration.ofSeconds(Long.getLong("bowline.bad.seconds", 30));

  private static final int CHECKS = 30;

  private FaultDuration() {}

  /// Checks an invariant at even intervals while a fault lasts for the given time, and fails at the
  /// first violation. Under an open-loop load, [OpenLoopWorkload#runFor] is an alternative.
  static void assertThroughout(Duration span, ThrowingRunnable invariant) {
    await()
        .during(span)
        .atMost(span.plus(ChaosCluster.TIMEOUT))
        .pollDelay(Duration.ZERO)
        .pollInterval(span.dividedBy(CHECKS))
        .failFast(invariant)
        .untilAsserted(invariant);
  }

  /// Returns how many times a test should repeat its fault: `defaultRounds`, increased in
  /// proportion if the configured fault duration is longer than the default.
  static int rounds(int defaultRounds) {
    return (int) (defaultRounds * Math.max(1, CONFIGURED.toSeconds() / 30));
  }
}
