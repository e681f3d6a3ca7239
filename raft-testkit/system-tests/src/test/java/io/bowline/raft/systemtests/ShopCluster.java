package io.bowline.raft.systemtests;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.GroupFactory;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// The cluster that the runbooks use as their example: three autopilot hosts, here in one JVM. They
/// run the root group `orders`, and in host directories also the placed group `stock`.
final class ShopCluster implements AutoCloseable {
  static final List<String> NODES = List.of("n1", "n2", "n3");
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  /// Appends a row. An empty row halts every replica.
  static final CommandType<String, Long> APPEND =
      CommandType.of("append", Codec.utf8(), Codec.int64());

  private static final Table<Long, String> ROWS = Table.of("rows", KeyCodec.int64(), Codec.utf8());
  private static final RocksService SERVICE =
      RocksService.withoutSafeguards().command(APPEND, ShopCluster::append);
  private static final RaftConfig CONFIG =
      RaftConfig.builder().electionTimeout(Duration.ofSeconds(2)).build();

  /// A few hundred rows fill a segment of a log in its own directory.
  private static final StorageOptions STORAGE =
      StorageOptions.defaults().withSegmentBytes(64 << 10);

  private static final GroupId ROOT = GroupId.of("orders");

  final boolean hasHostDirectories;
  private final Path data;
  private final List<Integer> ports = Ports.free(NODES.size());
  private final Map<String, RaftHost> hosts = new HashMap<>();
  private final Map<String, RaftNode<?, ?>> roots = new HashMap<>();

  private record Factory(Path databases, SnapshotConfig snapshots) implements GroupFactory {
    @Override
    public GroupBuilder<?, ?> describe(RaftHost host, GroupId group) {
      return host.group(group, SERVICE)
          .config(CONFIG)
          .snapshots(snapshots)
          .directory(databases.resolve(group.value()));
    }

    @Override
    public void destroyed(RaftHost host, GroupId group) throws IOException {
      ProcessCluster.wipe(databases.resolve(group.value()));
    }
  }

  ShopCluster(Path data, boolean hasHostDirectories) {
    this.data = data;
    this.hasHostDirectories = hasHostDirectories;
  }

  private static long append(String row, RocksTransaction tx) {
    if (row.isEmpty()) {
      throw new IllegalStateException("the row is empty");
    }
    tx.put(ROWS, tx.index(), row);
    return tx.index();
  }

  static String row(String group, int number) {
    return "<" + group + "-" + number + ">";
  }

  List<String> groups() {
    return hasHostDirectories ? List.of("stock", "orders") : List.of("orders");
  }

  String address(String node) {
    return "127.0.0.1:" + ports.get(NODES.indexOf(node));
  }

  List<String> addresses() {
    return NODES.stream().map(this::address).toList();
  }

  RaftNode<?, ?> root(String node) {
    return roots.get(node);
  }

  void bootstrap() throws Exception {
    for (String node : NODES) {
      start(node);
    }
    BowlineCli.bowline(
        "admin", "bootstrap", "--plaintext", "--nodes", String.join(",", addresses()));
    if (hasHostDirectories) {
      await()
          .atMost(TIMEOUT)
          .until(
              () -> root("n1").admin().groups().create(GroupId.of("stock")).join(),
              outcome -> outcome.isDone() || outcome.existing() != null);
    }
  }

  /// Starts a host. If it refuses its files, it stays open until [#stop].
  void start(String node) throws Exception {
    start(node, SnapshotConfig.defaults());
  }

  /// Starts a host, and gives its groups these snapshot settings.
  void start(String node, SnapshotConfig snapshots) throws Exception {
    Path home = Files.createDirectories(data.resolve(node));
    String list = NODES.stream().map(id -> id + "=" + address(id)).collect(joining(","));
    GrpcTransport transport = GrpcTransport.builder().plaintext().listen(address(node)).build();
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("shop"))
            .node(NodeId.of(node))
            .transport(transport)
            .autopilot(AutopilotConfig.of(list))
            .rebuildFromPeers(Duration.ofSeconds(1))
            .open();
    hosts.put(node, host);
    transport.serveAdmin(host);
    if (hasHostDirectories) {
      Factory factory = new Factory(Files.createDirectories(home.resolve("db")), snapshots);
      HostDirectory log = host.directory(home.resolve("log"), StorageOptions.defaults(), factory);
      roots.put(node, factory.describe(host, ROOT).storage(log.place(ROOT)).open());
      assertThat(log.resumeAll(_ -> {}).join().isDone()).isTrue();
    } else {
      GroupBuilder<?, ?> group = host.group(ROOT, SERVICE).config(CONFIG).snapshots(snapshots);
      roots.put(node, group.directory(home).storageOptions(STORAGE).open());
    }
  }

  void stop(String node) {
    RaftHost host = hosts.remove(node);
    if (host != null) {
      assertThat(host.close(TIMEOUT)).isTrue();
    }
  }

  /// Appends the numbered rows, each after the previous one was acknowledged.
  void write(String group, int first, int last) throws InterruptedException {
    try (GrpcClientTransport transport = GrpcClientTransport.plaintext();
        RaftClient<?, ?> client =
            RaftClient.builder()
                .cluster(ClusterId.of("shop"))
                .group(GroupId.of(group))
                .addresses(addresses())
                .timeout(TIMEOUT)
                .transport(transport)
                .open()) {
      for (int number = first; number <= last; number++) {
        client.submitAndWait(APPEND, row(group, number)).orElseThrow();
      }
    }
  }

  /// Flips one bit of a row's entry in a stopped host's log.
  void damage(String node, String group, int number) throws IOException {
    for (Path segment : segments(node)) {
      byte[] bytes = Files.readAllBytes(segment);
      int offset = new String(bytes, ISO_8859_1).indexOf(row(group, number));
      if (offset >= 0) {
        bytes[offset] ^= 1;
        Files.write(segment, bytes);
        return;
      }
    }
    throw new AssertionError("the log of " + node + " lacks " + row(group, number));
  }

  /// Returns the files of a host's log, oldest first.
  List<Path> segments(String node) throws IOException {
    Path log = data.resolve(node).resolve(hasHostDirectories ? "log/log" : "raft/log");
    try (Stream<Path> files = Files.list(log)) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
  }

  /// Flips one bit among the rows of a stopped host's database, which has its own directory.
  void damageDatabase(String node) throws IOException {
    try (Stream<Path> files = Files.list(data.resolve(node).resolve("database"))) {
      Path table =
          files
              .filter(file -> file.toString().endsWith(".sst"))
              .max(Comparator.comparingLong(file -> file.toFile().length()))
              .orElseThrow();
      byte[] bytes = Files.readAllBytes(table);
      bytes[bytes.length / 4] ^= 1;
      Files.write(table, bytes);
    }
  }

  @Override
  public void close() {
    NODES.forEach(this::stop);
  }
}
