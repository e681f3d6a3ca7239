package io.bowline.raft.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.Payload;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs hosts and clients in low-latency mode on real threads. */
class LowLatencyTest {
  private static final int WRITES = 100;

  @TempDir Path directory;

  @Test
  void hostsAndTheirClientApplyEveryWrite() throws Exception {
    try (ThreeNodeCluster cluster = new ThreeNodeCluster(directory, host -> host.lowLatency(true));
        RaftClient<String, Long> client =
            cluster.client().transport(cluster.transports.get(0).clientTransport()).open()) {
      for (long count = 1; count <= WRITES; count++) {
        assertThat(client.submitAndWait("word").orElseThrow()).isEqualTo(count);
      }
    }
  }

  @Test
  void clientTransportHasItsOwnThreadAndStopsItWhenClosed() throws Exception {
    CompletableFuture<Thread> networkThread = new CompletableFuture<>();
    try (TestHost node = TestHost.start("n1").serve();
        GrpcClientTransport transport =
            GrpcClientTransport.builder().plaintext().lowLatency(true).build()) {
      var listener = new ClientConnectionTest.RecordingListener();
      listener.onReplies = () -> networkThread.complete(Thread.currentThread());
      var connection = transport.connect(node.transport.address(), listener);
      Polling.await().until(() -> listener.opened);
      connection.send(
          List.of(new ClientRequest.Query(1, TestHost.GROUP, 1, Payload.of(new byte[1]))));
      Polling.await().until(networkThread::isDone);
    }

    assertThat(networkThread.join().getName()).startsWith("bowline-grpc");
    Polling.await().until(() -> !networkThread.join().isAlive());
  }
}
