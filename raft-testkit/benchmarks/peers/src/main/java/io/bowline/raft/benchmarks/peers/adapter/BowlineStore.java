package io.bowline.raft.benchmarks.peers.adapter;

import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.recipes.MetadataApi;
import io.bowline.raft.examples.recipes.MetadataApi.Changes;
import io.bowline.raft.examples.recipes.MetadataApi.Command;
import io.bowline.raft.examples.recipes.MetadataApi.Put;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.examples.recipes.MetadataApi.Since;
import io.bowline.raft.examples.recipes.MetadataApi.Status;
import io.bowline.raft.examples.recipes.MetadataService;
import io.bowline.raft.fixtures.NodeStartup;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.rocksdb.RocksStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.LoggerFactory;

/// The cookbook's metadata service on RocksDB, with default settings at the newest feature level.
/// Like etcd with its defaults, it keeps the whole history and has no publisher.
public record BowlineStore(KeySpace keys) implements Adapter {
  private static final GroupId GROUP = GroupId.of("metadata");
  private static final Duration REFRESH = Duration.ofSeconds(5);

  @Override
  public AutoCloseable startServer(int number, Path directory, Endpoints endpoints)
      throws IOException, RaftException {
    var state =
        RocksStateMachine.open(directory.resolve("database"), new MetadataService(Long.MAX_VALUE));
    RaftHost host = BowlineCounter.hostBuilder(number, endpoints, null).open();
    var node =
        NodeStartup.open(
            host.group(GROUP, state)
                .commands(MetadataApi.COMMANDS)
                .replies(MetadataApi.RESULTS)
                .directory(directory.resolve("raft")),
            BowlineCounter.members(endpoints));
    return new BowlineServer(
        number,
        node,
        () -> {
          host.close();
          state.close();
        });
  }

  @Override
  public Client connect(Endpoints endpoints) {
    return new Caller(
        keys,
        RaftClient.builder()
            .cluster(BowlineCounter.CLUSTER)
            .group(GROUP)
            .commands(MetadataApi.COMMANDS)
            .replies(MetadataApi.RESULTS)
            .addresses(endpoints.addresses())
            .transport(GrpcClientTransport.plaintext())
            .callbackExecutor(Runnable::run)
            .open());
  }

  private record Caller(KeySpace keys, RaftClient<Command, Result> client) implements StoreClient {
    @Override
    public Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes) {
      return () -> put(keys.randomKey(), bytes);
    }

    private CompletableFuture<Outcome<Long>> put(String key, int bytes) {
      return client
          .submit(new Put(key, KeySpace.randomValue(bytes)))
          .thenApply(outcome -> require(outcome.orElseThrow().status() == Status.OK, outcome));
    }

    private static Outcome<Long> require(boolean isExpected, Outcome<?> outcome) {
      if (!isExpected) {
        throw new IllegalStateException("unexpected reply: " + outcome);
      }
      return SUCCESS;
    }

    @Override
    public CompletableFuture<Outcome<Long>> load(int first, int end) {
      return CompletableFuture.allOf(
              IntStream.range(first, end)
                  .mapToObj(number -> put(keys.key(number), keys.valueBytes()))
                  .toArray(CompletableFuture<?>[]::new))
          .thenApply(_ -> SUCCESS);
    }

    @Override
    public CompletableFuture<Outcome<Long>> read() {
      return client
          .read(MetadataApi.GET, keys.randomKey())
          .thenApply(outcome -> {
            String value = outcome.orElseThrow().value();
            return require(value != null && value.length() == keys.valueBytes(), outcome);
          });
    }

    @Override
    public long applied() throws InterruptedException {
      return client
          .readAndWait(MetadataApi.CHANGES, new Since("none/", 0))
          .orElseThrow()
          .revision();
    }

    @Override
    public AutoCloseable watch(LongAdder events) throws InterruptedException {
      long revision = applied();
      List<Watcher> watchers = new ArrayList<>();
      for (int number = 0; number < KeySpace.DIRECTORIES; number++) {
        Watcher watcher = new Watcher(events, new CompletableFuture<>());
        watchers.add(watcher);
        Since first = new Since(KeySpace.directory(number), revision);
        client
            .followMonotonic(MetadataApi.CHANGES, first, Since::after, REFRESH)
            .subscribe(watcher);
      }
      // Wait for the watchers' first reads, as the caller of etcd waits for its watches.
      applied();
      return () -> watchers.forEach(watcher -> watcher.subscription().join().cancel());
    }
  }

  /// Counts the changes in one directory. The caller notices if a failure ends the subscription.
  private record Watcher(LongAdder events, CompletableFuture<Flow.Subscription> subscription)
      implements Flow.Subscriber<Changes> {
    @Override
    public void onSubscribe(Flow.Subscription started) {
      subscription.complete(started);
      started.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Changes changes) {
      events.add(changes.events().size());
    }

    @Override
    public void onError(Throwable failure) {
      LoggerFactory.getLogger(BowlineStore.class).error("a watcher failed", failure);
    }

    @Override
    public void onComplete() {}
  }
}
