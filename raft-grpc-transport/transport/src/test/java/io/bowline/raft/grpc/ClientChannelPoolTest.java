package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.ClientConnectionTest.RecordingListener;
import io.bowline.raft.grpc.internal.client.ClientChannelPool;
import io.bowline.raft.grpc.internal.net.AddressResolverProvider;
import io.bowline.raft.grpc.internal.net.DnsFailureLog;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests how the clients of one transport share connections.
class ClientChannelPoolTest {
  private final GrpcClientTransport clients = NoDialTimeout.clients();

  @AfterEach
  void close() {
    clients.close();
  }

  /// A server that records its connections and either ignores them or closes them immediately.
  private static final class UnresponsiveServer implements AutoCloseable {
    private final ServerSocket socket =
        new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress());
    final List<Socket> accepted = new CopyOnWriteArrayList<>();

    UnresponsiveServer(boolean hangsUp) throws IOException {
      new Thread(() -> accept(hangsUp)).start();
    }

    private void accept(boolean hangsUp) {
      try {
        while (true) {
          Socket next = socket.accept();
          accepted.add(next);
          if (hangsUp) {
            next.close();
          }
        }
      } catch (IOException _) {
        // The test has closed the server socket.
      }
    }

    String address() {
      return "127.0.0.1:" + socket.getLocalPort();
    }

    @Override
    public void close() throws IOException {
      socket.close();
      for (Socket one : accepted) {
        one.close();
      }
    }
  }

  @Test
  void streamsShareConnectionUntilItIsUnresponsive() throws IOException {
    try (UnresponsiveServer node = new UnresponsiveServer(false)) {
      List<ClientTransport.Connection> streams =
          Stream.generate(() -> clients.connect(node.address(), new RecordingListener()))
              .limit(50)
              .toList();
      await().during(Duration.ofMillis(200)).until(() -> node.accepted.size() == 1);

      streams.getFirst().close();
      clients.connect(node.address(), new RecordingListener());

      await().until(() -> node.accepted.size() == 2);
    }
  }

  @Test
  void closingOneStreamKeepsOthersOpen() throws IOException {
    try (TestHost node = TestHost.start("n1").serve()) {
      RecordingListener goes = new RecordingListener();
      RecordingListener stays = new RecordingListener();
      ClientTransport.Connection first = clients.connect(node.transport.address(), goes);
      ClientTransport.Connection second = clients.connect(node.transport.address(), stays);
      await().until(() -> goes.opened && stays.opened);

      first.close();
      await().until(() -> !goes.closed.isEmpty());
      second.send(List.of(ClientConnectionTest.command(1, 1)));

      await().until(() -> stays.replies.size() == 1);
      assertThat(stays.closed).isEmpty();
    }
  }

  @Test
  void connectionIsNotReusedAfterAStreamClosesWithoutGettingAReply() throws Exception {
    try (TestHost node = TestHost.start("n1").serve()) {
      String address = node.transport.address();
      node.holdAnswers = true;
      RecordingListener listener = new RecordingListener();
      ClientTransport.Connection stream = clients.connect(address, listener);
      ClientChannelPool.SharedChannel entry = clients.channels().acquire(address);
      await().until(() -> listener.opened);
      stream.send(List.of(ClientConnectionTest.command(1, 1)));
      await().during(Duration.ofMillis(200)).until(() -> node.requests.get() == 1);

      stream.close();

      ClientChannelPool.SharedChannel next = clients.channels().acquire(address);
      assertThat(next).isNotSameAs(entry);
      clients.channels().release(entry);
      clients.channels().release(next);
    }
  }

  private void connectAndFail(String address, int times) {
    for (int i = 0; i < times; i++) {
      RecordingListener listener = new RecordingListener();
      clients.connect(address, listener);
      await()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> !listener.closed.isEmpty());
    }
  }

  @Test
  void connectionAttemptsToAnUnreachableNodeShareOneBackoff() throws IOException {
    try (UnresponsiveServer node = new UnresponsiveServer(true)) {
      long began = System.nanoTime();
      connectAndFail(node.address(), 300);
      long millis = (System.nanoTime() - began) / 1_000_000;

      assertThat((long) node.accepted.size()).isBetween(2L, 7 + millis / 125);
    }
  }

  @Test
  void dnsFailureIsLoggedOnceAndGrpcWarningIsSuppressed() {
    List<LogRecord> grpcRecords = new CopyOnWriteArrayList<>();
    Handler logHandler =
        new Handler() {
          @Override
          public void publish(LogRecord entry) {
            grpcRecords.add(entry);
          }

          @Override
          public void flush() {}

          @Override
          public void close() {}
        };
    Logger grpc = Logger.getLogger("io.grpc");
    AddressResolverProvider.HostResolver system = AddressResolverProvider.system;
    grpc.addHandler(logHandler);
    AddressResolverProvider.system =
        host -> {
          throw new UnknownHostException(host);
        };
    try (CapturedWarnings ours = new CapturedWarnings(DnsFailureLog.class)) {
      connectAndFail("nowhere.invalid:4000", 100);

      assertThat(grpcRecords).isEmpty();
      assertThat(ours.containing("a name does not resolve", "nowhere.invalid:4000")).hasSize(1);
      Logger.getLogger("io.grpc.internal.ManagedChannelImpl")
          .warning("warning from an unrelated channel");
      assertThat(grpcRecords).hasSize(1);
    } finally {
      AddressResolverProvider.system = system;
      grpc.removeHandler(logHandler);
    }
  }
}
