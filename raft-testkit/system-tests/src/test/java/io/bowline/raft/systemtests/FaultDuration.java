package io.bowline.raft.systemtests;

import static org.awaitility.Awaitility.await;

import java.time.Duration;

/** Controls how long faults last in the long tests: {@code -Dbowline.bad.seconds}, default 30. */
final class FaultDuration {
  private static final Duration CONFIGURED =
      Duration.ofSeconds(Long.getLong("bowline.bad.seconds", 30));

  private FaultDuration() {}

  /** Blocks for the configured fault duration. */
  static void elapse() {
    elapse(CONFIGURED);
  }

  static void elapse(Duration span) {
    await().pollDelay(span).atMost(span.plusSeconds(10)).until(() -> true);
  }

  /**
   * Returns how many times a test should repeat its fault: {@code defaultRounds}, increased in
   * proportion if the configured fault duration is longer than the default.
   */
  static int rounds(int defaultRounds) {
    return (int) (defaultRounds * Math.max(1, CONFIGURED.toSeconds() / 30));
  }
}
