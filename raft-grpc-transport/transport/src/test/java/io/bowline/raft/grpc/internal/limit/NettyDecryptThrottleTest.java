package io.bowline.raft.grpc.internal.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class NettyDecryptThrottleTest {
  private final List<Long> pauses = new ArrayList<>();
  private boolean overThreshold;
  private long now;

  /// A channel with the throttle under test. Each inbound message is a number that gives its
  /// simulated processing time in nanoseconds.
  private final EmbeddedChannel channel =
      new EmbeddedChannel(
          new NettyDecryptThrottle(() -> overThreshold, pauses::add, () -> now),
          new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object nanos) {
              now += (Long) nanos;
            }
          });

  @Test
  void connectionWithFewUndeliveredBytesIsNotPaused() {
    channel.writeInbound(5_000_000L, 5_000_000L);

    assertThat(now).isEqualTo(10_000_000L);
    assertThat(pauses).isEmpty();
  }

  @Test
  void throttledConnectionIsPausedForSevenTimesItsProcessingTime() {
    overThreshold = true;

    channel.writeInbound(200_000L, 100_000L, 1_000_000L, 100_000L);

    assertThat(pauses).containsExactly(2_100_000L, 7_000_000L);
  }

  @Test
  void pauseIsCappedAfterProcessStall() {
    overThreshold = true;

    channel.writeInbound(1_000_000_000L);

    assertThat(pauses).containsExactly(20_000_000L);
  }
}
