package io.bowline.raft.examples.plugins;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.plugins.transport.Network;
import io.bowline.raft.examples.plugins.transport.StreamClientTransport;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Three counter nodes in child processes, and a client of their group. Not thread-safe.
final class CounterCluster implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final Path directory;
  private final List<NodeProcess> nodes = new ArrayList<>();
  private final StreamClientTransport transport = new StreamClientTransport(CounterNode.NETWORK);
  final RaftClient<Long, Long> client;

  /// Bootstraps a group, with the nodes' data and logs in an empty directory.
  CounterCluster(Path directory) throws IOException, InterruptedException {
    this.directory = directory;
    List<String> addresses = freeAddresses(3);
    String members = "n1=%s,n2=%s,n3=%s".formatted(addresses.toArray());
    for (int i = 0; i < addresses.size(); i++) {
      start("n" + (i + 1), addresses.get(i), members);
    }
    // A client gives up if no node serves its group, so wait until the group has formed.
    leader();
    client =
        RaftClient.builder()
            .cluster(CounterNode.CLUSTER)
            .group(CounterNode.GROUP)
            .commands(Codec.int64())
            .replies(Codec.int64())
            .addresses(addresses)
            .transport(transport)
            .timeout(TIMEOUT)
            .open();
  }

  /// Returns distinct loopback addresses that are not in use.
  static List<String> freeAddresses(int count) throws IOException {
    List<Network.Listener> listeners = new ArrayList<>();
    try {
      while (listeners.size() < count) {
        listeners.add(CounterNode.NETWORK.listen("127.0.0.1:0"));
      }
      return listeners.stream().map(Network.Listener::address).toList();
    } finally {
      for (Network.Listener listener : listeners) {
        listener.close();
      }
    }
  }

  NodeProcess start(String id, String address, String start) throws IOException {
    NodeProcess node = NodeProcess.start(id, address, directory, start);
    nodes.add(node);
    return node;
  }

  void kill(NodeProcess node) {
    node.kill();
    nodes.remove(node);
  }

  /// Returns the nodes that have not been killed.
  List<NodeProcess> nodes() {
    return List.copyOf(nodes);
  }

  /// Waits until a node is the leader.
  NodeProcess leader() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (System.nanoTime() - deadline < 0) {
      for (NodeProcess node : nodes) {
        if (node.ask("leads").equals("true")) {
          return node;
        }
      }
      Thread.sleep(50);
    }
    throw new IOException("no leader after " + TIMEOUT.toSeconds() + " s: see " + directory);
  }

  /// Submits increments of 1. The future fails unless all of them commit.
  CompletableFuture<?> increment(int count) {
    return CompletableFuture.allOf(
        Stream.generate(() -> client.submit(1L).thenApply(Outcome::orElseThrow))
            .limit(count)
            .toArray(CompletableFuture<?>[]::new));
  }

  @Override
  public void close() {
    client.close();
    transport.close();
    nodes.forEach(NodeProcess::kill);
  }
}
