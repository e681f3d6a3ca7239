package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.ClientConnectionTest.Told;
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

/** Tests how the clients of one transport share connections. */
class ClientChannelPoolTest {
  private final GrpcClientTransport clients = GrpcClientTransport.plaintext();

  @AfterEach
  void close() {
    clients.close();
  }

  /** A server that records its connections and either ignores them or closes them immediately. */
  private static final class Deaf implements AutoCloseable {
    private final ServerSocket socket =
        new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress());
    final List<Socket> taken = new CopyOnWriteArrayList<>();

    Deaf(boolean hangsUp) throws IOException {
      new Thread(() -> accept(hangsUp)).start();
    }

    private void accept(boolean hangsUp) {
      try {
        while (true) {
          Socket next = socket.accept();
          taken.add(next);
          if (hangsUp) {
            next.close();
          }
        }
      } catch (IOException closed) {
        // The test has closed the server socket.
      }
    }

    String address() {
      return "127.0.0.1:" + socket.getLocalPort();
    }

    @Override
    public void close() throws IOException {
      socket.close();
      for (Socket one : taken) {
        one.close();
      }
    }
  }

  @Test
  void streamsShareOneConnectionUntilOneOfThemFindsItSilent() throws IOException {
    try (Deaf node = new Deaf(false)) {
      List<ClientTransport.Connection> streams =
          Stream.generate(() -> clients.connect(node.address(), new Told())).limit(50).toList();
      await().during(Duration.ofMillis(200)).until(() -> node.taken.size() == 1);

      streams.get(0).close();
      clients.connect(node.address(), new Told());

      await().until(() -> node.taken.size() == 2);
    }
  }

  @Test
  void aStreamThatEndsLeavesTheOthersAlone() throws IOException {
    try (TestHost node = TestHost.start("n1").serve()) {
      Told goes = new Told();
      Told stays = new Told();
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
  void aStreamThatWasOpenAndIsGivenUpUnansweredRetiresItsConnection() throws Exception {
    try (TestHost node = TestHost.start("n1").serve()) {
      String address = node.transport.address();
      node.holdAnswers = true;
      Told told = new Told();
      ClientTransport.Connection stream = clients.connect(address, told);
      ClientChannelPool.Line line = clients.channels().join(address);
      await().until(() -> told.opened);
      stream.send(List.of(ClientConnectionTest.command(1, 1)));
      await().during(Duration.ofMillis(200)).until(() -> node.requests.get() == 1);

      stream.close();

      ClientChannelPool.Line next = clients.channels().join(address);
      assertThat(next).isNotSameAs(line);
      clients.channels().leave(line);
      clients.channels().leave(next);
    }
  }

  private void askInVain(String address, int times) {
    for (int i = 0; i < times; i++) {
      Told told = new Told();
      clients.connect(address, told);
      await()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> !told.closed.isEmpty());
    }
  }

  @Test
  void aNodeThatIsGoneIsDialledOnOneClockHoweverOftenItIsAskedFor() throws IOException {
    try (Deaf node = new Deaf(true)) {
      long began = System.nanoTime();
      askInVain(node.address(), 300);
      long millis = (System.nanoTime() - began) / 1_000_000;

      assertThat((long) node.taken.size()).isBetween(2L, 7 + millis / 125);
    }
  }

  @Test
  void aNameThatDoesNotResolveCostsOneLineOfOursAndNoneOfGrpcs() {
    List<LogRecord> grpcs = new CopyOnWriteArrayList<>();
    Handler hears =
        new Handler() {
          @Override
          public void publish(LogRecord line) {
            grpcs.add(line);
          }

          @Override
          public void flush() {}

          @Override
          public void close() {}
        };
    Logger grpc = Logger.getLogger("io.grpc");
    AddressResolverProvider.LookUp system = AddressResolverProvider.system;
    grpc.addHandler(hears);
    AddressResolverProvider.system =
        host -> {
          throw new UnknownHostException(host);
        };
    try (CapturedWarnings ours = new CapturedWarnings(DnsFailureLog.class)) {
      askInVain("nowhere.invalid:4000", 100);

      assertThat(grpcs).isEmpty();
      assertThat(ours.of("a name does not resolve", "nowhere.invalid:4000")).hasSize(1);
      Logger.getLogger("io.grpc.internal.ManagedChannelImpl")
          .warning("warning from an unrelated channel");
      assertThat(grpcs).hasSize(1);
    } finally {
      AddressResolverProvider.system = system;
      grpc.removeHandler(hears);
    }
  }
}
