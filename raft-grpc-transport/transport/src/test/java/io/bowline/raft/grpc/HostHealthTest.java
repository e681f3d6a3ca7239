package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the process-wide health status from startup to shutdown.
class HostHealthTest {
  private static final GroupId GROUP = GroupId.of("slow");

  /// A state machine that blocks while applying its first command, until the test releases it.
  private static final class BlockingStateMachine implements StateMachine<String, Long> {
    private final CountDownLatch reached = new CountDownLatch(1);
    private final CountDownLatch released = new CountDownLatch(1);

    @Override
    public void apply(CommittedBatch<String, Long> batch) throws IOException {
      while (batch.next()) {
        reached.countDown();
        try {
          released.await();
        } catch (InterruptedException e) {
          throw new IOException(e);
        }
        batch.reply(1L);
      }
    }

    @Override
    public Long query(String word) {
      return 0L;
    }
  }

  @Test
  void reportsServingFromStartupUntilShutdownBegins(@TempDir Path directory) throws Exception {
    BlockingStateMachine stuck = new BlockingStateMachine();
    GrpcTransport transport = NoHelloTimeout.builder().plaintext().listen("127.0.0.1:0").build();
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of("n1"))
            .transport(transport)
            .open();
    ManagedChannel channel =
        Grpc.newChannelBuilder("dns:///" + host.address(), InsecureChannelCredentials.create())
            .proxyDetector(_ -> null)
            .build();
    Thread closing = new Thread(() -> host.close(Duration.ofSeconds(30)), "closing");
    try {
      assertThat(status(channel)).as("before any group is open").isEqualTo(ServingStatus.SERVING);
      RaftNode<String, Long> node =
          StableLeader.startAlone(
              host,
              host.group(GROUP, stuck)
                  .commands(Codec.utf8())
                  .replies(Codec.int64())
                  .config(StableLeader.config().build())
                  .directory(directory));
      var _ = node.propose("a command");
      stuck.reached.await();

      closing.start();

      await().until(() -> status(channel) == ServingStatus.NOT_SERVING);
      assertThat(closing.isAlive()).as("close() waits for the state machine").isTrue();
    } finally {
      stuck.released.countDown();
      closing.join();
      channel.shutdownNow();
    }
  }

  private static ServingStatus status(ManagedChannel channel) {
    return HealthGrpc.newBlockingStub(channel)
        .check(HealthCheckRequest.newBuilder().setService("").build())
        .getStatus();
  }
}
