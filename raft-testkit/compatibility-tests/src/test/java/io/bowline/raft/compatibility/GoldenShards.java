package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.GoldenDatabaseGroup.MEMBERS;
import static io.bowline.raft.compatibility.GoldenDatabaseGroup.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.RaftNode;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.rocksdb.RocksService;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// The three hosts that write and open the golden data of [GoldenShardsTest].
final class GoldenShards implements AutoCloseable {
  /// The group whose log is compacted, so that only the databases hold its first commands.
  static final String COMPACTED = "compacted";

  /// The group whose log holds all of its commands.
  static final String LOGGED = "logged";

  /// A deployed service must not gain the safeguards, and the first golden data predates them.
  static final RocksService SERVICE = ShardHost.addTo(RocksService.withoutSafeguards());

  private final List<ShardHost> hosts = new ArrayList<>();

  /// Writes the data to the directory that is the only argument. Run it with a release's classes;
  /// see `golden/releases/README.md` in the test resources of `raft-core`.
  public static void main(String[] args) throws Exception {
    try (GoldenShards cluster = new GoldenShards()) {
      cluster.start(Path.of(args[0]));
      ShardHost first = cluster.hosts.get(0);
      await().atMost(TIMEOUT).until(first::bootstrap);
      for (String group : List.of(COMPACTED, LOGGED)) {
        await().atMost(TIMEOUT).until(() -> first.create(group), "{}"::equals);
        cluster.write(group, ShardHost.ADD, "a");
      }
      for (int i = 0; i < 30; i++) {
        cluster.write(COMPACTED, ShardHost.ADD, "padding".repeat(1000));
      }
      cluster.awaitCount(LOGGED, "a", 1);
      cluster.hosts.remove(2).close();
      for (String group : List.of(COMPACTED, LOGGED)) {
        assertThat(cluster.write(group, ShardHost.ADD, "a")).isEqualTo(2);
      }
      cluster.write(LOGGED, ShardHost.REMIND, 5_000L);
      assertThat(first.count(LOGGED, ShardHost.FIRED)).isZero();
    }
  }

  void start(Path directory) throws Exception {
    List<Integer> ports = Ports.free(MEMBERS.size());
    for (String id : MEMBERS) {
      hosts.add(
          new ShardHost(
              id,
              directory.resolve(id),
              GoldenDatabaseGroup.transport(id, ports, _ -> {}),
              AutopilotConfig.of("n0=n0:1,n1=n1:1,n2=n2:1"),
              SERVICE));
    }
  }

  List<ShardHost> hosts() {
    return hosts;
  }

  <Q> long write(String group, CommandType<Q, Long> type, Q request) {
    RaftNode<?, ?> leader = await().atMost(TIMEOUT).until(() -> leader(group), Objects::nonNull);
    return leader.propose(type, request).join().orElseThrow();
  }

  private RaftNode<?, ?> leader(String group) {
    return hosts.stream()
        .<RaftNode<?, ?>>map(host -> host.replica(group))
        .filter(RaftNode::isLeader)
        .findAny()
        .orElse(null);
  }

  void awaitCount(String group, String key, long expected) {
    for (ShardHost host : hosts) {
      await().atMost(TIMEOUT).until(() -> host.count(group, key), count -> count == expected);
    }
  }

  @Override
  public void close() {
    hosts.parallelStream().forEach(ShardHost::close);
  }
}
