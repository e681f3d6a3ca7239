package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Restarts the leader at the same address before its followers time out. Its messages after the
/// restart must not count as leader heartbeats and delay the election.
@Tag("long")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class QuickRestartTest {
  private static final long[] PAUSES_MILLIS = {0, 10, 100, 500, 900, 1_100};
  private static final int ROUNDS = Integer.getInteger("bowline.restarts", 3);

  /// The default election timeout.
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

  /// A restartable member of the group.
  private final class Node {
    final NodeId id;
    private final Path directory;
    private GrpcTransport transport;
    RaftHost host;
    private @Nullable RaftNode<String, Long> node;

    Node(String id, Path directory) throws Exception {
      this.id = NodeId.of(id);
      this.directory = directory.resolve(id);
      listen("127.0.0.1:0");
    }

    private void listen(String address) throws Exception {
      transport = GrpcTransport.builder().plaintext().listen(address).build();
      host = RaftHost.builder().cluster(ClusterId.of("test")).node(id).transport(transport).open();
    }

    private GroupBuilder<String, Long> group() {
      return host.group(GroupId.of("quick"), new WordCountStateMachine())
          .commands(Codec.utf8())
          .replies(Codec.int64())
          .listener(
              new RaftListener() {
                @Override
                public void leadershipGained(long term) {
                  electedAtNanos.put(term, System.nanoTime());
                }
              })
          .directory(directory);
    }

    void bootstrap(Membership members) throws RaftException {
      node = group().bootstrap(members);
    }

    /// Restarts the node. The transport closes first, so that the shutdown looks like a crash to
    /// peers.
    void restart(long pauseMillis) throws Exception {
      String address = host.address();
      transport.close();
      host.close();
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMillis));
      listen(address);
      node = group().resume();
    }

    NodeStatus status() {
      return Objects.requireNonNull(node).status().join();
    }

    boolean leads() {
      return Objects.requireNonNull(node).isLeader();
    }
  }

  @TempDir Path directory;
  private final List<Node> nodes = new ArrayList<>();

  /// By term. The restart itself takes over a second, and must not count as part of the election.
  private final NavigableMap<Long, Long> electedAtNanos = new ConcurrentSkipListMap<>();

  @AfterEach
  void close() {
    nodes.forEach(node -> node.host.close());
  }

  @Test
  void quickLeaderRestartDoesNotDelayElection() throws Exception {
    List<Member> members = new ArrayList<>();
    for (String id : List.of("n1", "n2", "n3")) {
      Node node = new Node(id, directory);
      nodes.add(node);
      members.add(Member.voter(node.id, node.host.address()));
    }
    for (Node node : nodes) {
      node.bootstrap(Membership.of(members.toArray(new Member[0])));
    }
    List<Duration> gaps = new ArrayList<>();
    for (int round = 0; round < ROUNDS; round++) {
      for (long pause : PAUSES_MILLIS) {
        gaps.add(restartLeader(pause));
      }
    }
    List<Duration> sorted = gaps.stream().sorted().toList();
    System.out.println("next leader after " + gaps.stream().map(Duration::toMillis).toList());
    assertThat(sorted.get(sorted.size() / 2))
        .as("median")
        .isLessThan(ELECTION_TIMEOUT.multipliedBy(2));
    assertThat(sorted.getLast()).as("worst").isLessThan(ELECTION_TIMEOUT.multipliedBy(4));
  }

  private Duration restartLeader(long pauseMillis) throws Exception {
    await().atMost(Duration.ofSeconds(20)).until(this::hasConverged);
    // On a busy machine, the leader may have stepped down again.
    Node leader = await().until(this::leader, Optional::isPresent).orElseThrow();
    long term = leader.status().term();
    long begin = System.nanoTime();
    leader.restart(pauseMillis);
    await()
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofMillis(10))
        .until(() -> electedAtNanos.higherKey(term) != null);
    return Duration.ofNanos(electedAtNanos.higherEntry(term).getValue() - begin);
  }

  private Optional<Node> leader() {
    return nodes.stream().filter(Node::leads).findFirst();
  }

  /// Returns whether all nodes know a leader and have the same term and applied index.
  private boolean hasConverged() {
    List<NodeStatus> all = nodes.stream().map(Node::status).toList();
    return all.stream().allMatch(one -> one.leader() != null)
        && all.stream().map(NodeStatus::term).distinct().count() == 1
        && all.stream().map(NodeStatus::lastApplied).distinct().count() == 1
        && all.getFirst().membership().members().stream().allMatch(m -> m.incarnation() != null);
  }
}
