package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests with real nodes that slow and permanently failing calls run once and end in time.
class SlowOrFailingCallsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path directory;
  private final GrpcClientTransport transport =
      NoDialTimeout.clients(GrpcClientTransport.builder().plaintext().maxReplyBytes(100));
  private final List<RaftHost> hosts = new ArrayList<>();
  private final List<RaftNode<String, String>> nodes = new ArrayList<>();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final AtomicInteger runs = new AtomicInteger();

  /// Echoes each call. The text "large" has a large reply, and the query "slow" blocks.
  private final class Echo implements StateMachine<String, String> {
    @Override
    public void apply(CommittedBatch<String, String> batch) {
      while (batch.next()) {
        batch.reply(batch.command().equals("large") ? "x".repeat(101) : batch.command());
      }
    }

    @Override
    public String query(String text) {
      runs.incrementAndGet();
      if (text.equals("slow")) {
        released.join();
      }
      return text.equals("large") ? "x".repeat(101) : text;
    }
  }

  private static byte[] encodeReply(String reply) {
    if (reply.equals("unencodable")) {
      throw new IllegalArgumentException("no encoding");
    }
    return Codec.utf8().encode(reply);
  }

  private void start(int size, RaftConfig.Builder config) throws RaftException {
    for (int i = 0; i < size; i++) {
      hosts.add(
          RaftHost.builder()
              .cluster(ClusterId.of("test"))
              .node(NodeId.of("n" + i))
              .transport(NoHelloTimeout.builder().plaintext().listen("127.0.0.1:0").build())
              .open());
    }
    nodes.addAll(
        StableLeader.start(
            hosts,
            host ->
                host.group(GroupId.of("g"), new Echo())
                    .commands(Codec.utf8())
                    .replies(Codec.of(SlowOrFailingCallsTest::encodeReply, Codec.utf8()::decode))
                    .config(config.build())
                    .directory(directory.resolve(host.node().value()))));
  }

  /// The long timeouts ensure that only the node's replies end or move a call.
  private RaftClientBuilder<String, String> client() {
    return nodes
        .getFirst()
        .clientBuilder()
        .transport(transport)
        .timeout(PATIENCE.multipliedBy(2))
        .attemptTimeout(PATIENCE.multipliedBy(2));
  }

  @AfterEach
  void close() {
    released.complete(true);
    transport.close();
    StableLeader.close(hosts);
  }

  @Test
  void undeliverableRepliesEndTheirCallsAtOnce() throws Exception {
    start(1, StableLeader.config());
    try (RaftClient<String, String> client = client().open()) {
      assertThat(client.query("large"))
          .succeedsWithin(PATIENCE)
          .extracting("refusal")
          .isInstanceOf(Refusal.Invalid.class)
          .asString()
          .contains("GrpcClientTransport.Builder.maxReplyBytes")
          .doesNotContain("completed at index");
      assertThat(runs).hasValue(1);
      for (String command : List.of("large", "unencodable")) {
        assertThat(client.submit(command))
            .succeedsWithin(PATIENCE)
            .isInstanceOf(Outcome.Unknown.class);
      }
      assertThat(client.stats().retries()).isZero();
    }
  }

  @Test
  void queryThatOutlastsTheNodesTimeoutRunsOnce() throws Exception {
    start(1, StableLeader.config().proposalTimeout(Duration.ofMillis(200)));
    try (RaftClient<String, String> client = client().open()) {
      CompletableFuture<Outcome<String>> slow = client.query("slow");
      await().until(() -> runs.get() == 1);
      // A later read has timed out, so the node's limit for the first has passed too.
      assertThat(nodes.getFirst().read("later").join().hasReply()).isFalse();

      released.complete(true);

      assertThat(slow).succeedsWithin(PATIENCE).matches(Outcome::hasReply);
      assertThat(runs).hasValue(1);
    }
  }

  @Test
  @Tag("slow")
  void readsThatWaitForABlockedStateMachineMoveToAnotherNode() throws Exception {
    // A node holds a waiting read for one election timeout.
    start(3, StableLeader.config().electionTimeout(Duration.ofSeconds(2)));
    RaftNode<String, String> leader =
        nodes.stream().filter(RaftNode::isLeader).findAny().orElseThrow();
    String address = hosts.get(nodes.indexOf(leader)).address();
    try (RaftClient<String, String> client = client().readFrom(address).open()) {
      client.submitAndWait("").orElseThrow();
      client.queryAndWait("", ReadMode.anyMember()).orElseThrow();
      runs.set(0);
      CompletableFuture<Outcome<String>> slow = client.query("slow");
      await().until(() -> runs.get() == 1);
      List<CompletableFuture<Outcome<String>>> waiting =
          List.of(client.query("a"), client.query("b", ReadMode.anyMember()));

      await().until(() -> leader.admin().transfer().thenApply(_ -> !leader.isLeader()).join());

      assertThat(waiting)
          .allSatisfy(read -> assertThat(read).succeedsWithin(PATIENCE).matches(Outcome::hasReply));
      released.complete(true);
      assertThat(slow).succeedsWithin(PATIENCE).matches(Outcome::hasReply);
      assertThat(runs).hasValue(3);
    }
  }

  @Test
  void hostOperationEndsAlthoughTheCallbackExecutorDropsTasks() throws Exception {
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of("n1"))
            .transport(NoHelloTimeout.builder().plaintext().listen("127.0.0.1:0").build())
            .callbackExecutor(_ -> {})
            .open();
    hosts.add(host);

    assertThat(host.drain(PATIENCE, _ -> {})).succeedsWithin(PATIENCE);
  }
}
