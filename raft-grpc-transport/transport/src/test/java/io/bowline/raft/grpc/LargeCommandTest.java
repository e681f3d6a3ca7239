package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that followers replicate commands that exceed their own size limits but not the leader's.
class LargeCommandTest {
  private static final int LARGE = 4 << 20;
  private static final GroupId GROUP = GroupId.of("large");

  /// Records the length of each command.
  private static final class Lengths implements StateMachine<String, Long> {
    final List<Integer> applied = new CopyOnWriteArrayList<>();

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        applied.add(batch.command().length());
        batch.reply((long) batch.command().length());
      }
    }

    @Override
    public Long query(String any) {
      return (long) applied.size();
    }
  }

  @TempDir Path directory;
  private final List<RaftHost> hosts = new ArrayList<>();

  @AfterEach
  void stop() {
    StableLeader.close(hosts);
  }

  private final List<Lengths> machines = new ArrayList<>();

  /// Starts three nodes and returns the leader, n3. The nodes in `small` get small size limits.
  private RaftNode<String, Long> open(Set<String> small) throws Exception {

    for (String id : List.of("n1", "n2", "n3")) {
      RaftHost host =
          RaftHost.builder()
              .cluster(ClusterId.of("test"))
              .node(NodeId.of(id))
              .transport(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build())
              .maxMessageBytes(small.contains(id) ? 64 << 10 : 8 << 20)
              .open();
      hosts.add(host);
    }
    return StableLeader.start(hosts, host -> group(host, small.contains(host.node().value())))
        .get(2);
  }

  private GroupBuilder<String, Long> group(RaftHost host, boolean isSmall) {
    Lengths machine = new Lengths();
    machines.add(machine);
    return host.group(GROUP, machine)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(
            StableLeader.config()
                .maxCommandBytes(isSmall ? 32 << 10 : 16 << 20)
                .maxBatchBytes(32 << 10)
                .build())
        .directory(directory.resolve(host.node().value()));
  }

  private void awaitApplied(Integer... lengths) {
    for (Lengths machine : machines) {
      await().untilAsserted(() -> assertThat(machine.applied).containsExactly(lengths));
    }
  }

  @Test
  void commandAboveFollowerLimitsCommitsWithoutBlockingLaterOnes() throws Exception {
    RaftNode<String, Long> leader = open(Set.of("n1", "n2"));

    assertThat(propose(leader, LARGE)).isInstanceOf(Outcome.Committed.class);
    assertThat(propose(leader, 10)).isInstanceOf(Outcome.Committed.class);

    awaitApplied(LARGE, 10);
  }

  @Test
  void oneFollowerWithSmallLimitsDoesNotFallBehind() throws Exception {
    RaftNode<String, Long> leader = open(Set.of("n1"));

    assertThat(propose(leader, LARGE)).isInstanceOf(Outcome.Committed.class);
    assertThat(propose(leader, 10)).isInstanceOf(Outcome.Committed.class);

    awaitApplied(LARGE, 10);
  }

  @Test
  @Tag("slow")
  void concurrentLargeCommandsCommitWithDefaultClient() throws Exception {
    open(Set.of());
    try (GrpcClientTransport transport = GrpcClientTransport.plaintext();
        RaftClient<String, Long> client =
            RaftClient.builder()
                .cluster(ClusterId.of("test"))
                .group(GROUP)
                .commands(Codec.utf8())
                .replies(Codec.int64())
                .addresses(hosts.stream().map(RaftHost::address).toList())
                .transport(transport)
                .timeout(Duration.ofMinutes(2))
                .open()) {
      List<CompletableFuture<Outcome<Long>>> calls = new ArrayList<>();
      for (int i = 0; i < 8; i++) {
        calls.add(client.submit("x".repeat(LARGE)));
      }

      for (CompletableFuture<Outcome<Long>> call : calls) {
        assertThat(call.orTimeout(3, TimeUnit.MINUTES).join())
            .isInstanceOf(Outcome.Committed.class);
      }
    }
  }

  @Test
  void commandAboveTheNodesLimitIsRefusedWithoutBeingSent() throws Exception {
    RaftNode<String, Long> leader = open(Set.of("n1", "n2", "n3"));
    try (RaftClient<String, Long> client = leader.clientBuilder().maxCommandBytes(LARGE).open()) {
      assertThat(client.submitAndWait("x").orElseThrow()).isEqualTo(1);
      long attempts = client.stats().attempts();

      assertThat(client.submitAndWait("x".repeat(LARGE)))
          .isInstanceOf(Outcome.NotCommitted.class)
          .asString()
          .contains("exceeds maxCommandBytes=32768");

      assertThat(client.stats().attempts()).isEqualTo(attempts);
      assertThat(client.submitAndWait("x".repeat(32 << 10)).orElseThrow()).isEqualTo(32 << 10);
    }
  }

  private static Outcome<Long> propose(RaftNode<String, Long> node, int length) {
    return node.propose("x".repeat(length)).join();
  }
}
