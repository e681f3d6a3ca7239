package io.bowline.raft.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.tcp.TcpProxy;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// Checks that connections that fail soon after the handshake do not reset the reconnect backoff.
class ShortLivedConnectionTest {
  private static final Duration LIFETIME = Duration.ofMillis(300);

  private final ManualScheduler clock = new ManualScheduler();

  /// A proxy that counts connections and resets each one after a short time.
  private final class ResettingProxy implements AutoCloseable {
    final AtomicInteger attempts = new AtomicInteger();
    private final TcpProxy relay;
    private volatile boolean healed;

    ResettingProxy(String target) throws IOException {
      relay = new TcpProxy(target, this::accepted);
    }

    String address() {
      return relay.address();
    }

    void heal() {
      healed = true;
    }

    private void accepted(Socket near) {
      attempts.incrementAndGet();
      if (!healed) {
        clock.after(LIFETIME.toNanos(), () -> reset(near));
      }
    }

    private static void reset(Socket socket) {
      try (socket) {
        socket.setSoLinger(true, 0);
      } catch (IOException _) {
        // The peer closed the connection first.
      }
    }

    @Override
    public void close() throws IOException {
      relay.close();
    }
  }

  @Test
  void backoffGrowsWhileConnectionsFailAndStaysBounded() throws IOException {
    try (TestHost n1 = TestHost.start("n1", clock).serve();
        TestHost n2 = TestHost.start("n2", clock).serve();
        ResettingProxy there = new ResettingProxy(n2.transport.address());
        ResettingProxy back = new ResettingProxy(n1.transport.address())) {
      n1.transport.peers(TestHost.GROUP, Map.of(n2.id, List.of(there.address())));
      n2.transport.peers(TestHost.GROUP, Map.of(n1.id, List.of(back.address())));
      clock.advanceUntil(() -> there.attempts.get() >= 6 && !n1.opened.isEmpty());

      int before = there.attempts.get();
      clock.advanceGradually(Duration.ofSeconds(10));
      clock.advanceUntil(() -> there.attempts.get() > before);
      // With a working backoff, attempts are rare: each of the two connections to the peer retries
      // about once per 2 s, plus once when the peer connects in the other direction.
      assertThat(there.attempts.get() - before).isLessThan(40);

      there.heal();
      back.heal();
      Message vote = new Message.PreVote(n1.id, 1, EntryId.ZERO);
      clock.advanceUntil(() -> n1.send(n2, vote));
      assertThat(clock.maxDelay()).isLessThanOrEqualTo(Duration.ofSeconds(2));
    }
  }
}
