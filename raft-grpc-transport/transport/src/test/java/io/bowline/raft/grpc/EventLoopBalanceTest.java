package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.ClientConnectionTest.RecordingListener;
import io.bowline.raft.protocol.ClientReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests that the order in which connections open does not put the busy ones on one event loop.
class EventLoopBalanceTest {
  /// With two loops, a fair choice puts this many on one of them once in a billion runs.
  private static final int BUSY_CONNECTIONS = 31;

  private static final int LOOPS = Runtime.getRuntime().availableProcessors();

  private final List<GrpcClientTransport> transports = new ArrayList<>();
  private final Set<Thread> clientThreads = ConcurrentHashMap.newKeySet();
  private final Set<Thread> nodeThreads = ConcurrentHashMap.newKeySet();

  @AfterEach
  void close() {
    transports.forEach(GrpcClientTransport::close);
  }

  @Test
  void busyConnectionsUseSeveralLoopsWhenIdleOnesOpenBetweenThem() throws IOException {
    try (TestHost node = TestHost.start("n1").serve()) {
      node.answer =
          request -> {
            nodeThreads.add(Thread.currentThread());
            return new ClientReply.Unknown(request.id(), "test reply");
          };
      for (int i = 0; i < BUSY_CONNECTIONS; i++) {
        connect(node, new RecordingListener());
        call(node);
      }
    }

    // With two loops, a fixed order would use only one.
    assertThat(List.of(clientThreads, nodeThreads))
        .allSatisfy(threads -> assertThat(threads).hasSizeGreaterThanOrEqualTo(Math.min(2, LOOPS)));
  }

  private void call(TestHost node) {
    RecordingListener listener = new RecordingListener();
    listener.onReplies = () -> clientThreads.add(Thread.currentThread());
    connect(node, listener).send(List.of(ClientConnectionTest.command(1, 1)));
    await().until(() -> !listener.replies.isEmpty());
  }

  private ClientTransport.Connection connect(TestHost node, RecordingListener listener) {
    transports.add(NoDialTimeout.clients());
    var connection = transports.getLast().connect(node.transport.address(), listener);
    await().until(() -> listener.opened);
    return connection;
  }
}
