package io.bowline.raft.logging;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogThrottleTest {
  @ParameterizedTest
  @ValueSource(longs = {0, -5, Long.MAX_VALUE - 5})
  void allowsOneMessagePerIntervalAndCountsTheRest(long start) {
    LogThrottle throttle = new LogThrottle(10);

    assertThat(throttle.acquire(start)).isZero();
    assertThat(throttle.acquire(start + 1)).isEqualTo(LogThrottle.SUPPRESSED);
    assertThat(throttle.acquire(start + 9)).isEqualTo(LogThrottle.SUPPRESSED);
    assertThat(throttle.acquire(start + 10)).isEqualTo(2);
    assertThat(throttle.acquire(start + 20)).isZero();
  }
}
