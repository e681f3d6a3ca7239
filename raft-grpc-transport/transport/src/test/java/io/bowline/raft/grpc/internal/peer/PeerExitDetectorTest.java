package io.bowline.raft.grpc.internal.peer;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.net.InetAddresses;
import io.bowline.raft.grpc.TestHost;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.tcp.TcpProxy;
import io.grpc.Status;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks that a peer is reported as exited only when its machine resets or refuses the connection.
class PeerExitDetectorTest {
  /// A proxy that can close its connections as the kernel does when a process dies.
  private static final class BreakableLink implements AutoCloseable {
    final Queue<Socket> accepted = new ConcurrentLinkedQueue<>();
    private final TcpProxy relay;

    BreakableLink(TestHost from, TestHost to) throws IOException {
      relay = new TcpProxy(to.transport.address(), accepted::add);
      from.transport.peers(TestHost.GROUP, Map.of(to.id, List.of(relay.address())));
    }

    /// Closes the current connections but keeps accepting new ones. If the peer is then reported as
    /// exited, the cause must be the closed connection and not a refused reconnect.
    void cut(boolean byReset) throws IOException {
      for (Socket one : List.copyOf(accepted)) {
        if (!one.isClosed()) {
          one.setSoLinger(byReset, 0);
          one.close();
        }
      }
    }

    /// Closes the current connections and refuses new ones.
    void stop() throws IOException {
      relay.close();
    }

    @Override
    public void close() throws IOException {
      stop();
    }
  }

