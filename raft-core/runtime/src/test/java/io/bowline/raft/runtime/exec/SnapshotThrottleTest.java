package io.bowline.raft.runtime.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import org.junit.jupiter.api.Test;

/// Tests the rate limit for snapshot I/O, including that an idle period does not permit a burst
/// afterwards.
class SnapshotThrottleTest {
  private static final long MILLI = 1_000_000L;
  private static final int MEBIBYTE = 1 << 20;

  private long now = -7_000 * MILLI; // a monotonic clock may be negative
  private final SnapshotThrottle throttle =
      new SnapshotThrottle(
          new ForwardingEnvironment(NodeEnvironment.real("test", Runnable::run, new CrashDisk())) {
            @Override
            public long nanoTime() {
              return now;
            }
          },
          MEBIBYTE,
          () -> true);

  @Test
  void pauseIsProportionalToBytes() {
    assertThat(throttle.pauseNanos(MEBIBYTE / 4)).isEqualTo(250 * MILLI);
    assertThat(throttle.pauseNanos(MEBIBYTE / 4)).isEqualTo(500 * MILLI);
  }

  @Test
  void pausesTooShortToTakeAreCarriedForward() {
    // These bytes need a pause of 3.9 ms, which is below the 5 ms minimum and is carried forward.
    assertThat(throttle.pauseNanos(4 << 10)).isZero();
    assertThat(throttle.pauseNanos(4 << 10)).isBetween(7 * MILLI, 8 * MILLI);
  }

  @Test
  void timeSpentOnTheIoShortensThePause() {
    now += throttle.pauseNanos(MEBIBYTE / 4) + 20 * MILLI;

    assertThat(throttle.pauseNanos(MEBIBYTE / 4)).isEqualTo(230 * MILLI);
  }

  @Test
  void idleTimeDoesNotAllowALaterBurstAboveTheRateLimit() {
    now += 60_000 * MILLI;

    assertThat(throttle.pauseNanos(MEBIBYTE)).isEqualTo(1_000 * MILLI);
  }
}
