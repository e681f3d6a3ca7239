package io.bowline.raft.grpc.internal.limit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the frame limiter with a stopped clock, so that its bucket never refills. */
class FrameRateLimiterTest {
  private final FrameRateLimiter meter = new FrameRateLimiter(() -> 0);

  /**
   * Netty can split a large message into 64 KiB plus one byte, and send that byte as its own frame.
   */
  @Test
  void aByteBehindWholeFramesIsNoFlood() {
    assertThat(IntStream.range(0, 100_000))
        .allMatch(
            message ->
                meter.frame(FrameRateLimiter.DATA, 16_384)
                    && meter.frame(FrameRateLimiter.DATA, 1));
  }

  @Test
  void singleBytesAloneAre() {
    assertThat(
            IntStream.range(0, 1_000)
                .filter(frame -> meter.frame(FrameRateLimiter.DATA, 1))
                .count())
        .isEqualTo(256);
  }
}
