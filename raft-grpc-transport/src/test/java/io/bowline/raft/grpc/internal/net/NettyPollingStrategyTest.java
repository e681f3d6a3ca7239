package io.bowline.raft.grpc.internal.net;

import static io.grpc.netty.shaded.io.netty.channel.SelectStrategy.CONTINUE;
import static io.grpc.netty.shaded.io.netty.channel.SelectStrategy.SELECT;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.threads.IdlePoller;
import org.junit.jupiter.api.Test;

/** Tests what the strategy tells Netty, on a manual clock. */
class NettyPollingStrategyTest {
  private long now;
  private final NettyPollingStrategy strategy = new NettyPollingStrategy(new IdlePoller(() -> now));

  private int iterate(int readySockets, boolean hasTasks) throws Exception {
    return strategy.calculateStrategy(() -> readySockets, hasTasks);
  }

  @Test
  void quietLoopBlocksUnlessItHasTasks() throws Exception {
    assertThat(iterate(0, false)).isEqualTo(SELECT);
    assertThat(iterate(0, true)).isZero();
    assertThat(iterate(2, true)).isEqualTo(2);
  }

  @Test
  void busyLoopPollsUntilItsWorkEnds() throws Exception {
    for (int message = 0; message < 100; message++) {
      now += 500_000;
      iterate(1, false);
    }

    assertThat(iterate(0, false)).isEqualTo(CONTINUE);
    assertThat(iterate(3, false)).isEqualTo(3);
    assertThat(iterate(0, false)).isEqualTo(CONTINUE);
    assertThat(iterate(0, true)).isZero();
    assertThat(iterate(0, false)).isEqualTo(CONTINUE);
    now += 1_000_000_000;
    assertThat(iterate(0, false)).isEqualTo(SELECT);
  }
}
