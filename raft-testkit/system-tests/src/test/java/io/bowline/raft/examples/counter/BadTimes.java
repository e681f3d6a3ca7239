package io.bowline.raft.examples.counter;

import static org.awaitility.Awaitility.await;

import java.time.Duration;

/** Controls how long faults last in the long tests: {@code -Dbowline.bad.seconds}, default 30. */
final class BadTimes {
  private static final Duration SPAN = Duration.ofSeconds(Long.getLong("bowline.bad.seconds", 30));

  private BadTimes() {}

  /** Blocks for the configured fault duration. */
  static void pass() {
    pass(SPAN);
  }

  static void pass(Duration span) {
    await().pollDelay(span).atMost(span.plusSeconds(10)).until(() -> true);
  }

  /** Scales a default number of rounds up in proportion to the configured fault duration. */
  static int rounds(int usual) {
    return (int) (usual * Math.max(1, SPAN.toSeconds() / 30));
  }
}
