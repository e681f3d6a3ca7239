package io.bowline.raft.examples.recipes;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.LeaderTask;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.recipes.MetadataApi.Changes;
import io.bowline.raft.examples.recipes.MetadataApi.Command;
import io.bowline.raft.examples.recipes.MetadataApi.Page;
import io.bowline.raft.examples.recipes.MetadataApi.Published;
import io.bowline.raft.examples.recipes.MetadataApi.Put;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.examples.recipes.MetadataApi.Since;
import io.bowline.raft.examples.recipes.MetadataApi.Version;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.rocksdb.RocksStateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Runs [MetadataService] on three nodes, and stops the leader while a TTL is pending.
final class MetadataDemo {
  private static final long HISTORY_SIZE = 1_000_000;

  /// Stands in for a message broker.
  private static final class Broker implements MetadataPublisher.Sink {
    final BlockingQueue<Version> received = new LinkedBlockingQueue<>(100);
    private long highestToken;
    private long lastRevision;

    @Override
    public synchronized void publish(List<Version> changes, long fencingToken) {
      if (fencingToken < highestToken) {
        throw new IllegalStateException("token " + fencingToken + " is from a deposed leader");
      }
      highestToken = fencingToken;
      for (Version change : changes) {
        if (change.revision() > lastRevision) {
          received.add(change);
          lastRevision = change.revision();
        }
      }
    }
  }

  private MetadataDemo() {}

  private static GroupBuilder<Command, Result> describe(LocalCluster.Node node, Broker broker)
      throws IOException {
    return node.group(RocksStateMachine.open(node.directory(), new MetadataService(HISTORY_SIZE)))
        .applicationLevel(Recipes.SKIP_LEVEL)
        .commands(MetadataApi.COMMANDS)
        .replies(MetadataApi.RESULTS)
        .admit((submitter, command) -> submitter.isMember() || !(command instanceof Published))
        .whileLeader(LeaderTask.onThread("publisher", new MetadataPublisher(broker)));
  }

  public static void main(String[] args) throws InterruptedException {
    Broker broker = new Broker();
    try (var cluster = LocalCluster.<Command, Result>start(3, node -> describe(node, broker))) {
      RaftClient<Command, Result> client = cluster.client();
      write(client, "put config/colour red", new Put("config/colour", "red"));
      write(client, "put workers/ann up, for 1 s", new Put("workers/ann", "up", 1_000L, null));

      CompletableFuture<Outcome<Changes>> watch =
          client.await(MetadataApi.CHANGES, new Since("workers/", 2), Duration.ofMinutes(1));
      cluster.stop(cluster.leader());
      System.out.println("the leader has stopped");
      show("await workers/ after 2", watch.join().orElseThrow().events());
      show("list", client.readAndWait(MetadataApi.LIST, new Page("", null)).orElseThrow().keys());

      List<Version> published = new ArrayList<>();
      for (Version next;
          published.size() < 3 && (next = broker.received.poll(1, TimeUnit.MINUTES)) != null; ) {
        published.add(next);
      }
      show("published", published);
    }
  }

  private static void write(RaftClient<Command, Result> client, String label, Command command)
      throws InterruptedException {
    Result result = client.submitAndWait(command).orElseThrow();
    System.out.printf("%-34s -> %s %d%n", label, result.status(), result.revision());
  }

  private static void show(String label, List<Version> versions) {
    List<String> texts =
        versions.stream()
            .map(v ->
                v.revision() + " " + v.key() + (v.value() == null ? " deleted" : "=" + v.value()))
            .toList();
    System.out.printf("%-34s -> %s%n", label, texts);
  }
}
