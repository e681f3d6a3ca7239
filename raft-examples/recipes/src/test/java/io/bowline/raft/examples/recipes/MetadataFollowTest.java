package io.bowline.raft.examples.recipes;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.recipes.MetadataApi.Changes;
import io.bowline.raft.examples.recipes.MetadataApi.Command;
import io.bowline.raft.examples.recipes.MetadataApi.Published;
import io.bowline.raft.examples.recipes.MetadataApi.Put;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.examples.recipes.MetadataApi.Since;
import io.bowline.raft.examples.recipes.MetadataApi.Version;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.OutcomeException;
import io.bowline.raft.rocksdb.RocksStateMachine;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class MetadataFollowTest implements Flow.Subscriber<Changes> {
  private static final int HISTORY_SIZE = 3;
  private static final Duration REFRESH = Duration.ofMillis(10);

  private final BlockingQueue<Object> signals = new LinkedBlockingQueue<>();
  private final BlockingQueue<Long> positions = new LinkedBlockingQueue<>();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Timeout(120)
  void quietWatcherKeepsItsPlaceWhileTheHistoryTurnsOver(boolean onNode) throws Exception {
    try (var cluster = start(1)) {
      var client = cluster.client();
      var node = cluster.node(cluster.leader());
      Since first = new Since("quiet/", 0);
      Flow.Publisher<Changes> changes =
          onNode
              ? node.follow(MetadataApi.CHANGES, first, this::advance, REFRESH)
              : client.follow(MetadataApi.CHANGES, first, this::advance, REFRESH);
      changes.subscribe(this);
      for (long revision = 1; revision <= 9; revision++) {
        client.submitAndWait(new Put("busy/key", "v")).orElseThrow();
        client.submitAndWait(new Published(revision)).orElseThrow();
        while (positions.take() < revision) {
          assertThat(signals).isEmpty();
        }
      }

      client.submitAndWait(new Put("quiet/key", "v")).orElseThrow();

      assertThat(signals.poll(1, MINUTES))
          .isEqualTo(new Changes(List.of(new Version(10, "quiet/key", "v")), 10, false));
    }
    assertThat(signals.poll(1, MINUTES)).isInstanceOf(OutcomeException.class);
  }

  @Test
  @Timeout(120)
  void watcherOnANodeNeedsNoRefreshInterval() throws Exception {
    try (var cluster = start(1)) {
      var node = cluster.node(cluster.leader());
      node.follow(MetadataApi.CHANGES, new Since("a/", 0), Since::after).subscribe(this);

      cluster.client().submitAndWait(new Put("a/key", "v")).orElseThrow();

      assertThat(signals.take())
          .isEqualTo(new Changes(List.of(new Version(1, "a/key", "v")), 1, false));
    }
  }

  @Test
  @Timeout(120)
  void monotonicWatcherNeedsNoQuorumAndLeavesADeposedLeader() throws Exception {
    try (var cluster = start(3)) {
      var client = cluster.client();
      var leader = cluster.leader();
      Since first = new Since("a/", 0);
      Duration never = Duration.ofMinutes(5);
      client.submitAndWait(new Put("a/key", "1")).orElseThrow();
      client.followMonotonic(MetadataApi.CHANGES, first, Since::after, never).subscribe(this);
      Object firstChange = signals.take();

      // The node's own watcher repeats its request once, after the node has lost its quorum.
      cluster
          .node(leader)
          .followMonotonic(
              MetadataApi.CHANGES,
              first,
              (since, reply) -> {
                cluster.isolate(leader);
                positions.add(reply.revision());
                return positions.size() == 1 ? since : null;
              },
              never)
          .subscribe(this);
      assertThat(List.of(signals.take(), signals.take(), signals.take()))
          .containsExactly(firstChange, firstChange, "complete");

      client.submitAndWait(new Put("a/key", "2")).orElseThrow();
      assertThat(signals.take())
          .isEqualTo(new Changes(List.of(new Version(2, "a/key", "2")), 2, false));
    }
  }

  private static LocalCluster<Command, Result> start(int size) {
    return LocalCluster.start(
        size,
        node ->
            node.group(RocksStateMachine.inMemory(new MetadataService(HISTORY_SIZE)))
                .commands(MetadataApi.COMMANDS)
                .replies(MetadataApi.RESULTS));
  }

  private Since advance(Since since, Changes reply) {
    positions.add(reply.revision());
    return since.after(reply);
  }

  @Override
  public void onSubscribe(Flow.Subscription subscription) {
    subscription.request(Long.MAX_VALUE);
  }

  @Override
  public void onNext(Changes changes) {
    signals.add(changes);
  }

  @Override
  public void onError(Throwable failure) {
    signals.add(failure);
  }

  @Override
  public void onComplete() {
    signals.add("complete");
  }
}
