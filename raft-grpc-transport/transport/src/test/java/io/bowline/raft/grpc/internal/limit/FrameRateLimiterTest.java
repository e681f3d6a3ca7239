package io.bowline.raft.grpc.internal.limit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests the frame limiter with a stopped clock, so that its bucket never refills.
class FrameRateLimiterTest {
  private final FrameRateLimiter limiter = new FrameRateLimiter(() -> 0);

  /// Netty can split a large message into 64 KiB plus one byte, and send that byte as its own
  /// frame.
  @Test
  void oneByteFrameAfterFullFrameIsAllowed() {
    assertThat(IntStream.range(0, 100_000))
        .allMatch(_ ->
            limiter.allowFrame(FrameRateLimiter.DATA, 16_384)
                && limiter.allowFrame(FrameRateLimiter.DATA, 1));
  }

  @Test
  void repeatedOneByteFramesAreLimited() {
    assertThat(
            IntStream.range(0, 1_000)
                .filter(_ -> limiter.allowFrame(FrameRateLimiter.DATA, 1))
                .count())
        .isEqualTo(256);
  }

  @Test
  void malformedMessagesReachTheirLimitBeforeAnOrdinaryFrameIsRefused() {
    while (limiter.allowMalformedMessage()) {
      assertThat(limiter.allowFrame(FrameRateLimiter.HEADERS, 0)).isTrue();
      limiter.refund();
    }
  }
}
