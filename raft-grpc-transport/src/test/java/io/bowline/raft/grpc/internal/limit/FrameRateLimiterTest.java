package io.bowline.raft.grpc.internal.limit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** No time passes here, so nothing comes back into the bucket. */
class FrameRateLimiterTest {
  private final FrameRateLimiter meter = new FrameRateLimiter(() -> 0);

  /**
   * Netty writes a long message to an empty socket in 64 KiB and one byte, and that byte is a
   * frame.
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
