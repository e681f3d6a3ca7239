package io.bowline.raft.grpc.internal.peer;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.net.InetAddresses;
import io.bowline.raft.grpc.TcpProxy;
import io.bowline.raft.grpc.TestHost;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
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

/**
 * Checks that a peer is reported as exited only when its machine resets or refuses the connection.
 */
class PeerExitDetectorTest {
  /** A proxy that can close its connections as the kernel does when a process dies. */
  private static final class Wire implements AutoCloseable {
    final Queue<Socket> accepted = new ConcurrentLinkedQueue<>();
    private final TcpProxy relay;

    Wire(TestHost from, TestHost to) throws IOException {
      relay = new TcpProxy(to.transport.address(), accepted::add);
      from.transport.peers(TestHost.GROUP, Map.of(to.id, List.of(relay.address())));
    }

    /**
     * Closes the current connections but accepts new ones, so that no hint comes from a refused
     * reconnect.
     */
    void cut(boolean byReset) throws IOException {
      for (Socket one : List.copyOf(accepted)) {
        if (!one.isClosed()) {
          one.setSoLinger(byReset, 0);
          one.close();
        }
      }
    }

    /** Closes the current connections and refuses new ones. */
    void stop() throws IOException {
      relay.close();
      cut(false);
    }

    @Override
    public void close() throws IOException {
      stop();
    }
  }

  private static void soon(Callable<Boolean> condition) {
    await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(2)).until(condition);
  }

  private static void connected(TestHost from, TestHost to) {
    soon(
        () ->
            !from.connected.isEmpty()
                && from.send(to, new Message.PreVote(from.id, 1, EntryId.ZERO)));
    soon(() -> !to.received.isEmpty());
  }

  private static void staysWithoutHint(TestHost host) {
    await()
        .pollInterval(Duration.ofMillis(10))
        .during(Duration.ofMillis(200))
        .until(host.gone::isEmpty);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aControlStreamThatIsResetOrClosedIsTold(boolean byReset) throws IOException {
    try (TestHost n1 = TestHost.start("n1").serve();
        TestHost n2 = TestHost.start("n2").serve();
        Wire there = new Wire(n1, n2)) {
      connected(n1, n2);
      assertThat(n1.gone).isEmpty();

      there.cut(byReset);

      soon(() -> !n1.gone.isEmpty());
      assertThat(n1.gone).containsExactly(new TestHost.Gone(TestHost.GROUP, n2.id, 1, 0));
    }
  }

  @Test
  void theHintWaitsForTheLastStreamThatThePeerHasDialled() throws IOException {
    try (TestHost n1 = TestHost.start("n1").serve();
        TestHost n2 = TestHost.start("n2").serve();
        Wire there = new Wire(n1, n2);
        Wire back = new Wire(n2, n1)) {
      connected(n1, n2);
      connected(n2, n1);

      there.stop();
      soon(() -> n1.closed.size() == 2);
      staysWithoutHint(n1);
      assertThat(n2.send(n1, new Message.PreVote(n2.id, 2, EntryId.ZERO))).isTrue();
      soon(() -> n1.received.size() == 2);
      back.stop();

      soon(() -> !n1.gone.isEmpty());
      assertThat(n1.gone.element().receivedBefore()).isEqualTo(2);
    }
  }

  @Test
  void aControlStreamThatIsBackTakesItsHintBack() throws IOException {
    try (TestHost n1 = TestHost.start("n1").serve();
        TestHost n2 = TestHost.start("n2").serve();
        Wire there = new Wire(n1, n2);
        Wire back = new Wire(n2, n1)) {
      connected(n1, n2);
      connected(n2, n1);
      there.cut(true);
      soon(() -> n1.opened.size() == 4);

      back.stop();

      soon(() -> n1.closed.size() == 4);
      staysWithoutHint(n1);
    }
  }

  @Test
  void aPeerThatClosesIsToldToEachOfItsGroupsAndEachRefusedDialAgain() throws IOException {
    GroupId second = GroupId.of("second");
    try (TestHost n1 =
        TestHost.start("n1").serve().serve(second, 1).serve(GroupId.of("without"), 1)) {
      try (TestHost n2 = TestHost.start("n2").serve().serve(second, 1)) {
        n1.knows(n2).transport.peers(second, Map.of(n2.id, List.of(n2.transport.address())));
        connected(n1, n2);
        connected(n2.knows(n1), n1);
      }

      soon(() -> n1.gone.size() >= 4);

      List<TestHost.Gone> told = List.copyOf(n1.gone);
      assertThat(told.subList(0, 2))
          .extracting(TestHost.Gone::group)
          .containsExactlyInAnyOrder(TestHost.GROUP, second);
      assertThat(told).extracting(TestHost.Gone::peer).containsOnly(NodeId.of("n2"));
      assertThat(told.get(0).connection()).isEqualTo(1);
      assertThat(told.get(2).connection()).isGreaterThan(1);
    }
  }

  @Test
  void whatEitherSideEndsWithAReasonIsNoHint() throws IOException {
    try (TestHost n1 = TestHost.start("n1").serve();
        TestHost n2 = TestHost.start("n2").serve()) {
      connected(n1.knows(n2), n2);

      n1.transport.reset(TestHost.GROUP, n2.peer(TestHost.GROUP), "reset by the connecting side");
      soon(() -> n1.connected.size() == 2 && n1.send(n2, new Message.TimeoutNow(n1.id, 1)));
      n2.transport.reset(TestHost.GROUP, n1.peer(TestHost.GROUP), "reset by the accepting side");
      soon(() -> n1.connected.size() == 3);
      n1.knows();

      staysWithoutHint(n1);
    }
  }

  @Test
  void aRefusedHandshakeIsNoHint() throws IOException {
    try (TestHost n1 = TestHost.start("n1").serve();
        TestHost n2 =
            TestHost.start("n2", "127.0.0.1:0", ClusterId.of("other"), TestHost.MAX_MESSAGE_BYTES)
                .serve();
        Wire there = new Wire(n1, n2)) {
      soon(() -> there.accepted.size() > 4);

      assertThat(n1.gone).isEmpty();
    }
  }

  @Test
  void aConnectionThatEndsBeforeAnyHelloIsNoHint() throws IOException {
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

  /** Uses the real error messages of gRPC's keepalive and of the kernel. */
  @Test
  void silenceIsNoHint() {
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
