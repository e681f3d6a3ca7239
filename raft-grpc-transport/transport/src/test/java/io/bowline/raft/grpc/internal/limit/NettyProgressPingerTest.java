package io.bowline.raft.grpc.internal.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class NettyProgressPingerTest {
  private static final int PAYLOAD_BYTES = 40 << 10;

  private final EmbeddedChannel channel = new EmbeddedChannel(new NettyProgressPinger());

  /// Writes the header and the payload separately. Zeros in the payload look like DATA headers.
  private void writeFrame(int type) {
    channel.writeOutbound(
        Unpooled.buffer().writeMedium(PAYLOAD_BYTES).writeByte(type).writeZero(5),
        Unpooled.wrappedBuffer(new byte[PAYLOAD_BYTES - 1]),
        Unpooled.wrappedBuffer(new byte[1]),
        Unpooled.EMPTY_BUFFER);
  }

  private List<Integer> writtenTypes() {
    ByteBuf all = Unpooled.buffer();
    for (ByteBuf next; (next = channel.readOutbound()) != null; next.release()) {
      all.writeBytes(next);
    }
    List<Integer> types = new ArrayList<>();
    while (all.isReadable()) {
      int length = all.readMedium();
      types.add((int) all.readByte());
      all.skipBytes(5 + length);
    }
    return types;
  }

  @Test
  void pingsAreInsertedOnlyAheadOfDataFrames() {
    int data = FrameRateLimiter.DATA;
    int headers = FrameRateLimiter.HEADERS;
    int continuation = FrameRateLimiter.CONTINUATION;
    int ping = FrameRateLimiter.PING;

    List.of(data, headers, continuation, data, data, data).forEach(this::writeFrame);

    assertThat(writtenTypes())
        .containsExactly(data, headers, continuation, ping, data, data, ping, data);
  }
}
