package io.bowline.raft.races;

import static io.bowline.raft.races.Races.awaitWithoutTimers;
import static io.bowline.raft.races.Races.concurrently;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.LeaderTask;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.runtime.exec.TimerlessEnvironment;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.extension.ExtendWith;
import org.pastalab.fray.junit.junit5.FrayTestExtension;
import org.pastalab.fray.junit.junit5.annotations.FrayTest;

/// Races writes, watches, a leader task and `close` on all stages of a sole voter.
@ExtendWith(FrayTestExtension.class)
class RaftNodeRaceTest {
  private static final String TOPIC = "sum";
  private static final Duration WAIT = Duration.ofMinutes(1);
  private static final QueryType<Long, Long> AT_LEAST =
      QueryType.of("at-least", Codec.int64(), Codec.int64())
          .waitingOn(_ -> TOPIC, (wanted, sum) -> sum >= wanted);

  private static final class Sum implements QueryableStateMachine<Long, Long> {
    private long sum;

    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        sum += batch.command();
        batch.signal(TOPIC);
        batch.reply(sum);
      }
    }

    @Override
    public List<QueryType.Handler<?, ?>> queryHandlers() {
      return List.of(AT_LEAST.handledBy(_ -> sum));
    }
  }

  private static final class NoPeers implements Transport {
    @Override
    public void start(LocalNode local, TransportHandler handler) {}

    @Override
    public void openGroup(GroupId group) {}

    @Override
    public void closeGroup(GroupId group) {}

    @Override
    public void peers(GroupId group, Map<NodeId, List<String>> addresses) {}

    @Override
    public boolean send(GroupId group, Peer to, Message message) {
      return false;
    }

    @Override
    public void reset(GroupId group, Peer peer, String reason) {}

    @Override
    public String address() {
      return "n1:1";
    }

    @Override
    public void close() {}
  }

  @FunctionalInterface
  private interface Scenario {
    /// `taskEnded` completes when the node's leader task returns.
    void run(RaftNode<Long, Long> leader, CompletableFuture<Boolean> taskEnded) throws Exception;
  }

  /// Runs the scenario on a leader whose task is waiting for a sum that it never reaches.
  private static void withLeader(Scenario scenario) throws Exception {
    CompletableFuture<Boolean> taskStarted = new CompletableFuture<>();
    CompletableFuture<Boolean> taskEnded = new CompletableFuture<>();
    LeaderTask<Long, Long> task =
        LeaderTask.onThread(
            "watcher",
            leadership -> {
              taskStarted.complete(true);
              try {
                leadership.node().await(AT_LEAST, Long.MAX_VALUE, WAIT).get();
              } finally {
                taskEnded.complete(true);
              }
            });
    try (ScratchDirectory directory = ScratchDirectory.create();
        TimerlessEnvironment environment = new TimerlessEnvironment()) {
      RaftHost.Builder builder =
          RaftHost.builder().cluster(ClusterId.of("races")).node(NodeId.of("n1"));
      EnvironmentInjector.inject(builder, environment);
      try (RaftHost host = builder.transport(new NoPeers()).open()) {
        RaftNode<Long, Long> node =
            host.group(GroupId.of("sum"), new Sum())
                .commands(Codec.int64())
                .replies(Codec.int64())
                .directory(directory.path())
                .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
                .whileLeader(task)
                .bootstrap(Membership.parse("n1=n1:1"));
        awaitWithoutTimers(taskStarted);
        scenario.run(node, taskEnded);
      }
    }
  }

  private static void assertReply(long expected, CompletableFuture<Outcome<Long>> call) {
    assertEquals(
        expected, assertInstanceOf(Outcome.Committed.class, awaitWithoutTimers(call)).reply());
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 40)
  void watchThatRacesWithAWriteSeesIt() throws Exception {
    withLeader((leader, _) -> {
      for (long round = 1; round <= 3; round++) {
        long sum = round;
        concurrently(
            () -> assertReply(sum, leader.await(AT_LEAST, sum, WAIT)),
            () -> assertReply(sum, leader.propose(1L)));
      }
    });
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 40)
  void closeEndsConcurrentCallsAndTheLeaderTask() throws Exception {
    withLeader((leader, taskEnded) ->
        concurrently(
            () ->
                assertInstanceOf(
                    Outcome.NotCommitted.class,
                    awaitWithoutTimers(leader.await(AT_LEAST, 2L, WAIT))),
            () -> awaitWithoutTimers(leader.propose(1L)),
            () -> {
              awaitWithoutTimers(leader.closeAsync());
              assertTrue(taskEnded.isDone(), "the leader task outlived its node");
            }));
  }
}
