package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests adding a previously unknown node to a group over real connections.
class AddedNodeTest {
  /// Counts applied commands.
  private static final class Counter implements StateMachine<String, Long> {
    final AtomicLong count = new AtomicLong();

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        batch.reply(count.incrementAndGet());
      }
    }

    @Override
    public Long query(String any) {
      return count.get();
    }
  }

  @TempDir Path directory;
  private final List<RaftHost> hosts = new ArrayList<>();

  @AfterEach
  void stop() {
    StableLeader.close(hosts);
  }

  private RaftHost host(String id) throws RaftException {
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of(id))
            .transport(NoHelloTimeout.builder().plaintext().listen("127.0.0.1:0").build())
            .open();
    hosts.add(host);
    return host;
  }

  private GroupBuilder<String, Long> group(RaftHost host, Counter machine) {
    return host.group(GroupId.of("g"), machine)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(StableLeader.config().build())
        .directory(directory.resolve(host.node().value()));
  }

  /// A client must find a newly added node even though it sent no requests during the membership
  /// change and the only node that it was configured with has shut down.
  @Test
  void idleClientLearnsOfReplacementNode() throws Exception {
    RaftHost first = host("n1");
    RaftNode<String, Long> leader = StableLeader.startAlone(first, group(first, new Counter()));
    RaftHost second = host("n2");
    RaftNode<String, Long> next = group(second, new Counter()).join();
    try (GrpcClientTransport transport = NoDialTimeout.clients();
        RaftClient<String, Long> client =
            RaftClient.builder()
                .cluster(ClusterId.of("test"))
                .group(GroupId.of("g"))
                .commands(Codec.utf8())
                .replies(Codec.int64())
                .addresses(List.of(first.address()))
                .transport(transport)
                .attemptTimeout(StableLeader.ELECTION_TIMEOUT)
                .timeout(Polling.TIMEOUT)
                .open()) {
      assertThat(client.submitAndWait("x")).isInstanceOf(Outcome.Committed.class);

      assertThat(leader.admin().replace(first.node(), second.node(), second.address()))
          .succeedsWithin(Duration.ofSeconds(60));
      await().until(next::isLeader);
      first.close();

      assertThat(client.submitAndWait("y"))
          .isInstanceOfSatisfying(
              Outcome.Committed.class, done -> assertThat(done.reply()).isEqualTo(2L));
    }
  }

  @Test
  void addedNodeBecomesMemberAndCatchesUp() throws Exception {
    for (String id : List.of("n1", "n2", "n3")) {
      host(id);
    }
    RaftNode<String, Long> leader =
        StableLeader.start(hosts, host -> group(host, new Counter())).get(2);
    assertThat(leader.propose("x").get()).isInstanceOf(Outcome.Committed.class);
    RaftHost fourth = host("n4");
    Counter counter = new Counter();
    group(fourth, counter).join();

    assertThat(leader.admin().add(fourth.node(), fourth.address()).get(60, TimeUnit.SECONDS))
        .isInstanceOfSatisfying(
            Done.class, done -> assertThat(done.membership().members()).hasSize(4));

    long count = ((Outcome.Committed<Long>) leader.propose("y").get()).reply();
    await().until(() -> counter.count.get() == count);
  }
}
