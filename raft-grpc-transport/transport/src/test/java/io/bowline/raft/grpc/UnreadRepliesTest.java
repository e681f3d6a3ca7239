package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.ServiceStatus;
import io.bowline.raft.StateMachine;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Checks that small queries with large replies cannot exhaust a node's memory.
@Tag("slow")
class UnreadRepliesTest {
  private static final GroupId GROUP = GroupId.of("large");
  private static final int QUERIES = 600;

  @TempDir Path directory;
  private final AtomicInteger executedQueries = new AtomicInteger();
  private final GrpcTransport transport =
      GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build();
  private RaftHost host;

  @BeforeEach
  void open() throws RaftException {
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of("n1"))
            .transport(transport)
            .open();
    StateMachine<String, String> large =
        new StateMachine<>() {
          @Override
          public void apply(CommittedBatch<String, String> batch) {
            while (batch.next()) {
              batch.reply("");
            }
          }

          @Override
          public String query(String any) {
            executedQueries.incrementAndGet();
            return "x".repeat(1 << 20);
          }
        };
    RaftNode<String, String> node =
        host.group(GROUP, large)
            .commands(Codec.utf8())
            .replies(Codec.utf8())
            .directory(directory)
            .bootstrap(Membership.of(Member.voter(host.node(), host.address())));
    await().until(() -> node.propose("").join() instanceof Outcome.Committed);
  }

  @AfterEach
  void close() {
    host.close();
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux: binds to 127.0.0.66")
  void queriesAreRefusedWhenClientDoesNotReadReplies() throws IOException {
    try (RawHttp2Connection nonReader = new RawHttp2Connection("127.0.0.66", host.address())) {
      for (int streams = 0; streams < 20; streams++) {
        nonReader.send(nonReader.openClientStream(), hundredQueries());
      }

      await().until(() -> executedQueries.get() + refused() == 2_000);
      assertThat(executedQueries.get())
          .as("executed queries of 1 MiB each, with a budget of 48 MiB")
          .isBetween(16, 52);
    }
    await().until(() -> transport.admission().clients.unsentBytes() == 0);
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux: binds to 127.0.0.66")
  void furtherRequestsDoNotKeepAConnectionOpenThatReadsNoReplies() throws IOException {
    try (CapturedWarnings warnings = new CapturedWarnings();
        RawHttp2Connection nonReader = new RawHttp2Connection("127.0.0.66", host.address())) {
      await()
          .atMost(Duration.ofSeconds(30))
          .pollInterval(Duration.ofMillis(200))
          .until(() -> {
            nonReader.send(nonReader.openClientStream(), hundredQueries());
            return !warnings.containing("reading replies").isEmpty();
          });
      await().until(() -> transport.admission().clients.unsentBytes() == 0);
    }
  }

  private static ClientBatch hundredQueries() {
    ClientBatch.Builder batch = ClientBatch.newBuilder();
    batch.addRequestsBuilder().setId(1).setGroup(GROUP.value()).getGreetBuilder();
    for (int id = 2; id < 102; id++) {
      batch
          .addRequestsBuilder()
          .setId(id)
          .setTimeoutNanos(10_000_000_000L)
          .setQuery(ByteString.EMPTY);
    }
    return batch.build();
  }

  private long refused() {
    return host.groups().values().iterator().next().status().join().service().refused().stream()
        .filter(sum -> sum.reason().equals("overloaded"))
        .mapToLong(ServiceStatus.Refused::count)
        .sum();
  }

  @Test
  @Tag("long")
  void clientThatKeepsReadingReceivesAllReplies() {
    try (GrpcClientTransport clients = GrpcClientTransport.plaintext();
        RaftClient<String, String> client =
            RaftClient.builder()
                .cluster(ClusterId.of("test"))
                .group(GROUP)
                .commands(Codec.utf8())
                .replies(Codec.utf8())
                .addresses(List.of(host.address()))
                .transport(clients)
                .timeout(Duration.ofSeconds(60))
                .open()) {
      List<CompletableFuture<Boolean>> calls =
          Stream.generate(() -> client.query("").thenApply(Outcome.Committed.class::isInstance))
              .limit(QUERIES)
              .toList();

      assertThat(calls).allMatch(CompletableFuture::join);
    }
  }
}
