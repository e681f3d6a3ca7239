package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.ClientConnectionTest.RecordingListener;
import io.bowline.raft.grpc.internal.net.TlsHandshakeThread;
import io.bowline.raft.grpc.internal.peer.TransportContext;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.LocalNode;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests what a host does with a TLS handshake that has waited for the handshake thread.
class TlsHandshakeQueueTest {
  @ParameterizedTest
  @CsvSource({"2, false", "8, true"})
  void handshakeThatWaitedASecondIsDroppedOnlyInALongQueue(
      int others, boolean isDropped, @TempDir Path directory) throws Exception {
    var authority = new TestCertificateAuthority("ours");
    Tls nodeTls = authority.issue(directory.resolve("n1"), "bowline://test/node/n1").tls();
    Tls clientTls = authority.issue(directory.resolve("shop"), "bowline://test/client/shop").tls();
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    try (CapturedWarnings warnings = new CapturedWarnings();
        TestHost node =
            TestHost.start(
                    NoHelloTimeout.builder().listen("127.0.0.1:0").tls(nodeTls),
                    new LocalNode(TestHost.CLUSTER, NodeId.of("n1"), 1, 1 << 20))
                .serve();
        var clients = NoDialTimeout.clients(GrpcClientTransport.builder().tls(clientTls))) {
      var context = (TransportContext) field(node.transport, "context");
      TlsHandshakeThread handshakes = context.loops.handshakes;
      var thread = (ThreadPoolExecutor) field(handshakes, "thread");
      handshakes.newExecutor(_ -> {}).execute(released::join);
      RecordingListener listener = new RecordingListener();
      clients.connect(node.transport.address(), listener);
      await().during(Duration.ofSeconds(1)).until(() -> thread.getQueue().size() == 1);
      for (int i = 0; i < others; i++) {
        handshakes.newExecutor(_ -> {}).execute(() -> {});
      }

      released.complete(true);

      await().until(() -> listener.opened || !listener.closed.isEmpty());
      assertThat(warnings.containing("closed a connection", "too many TLS handshakes"))
          .hasSize(isDropped ? 1 : 0);
      assertThat(listener.opened).isNotEqualTo(isDropped);
    } finally {
      released.complete(true);
    }
  }

  private static Object field(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }
}
