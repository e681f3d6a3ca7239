package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.ClientConnectionTest.RecordingListener;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.threads.DeferredWakeups;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests when an event loop lets the host postpone work until other connections were read.
class BusyConnectionsOverGrpcTest {
  private final List<GrpcClientTransport> transports = new ArrayList<>();
  private final AtomicInteger postponed = new AtomicInteger();
  private final AtomicInteger ran = new AtomicInteger();

  @AfterEach
  void close() {
    transports.forEach(GrpcClientTransport::close);
  }

  @Test
  void workIsPostponedOnlyWhileConnectionsTakeTurns() throws Exception {
    try (TestHost node = TestHost.start("n1").serve()) {
      node.answer =
          request -> {
            if (DeferredWakeups.tryDeferPastReads(ran::incrementAndGet)) {
              postponed.incrementAndGet();
            }
            return new ClientReply.Unknown(request.id(), "test reply");
          };
      // With more connections than event loops, at least two share one.
      RecordingListener listener = new RecordingListener();
      List<ClientTransport.Connection> connections = new ArrayList<>();
      for (int i = 0; i <= Runtime.getRuntime().availableProcessors(); i++) {
        transports.add(NoDialTimeout.clients());
        listener.opened = false;
        connections.add(transports.get(i).connect(node.transport.address(), listener));
        await().until(() -> listener.opened);
      }

      connections.forEach(connection -> call(connection, listener));
      call(connections.getFirst(), listener);
      int whileSeveralWereBusy = postponed.get();
      assertThat(whileSeveralWereBusy).isPositive();
      await().until(() -> ran.get() == whileSeveralWereBusy);

      for (int i = 0; i < 10; i++) {
        call(connections.getFirst(), listener);
      }
      // Another connection's late control frame may postpone one call.
      assertThat(postponed.get() - whileSeveralWereBusy).isLessThan(5);
    }
  }

  private static void call(ClientTransport.Connection connection, RecordingListener listener) {
    int answered = listener.replies.size();
    connection.send(List.of(ClientConnectionTest.command(answered + 1, 1)));
    await().until(() -> listener.replies.size() > answered);
  }
}
