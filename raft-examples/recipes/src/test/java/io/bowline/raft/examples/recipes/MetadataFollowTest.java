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
    try (var cluster =
        LocalCluster.<Command, Result>start(
            1,
            node ->
                node.group(RocksStateMachine.inMemory(new MetadataService(HISTORY_SIZE)))
                    .commands(MetadataApi.COMMANDS)
                    .replies(MetadataApi.RESULTS))) {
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
