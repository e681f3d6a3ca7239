package io.bowline.raft.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.ReadMode;
import java.io.Closeable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a client's read on a view that takes longer than the client's attempt timeout.
@Tag("slow")
class RemoteViewReadTest {
  private static final QueryType<String, String> SCAN =
      QueryType.of("scan", Codec.utf8(), Codec.utf8());
  private static final Duration ATTEMPT = Duration.ofSeconds(1);

  private final CountDownLatch release = new CountDownLatch(1);

  /// The cancellation flag of each call of the handler.
  private final List<BooleanSupplier> calls = new CopyOnWriteArrayList<>();

  private RaftHost host;
  private RaftClient<String, String> client;

  private final class Scanner implements QueryableStateMachine<String, String> {
    @Override
    public void apply(CommittedBatch<String, String> batch) {
      while (batch.next()) {
        batch.reply("");
      }
    }

    @Override
    public List<QueryType.Handler<?, ?>> queryHandlers() {
      Closeable view = () -> {};
      return List.of(
          SCAN.handledOnView(
              () -> view,
              (_, request, cancelled) -> {
                calls.add(cancelled);
                release.await();
                return request;
              }));
    }
  }

  @BeforeEach
  void openNode(@TempDir Path directory) throws Exception {
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of("n1"))
            .transport(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build())
            .open();
    RaftNode<String, String> node =
        host.group(GroupId.of("g"), new Scanner())
            .commands(Codec.utf8())
            .replies(Codec.utf8())
            .directory(directory)
            .bootstrap(Membership.of(Member.voter(host.node(), host.address())));
    client = node.clientBuilder().attemptTimeout(ATTEMPT).timeout(Duration.ofMinutes(1)).open();
  }

  @AfterEach
  void closeNode() {
    release.countDown();
    client.close();
    host.close();
  }

  /// Uses the mode whose request carries the shortest timeout.
  @Test
  void slowReadRunsOnceAndIsNotCancelled() throws Exception {
    var written = (Outcome.Committed<String>) client.submitAndWait("x");
    CompletableFuture<Outcome<String>> read = client.read(SCAN, "a", ReadMode.atLeast(written));

    await()
        .during(ATTEMPT.multipliedBy(5).dividedBy(2))
        .atMost(Duration.ofSeconds(30))
        .until(() -> calls.size() == 1 && !calls.getFirst().getAsBoolean());
    assertThat(client.submitAndWait("y").hasReply()).isTrue();
    release.countDown();

    assertThat(read.join().orElseThrow()).isEqualTo("a");
    assertThat(calls).hasSize(1);
  }

  @Test
  void closingTheClientCancelsItsRead() {
    CompletableFuture<Outcome<String>> read = client.read(SCAN, "a");
    await().until(() -> calls.size() == 1);

    client.close();

    assertThat(read.join().hasReply()).isFalse();
    await().until(() -> calls.getFirst().getAsBoolean());
  }
}
