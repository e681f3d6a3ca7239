package io.bowline.raft.examples.shards;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.GroupsOutcome;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.micrometer.MicrometerMetrics;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.StorageOptions;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntConsumer;

/**
 * One host of the sharded service. Its Raft groups share one directory and write-ahead log, and
 * their leaders are balanced across the hosts.
 */
final class ShardServer implements AutoCloseable {
  /** Log bytes between snapshots. Each shard retains up to twice this much log. */
  private static final long SNAPSHOT_EVERY_BYTES = 8 << 20;

  final PrometheusMeterRegistry metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  final RaftHost host;

  private final HostDirectory directory;

  /**
   * Starts listening, without opening any group.
   *
   * @param resume whether to fail unless {@code data} holds the data of an earlier start
   */
  ShardServer(String id, String address, Path data, boolean resume) throws RaftException {
    GrpcTransport transport = GrpcTransport.builder().plaintext().listen(address).build();
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("shards"))
            .node(NodeId.of(id))
            .transport(transport)
            .metrics(new MicrometerMetrics(metrics))
            .balanceLeaders()
            .open();
    transport.serveAdmin(host);
    try {
      directory =
          resume
              ? host.resumeDirectory(data, StorageOptions.defaults(), ShardServer::groupBuilder)
              : host.directory(data, StorageOptions.defaults(), ShardServer::groupBuilder);
    } catch (RaftException e) {
      host.close();
      throw e;
    }
  }

  private static GroupBuilder<?, ?> groupBuilder(RaftHost host, GroupId group) {
    GroupBuilder<?, ?> builder =
        group.equals(ShardMapStateMachine.GROUP)
            ? host.group(group, new ShardMapStateMachine())
                .commands(ShardMapStateMachine.Change.CODEC)
                .replies(ShardMap.CODEC)
            : host.group(group, new Shard()).commands(ShardRequest.CODEC).replies(ShardReply.CODEC);
    return builder.snapshots(SnapshotConfig.defaults().withEveryLogBytes(SNAPSHOT_EVERY_BYTES));
  }

  /**
   * Reopens the Raft groups stored on this host. On the first start there are none: one of the
   * initial hosts then bootstraps the group that replicates the shard map, and any other host joins
   * that group.
   *
   * @param initialHosts addresses of the initial hosts, by ID
   * @return the API for creating and destroying groups
   */
  GroupAdmin open(Map<String, String> initialHosts, IntConsumer progress)
      throws RaftException, IOException {
    if (directory.groups().isEmpty()) {
      GroupBuilder<?, ?> map =
          groupBuilder(host, ShardMapStateMachine.GROUP)
              .storage(directory.place(ShardMapStateMachine.GROUP));
      Member[] members =
          initialHosts.entrySet().stream()
              .map(one -> Member.voter(NodeId.of(one.getKey()), one.getValue()))
              .toArray(Member[]::new);
      return (initialHosts.containsKey(host.node().value())
              ? map.bootstrap(Membership.of(members))
              : map.join())
          .admin()
          .groups();
    }
    GroupsOutcome<GroupId> resumed = directory.resumeAll(progress).join();
    if (!resumed.isDone()) {
      throw new IOException(
          "some Raft groups stored on this host cannot be opened: " + resumed.problems());
    }
    return Objects.requireNonNull(host.groups().get(ShardMapStateMachine.GROUP)).admin().groups();
  }

  @Override
  public void close() {
    host.close();
    metrics.close();
  }
}
