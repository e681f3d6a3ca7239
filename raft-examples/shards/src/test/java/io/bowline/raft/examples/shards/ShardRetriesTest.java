package io.bowline.raft.examples.shards;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

class ShardRetriesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Shards.Retries retries = new Shards.Retries();

  @RepeatedTest(20)
  void lastAttemptLastsUntilTheDeadline() {
    Duration attempt = Duration.ofSeconds(3);

    for (Duration left = TIMEOUT.minus(attempt); left.toNanos() > 0; left = left.minus(attempt)) {
      left = left.minusNanos(retries.nextDelayNanos(left.toNanos()));
      assertThat(left).as("the time left for the next attempt").isPositive();
    }
  }

  @Test
  void delayDoesNotOverflowAfterManyAttempts() {
    for (int attempt = 0; attempt < 100; attempt++) {
      assertThat(retries.nextDelayNanos(TIMEOUT.toNanos())).isPositive();
    }
  }
}
