package io.bowline.raft.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.LeaderTask;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.StateMachine;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LocalClusterTest {
  private final List<Counter> machines = new CopyOnWriteArrayList<>();

  private static final class Counter implements StateMachine<String, Long>, AutoCloseable {
    private final Path directory;
    private volatile long count;
    private volatile boolean closed;

    Counter(Path directory) {
      this.directory = directory;
    }

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        long next = count + 1;
        count = next;
        batch.reply(next);
      }
    }

    @Override
    public Long query(String query) {
      return count;
    }

    @Override
    public void close() {
      closed = true;
    }
  }

  private GroupBuilder<String, Long> describe(LocalCluster.Node node) {
    Counter machine = new Counter(node.directory());
    machines.add(machine);
    return node.group(machine)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(RaftConfig.builder().proposalTimeout(Polling.TIMEOUT).build());
  }

  private static long reply(Outcome<Long> outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Committed.class);
    return ((Outcome.Committed<Long>) outcome).reply();
  }

  @Test
  void leaderTaskMayUseTheClusterWhileItsNodeStops() {
    CompletableFuture<LocalCluster<String, Long>> started = new CompletableFuture<>();
    CompletableFuture<Void> running = new CompletableFuture<>();
    List<Object> seen = new CopyOnWriteArrayList<>();
    LeaderTask<String, Long> task =
        _ -> {
          running.complete(null);
          return () -> seen.addAll(List.of(started.join().client(), started.join().nodes()));
        };
    try (var cluster = LocalCluster.start(1, node -> describe(node).whileLeader(task))) {
      started.complete(cluster);
      running.join();

      cluster.stop(cluster.leader());

      assertThat(seen).containsExactly(cluster.client(), cluster.nodes());
    }
  }

  @Test
  void groupSurvivesIsolationStopsAndRestarts() throws Exception {
    try (var cluster = LocalCluster.start(3, this::describe)) {
      assertThat(reply(cluster.client().submitAndWait("a"))).isEqualTo(1);
      assertThat(machines).hasSize(3).allMatch(machine -> machine.directory.toFile().isDirectory());

      NodeId first = cluster.leader();
      cluster.isolate(first);
      NodeId second = cluster.leader();
      assertThat(second).isNotEqualTo(first);
      assertThat(reply(cluster.client().submitAndWait("b"))).isEqualTo(2);
      assertThat(machines).filteredOn(machine -> machine.count == 2).hasSizeLessThan(3);

      cluster.heal();
      cluster.stop(second);
      assertThat(machines).filteredOn(machine -> machine.closed).hasSize(1);
      assertThatThrownBy(() -> cluster.node(second)).hasMessageContaining("is stopped");
      try (RaftClient<String, Long> own = cluster.node(first).openClient()) {
        assertThat(reply(own.submitAndWait("c"))).isEqualTo(3);
      }

      cluster.nodes().forEach(cluster::restart);
      assertThat(reply(cluster.client().submitAndWait("d"))).isEqualTo(4);
      assertThatThrownBy(() -> cluster.isolate(NodeId.of("n4")))
          .hasMessageContainingAll("no node n4", "n1");
    }

    assertThat(machines)
        .hasSize(6)
        .allMatch(machine -> machine.closed && !machine.directory.toFile().exists());
  }

  @Test
  void failedStartClosesTheOtherNodesAndDeletesTheirFiles() {
    LocalCluster.Service<String, Long> failsOnSecondNode =
        node -> {
          GroupBuilder<String, Long> group = describe(node);
          if (machines.size() == 2) {
            throw new IOException("no database");
          }
          return group;
        };

    assertThatThrownBy(() -> LocalCluster.start(3, failsOnSecondNode))
        .hasMessage("cannot start n2: no database");

    assertThat(machines)
        .allMatch(machine -> machine.closed && !machine.directory.toFile().exists());
  }

  @Test
  void isolatableTransportOverridesEveryCurrentMethod() {
    assertThat(
            Stream.of(IsolatableTransport.class.getMethods())
                .filter(method -> method.getDeclaringClass() == Transport.class)
                .filter(method -> !method.isAnnotationPresent(Deprecated.class))
                .map(Method::getName))
        .isEmpty();
  }
}
