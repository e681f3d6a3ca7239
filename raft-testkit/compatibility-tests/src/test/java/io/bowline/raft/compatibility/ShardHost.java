package io.bowline.raft.compatibility;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.GroupFactory;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksConfig;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A host under autopilot, whose root group and placed groups run a [RocksService] with typed
/// commands and timers. The same class file runs on the last release and on this build.
final class ShardHost implements AutoCloseable {
  static final int VOTERS = 3;

  /// Increments a counter, and returns its new value.
  static final CommandType<String, Long> ADD = CommandType.of("add", Codec.utf8(), Codec.int64());

  /// Sets a timer that fires after the given milliseconds.
  static final CommandType<Long, Long> REMIND =
      CommandType.of("remind", Codec.int64(), Codec.int64());

  static final QueryType<String, Long> COUNT = QueryType.of("count", Codec.utf8(), Codec.int64());

  /// The counter of fired timers.
  static final String FIRED = "fired";

  /// A counter that differs between replicas if they fire a timer at different entries.
  static final String FIRING_HISTORY = "history";

  private static final GroupId ROOT = GroupId.of("root");
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final Table<String, Long> COUNTS =
      Table.of("counts", KeyCodec.utf8(), Codec.int64());
  private static final TimerTable<Long> TIMERS = TimerTable.of("timers", KeyCodec.int64());
  static final RocksService SERVICE = addTo(RocksService.of(COUNTS, Orders.ORDERS));

  private final RaftHost host;

  ShardHost(
      String id,
      Path directory,
      Transport transport,
      AutopilotConfig autopilot,
      RocksService service)
      throws IOException, RaftException {
    Groups groups = new Groups(Files.createDirectories(directory.resolve("db")), service);
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("shards"))
            .node(NodeId.of(id))
            .transport(transport)
            .autopilot(autopilot.withVoters(VOTERS))
            .open();
    if (transport instanceof GrpcTransport grpc) {
      grpc.serveAdmin(host);
    }
    StorageOptions options = StorageOptions.defaults().withSegmentBytes(64 << 10);
    HostDirectory data = host.directory(directory.resolve("raft"), options, groups);
    groups.describe(host, ROOT).storage(data.place(ROOT)).open();
    var problems = data.resumeAll(_ -> {}).join().problems();
    if (!problems.isEmpty()) {
      throw new IllegalStateException("groups did not resume: " + problems);
    }
  }

  private record Groups(Path databases, RocksService service) implements GroupFactory {
    @Override
    public GroupBuilder<Command, Reply> describe(RaftHost host, GroupId group) {
      return host.group(group, service)
          .directory(databases.resolve(group.value()))
          .snapshots(SnapshotConfig.defaults().withEveryLogBytes(16 << 10))
          .config(
              RaftConfig.builder()
                  .heartbeatInterval(Duration.ofMillis(200))
                  .electionTimeout(Duration.ofSeconds(2))
                  .build());
    }

    @Override
    public void destroyed(RaftHost host, GroupId group) throws IOException {
      Path database = databases.resolve(group.value());
      if (Files.exists(database)) {
        MoreFiles.deleteRecursively(database, RecursiveDeleteOption.ALLOW_INSECURE);
      }
    }
  }

  static RocksService addTo(RocksService service) {
    return service
        .command(ADD, (key, tx) -> tx.merge(COUNTS, key, 1L, Long::sum))
        .command(REMIND, ShardHost::remind)
        .timers(TIMERS, ShardHost::fire)
        .lookup(COUNT, (view, key) -> view.get(COUNTS, key).orElse(0L))
        .config(RocksConfig.defaults().withMemoryBytes(4 << 20));
  }

  private static Long remind(Long millis, RocksTransaction tx) {
    TIMERS.schedule(tx, tx.index(), Duration.ofMillis(millis));
    return tx.index();
  }

  private static void fire(Long timer, RocksTransaction tx) {
    tx.merge(COUNTS, FIRED, 1L, Long::sum);
    tx.merge(COUNTS, FIRING_HISTORY, timer * tx.index(), (old, next) -> 31 * old + next);
  }

  boolean bootstrap() {
    return host.groups().get(ROOT).admin().within(TIMEOUT).bootstrap().join()
        instanceof MembershipOutcome.Done;
  }

  /// Returns the problems of the attempt, or "{}" if it or an earlier one created the group.
  String create(String group) {
    var outcome = GroupAdmin.of(host, TIMEOUT).create(GroupId.of(group)).join();
    return outcome.existing() != null ? "{}" : outcome.problems().toString();
  }

  /// Returns the placed groups that have a replica here.
  List<String> shards() {
    return host.groups().keySet().stream()
        .filter(group -> !group.equals(ROOT))
        .map(GroupId::value)
        .sorted()
        .toList();
  }

  RaftNode<?, ?> replica(String group) {
    return host.groups().get(GroupId.of(group));
  }

  /// Increments a counter of a group that has a replica here, and returns its new value.
  long add(String group, String key) {
    try (var client = replica(group).clientBuilder().timeout(Duration.ofMinutes(2)).open()) {
      return client.submit(ADD, key).join().orElseThrow();
    }
  }

  /// Reads a counter from the local replica, or returns -1 if the replica refuses.
  long count(String group, String key) {
    return replica(group).readStale(COUNT, key).join().orElse(-1L);
  }

  /// Returns the status of each replica that has trouble, or that autopilot has yet to change.
  List<NodeStatus> unsettled() {
    return host.groups().entrySet().stream()
        .flatMap(group ->
            Stream.of(group.getValue().status().join())
                .filter(status -> !isSettled(group.getKey(), status)))
        .toList();
  }

  private static boolean isSettled(GroupId group, NodeStatus status) {
    List<Member> members = status.membership().members();
    Set<NodeId> voters =
        members.stream()
            .filter(member -> member.role() == Member.Role.VOTER)
            .map(Member::id)
            .collect(Collectors.toSet());
    return status.service().trouble().isEmpty()
        && status.membership().member(new Peer(status.self(), status.incarnation())) != null
        && (group.equals(ROOT) || members.size() == VOTERS)
        && status
            .service()
            .autopilot()
            .map(it -> Set.copyOf(it.voters()))
            .equals(Optional.of(voters));
  }

  @Override
  public void close() {
    host.close();
  }
}
