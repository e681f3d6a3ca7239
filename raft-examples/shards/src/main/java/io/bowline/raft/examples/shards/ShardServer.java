package io.bowline.raft.examples.shards;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.GroupsOutcome;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.micrometer.MicrometerMetrics;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// One host of the sharded service. Its Raft groups share one directory and write-ahead log, and
/// their leaders are balanced across the hosts.
final class ShardServer implements AutoCloseable {
  static final ClusterId CLUSTER = ClusterId.of("shards");

  /// Log bytes between snapshots. Each shard retains up to twice this much log.
  private static final long SNAPSHOT_EVERY_BYTES = 8 << 20;

  final PrometheusMeterRegistry metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  final RaftHost host;

  final boolean hasAutopilot;

  private final HostDirectory directory;

  /// Starts listening, without opening any group.
  ///
  /// @param resume whether to fail unless `data` holds the data of an earlier start
  /// @param hosts the file that lists the hosts for autopilot, or null to place shards by hand
  ShardServer(String id, String address, Path data, boolean resume, @Nullable Path hosts)
      throws RaftException {
    GrpcTransport transport = GrpcTransport.builder().plaintext().listen(address).build();
    RaftHost.Builder builder = RaftHost.builder();
    hasAutopilot = hosts != null;
    if (hosts != null) {
      builder.autopilot(AutopilotConfig.watching(hosts).withVoters(3));
    }
    host =
        builder
            .cluster(CLUSTER)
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

  /// Opens the group that replicates the shard map, and then the stored shards. Without autopilot,
  /// an empty host bootstraps that group if it is an initial host, and otherwise joins it.
  ///
  /// @param initialHosts addresses of the initial hosts, by ID
  /// @return this host's replica of the shard map
  RaftNode<?, ?> open(Map<String, String> initialHosts, IntConsumer progress)
      throws RaftException, IOException {
    boolean isEmpty = directory.groups().isEmpty();
    if (hasAutopilot) {
      mapBuilder().open();
    } else if (isEmpty && initialHosts.containsKey(host.node().value())) {
      String members =
          initialHosts.entrySet().stream().map(Object::toString).collect(Collectors.joining(","));
      mapBuilder().bootstrap(Membership.parse(members));
    } else if (isEmpty) {
      mapBuilder().join();
    }
    GroupsOutcome<GroupId> resumed = directory.resumeAll(progress).join();
    if (!resumed.isDone()) {
      throw new IOException(
          "some Raft groups stored on this host cannot be opened: " + resumed.problems());
    }
    return Objects.requireNonNull(host.groups().get(ShardMapStateMachine.GROUP));
  }

  private GroupBuilder<?, ?> mapBuilder() {
    GroupId map = ShardMapStateMachine.GROUP;
    return groupBuilder(host, map).storage(directory.place(map));
  }

  @Override
  public void close() {
    host.close();
    metrics.close();
  }
}