  private static void awaitCondition(Callable<Boolean> condition) {
    await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(2)).until(condition);
  }

  private static void awaitConnected(TestHost from, TestHost to) {
    awaitCondition(() ->
        !from.connected.isEmpty() && from.send(to, new Message.PreVote(from.id, 1, EntryId.ZERO)));
    awaitCondition(() -> !to.received.isEmpty());
  }

  private static void assertNoExitReported(TestHost host) {
    await()
        .pollInterval(Duration.ofMillis(10))
        .during(Duration.ofMillis(200))
        .until(host.gone::isEmpty);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void resetOrClosedControlStreamReportsExit(boolean byReset) throws IOException {
    try (TestHost n1 = TestHost.start("n1").serve();
        TestHost n2 = TestHost.start("n2").serve();
        BreakableLink there = new BreakableLink(n1, n2)) {
      awaitConnected(n1, n2);
      assertThat(n1.gone).isEmpty();

      there.cut(byReset);

      awaitCondition(() -> !n1.gone.isEmpty());
      assertThat(n1.gone).containsExactly(new TestHost.Gone(TestHost.GROUP, n2.id, 1, 0));
    }
  }

  @Test
  void exitIsReportedAfterLastInboundStreamCloses() throws IOException {
    try (TestHost n1 = TestHost.start("n1").serve();
        TestHost n2 = TestHost.start("n2").serve();
        BreakableLink there = new BreakableLink(n1, n2);
        BreakableLink back = new BreakableLink(n2, n1)) {
      awaitConnected(n1, n2);
      awaitConnected(n2, n1);

      there.stop();
      awaitCondition(() -> n1.closed.size() == 2);
      assertNoExitReported(n1);
      assertThat(n2.send(n1, new Message.PreVote(n2.id, 2, EntryId.ZERO))).isTrue();
      awaitCondition(() -> n1.received.size() == 2);
      back.stop();

      awaitCondition(() -> !n1.gone.isEmpty());
      assertThat(n1.gone.element().receivedBefore()).isEqualTo(2);
    }
  }

  @Test
  void reconnectCancelsPendingExitReport() throws IOException {
    try (TestHost n1 = TestHost.start("n1").serve();
        TestHost n2 = TestHost.start("n2").serve();
        BreakableLink there = new BreakableLink(n1, n2);
        BreakableLink back = new BreakableLink(n2, n1)) {
      awaitConnected(n1, n2);
      awaitConnected(n2, n1);
      there.cut(true);
      awaitCondition(() -> n1.opened.size() == 4);

      back.stop();

      awaitCondition(() -> n1.closed.size() == 4);
      assertNoExitReported(n1);
    }
  }

  @Test
  void peerExitIsReportedToEachGroupAndAgainAfterEachRefusedReconnect() throws IOException {
    GroupId second = GroupId.of("second");
    try (TestHost n1 =
        TestHost.start("n1").serve().serve(second, 1).serve(GroupId.of("without"), 1)) {
      try (TestHost n2 = TestHost.start("n2").serve().serve(second, 1)) {
        n1.setPeers(n2).transport.peers(second, Map.of(n2.id, List.of(n2.transport.address())));
        awaitConnected(n1, n2);
        awaitConnected(n2.setPeers(n1), n1);
      }

      awaitCondition(() -> n1.gone.size() >= 4);

      List<TestHost.Gone> reports = List.copyOf(n1.gone);
      assertThat(reports.subList(0, 2))
          .extracting(TestHost.Gone::group)
          .containsExactlyInAnyOrder(TestHost.GROUP, second);
      assertThat(reports).extracting(TestHost.Gone::peer).containsOnly(NodeId.of("n2"));
      assertThat(reports.get(0).connection()).isEqualTo(1);
      assertThat(reports.get(2).connection()).isGreaterThan(1);
    }
  }

  @Test
  void gracefulCloseIsNotAnExit() throws IOException {
    try (TestHost n1 = TestHost.start("n1").serve();
        TestHost n2 = TestHost.start("n2").serve()) {
      awaitConnected(n1.setPeers(n2), n2);

      n1.transport.reset(TestHost.GROUP, n2.peer(TestHost.GROUP), "reset by the connecting side");
      awaitCondition(
          () -> n1.connected.size() == 2 && n1.send(n2, new Message.TimeoutNow(n1.id, 1)));
      n2.transport.reset(TestHost.GROUP, n1.peer(TestHost.GROUP), "reset by the accepting side");
      awaitCondition(() -> n1.connected.size() == 3);
      n1.setPeers();

      assertNoExitReported(n1);
    }
  }

  @Test
  void refusedHandshakeIsNotAnExit() throws IOException {
    try (TestHost n1 = TestHost.start("n1").serve();
        TestHost n2 =
            TestHost.start("n2", "127.0.0.1:0", ClusterId.of("other"), TestHost.MAX_MESSAGE_BYTES)
                .serve();
        BreakableLink there = new BreakableLink(n1, n2)) {
      awaitCondition(() -> there.accepted.size() > 4);

      assertThat(n1.gone).isEmpty();
    }
  }

  @Test
  void connectionClosedBeforeHandshakeIsNotReportedAsPeerExit() throws IOException {
    try (TestHost n1 = TestHost.start("n1").serve();
        ServerSocket mute = new ServerSocket(0, 50, InetAddresses.forString("127.0.0.1"))) {
      n1.transport.peers(
          TestHost.GROUP, Map.of(NodeId.of("n2"), List.of("127.0.0.1:" + mute.getLocalPort())));

      for (int i = 0; i < 5; i++) {
        mute.accept().close();
      }

      assertThat(n1.gone).isEmpty();
    }
  }

  /// A connection timeout must not be taken as a sign that the peer's process has exited. The test
  /// uses the real timeout messages of gRPC's keepalive and of the kernel.
  @Test
  void timeoutIsNotAnExit() {
    Status failed = Status.UNAVAILABLE.withDescription("io exception");

    assertThat(
            List.of(
                Status.UNAVAILABLE.withDescription(
                    "Keepalive failed. The connection is likely gone"),
                failed.withCause(new IOException("recvAddress(..) failed: Connection timed out")),
                failed.withCause(new ConnectException("connection timed out after 30000 ms")),
                failed.withCause(new NoRouteToHostException("No route to host"))))
        .noneMatch(GrpcChannels::wasReset)
        .noneMatch(GrpcChannels::wasRefused);
  }
}
