package io.bowline.raft.grpc.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class NettyClientLoopsTest {
  private static final String NAME = "loops-under-test";

  private final NettyClientLoops loops = new NettyClientLoops(NAME);

  @Test
  void threadsServeUntilTheLastReleaseAndStartAgainAfterIt() throws IOException {
    for (int life = 0; life < 2; life++) {
      loops.retain();
      loops.retain();
      loops.release();

      assertThat(threadsDuringAConnection()).isNotEmpty();

      loops.release();
      await().atMost(Duration.ofMinutes(1)).until(() -> threads().isEmpty());
    }
  }

  private List<Thread> threadsDuringAConnection() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      String target = AddressResolverProvider.target("127.0.0.1:" + server.getLocalPort());
      ManagedChannel channel =
          loops.newChannelBuilder(target, InsecureChannelCredentials.create()).build();
      var _ = channel.getState(true);
      try (Socket _ = server.accept()) {
        return threads();
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static List<Thread> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith(NAME))
        .toList();
  }
}
