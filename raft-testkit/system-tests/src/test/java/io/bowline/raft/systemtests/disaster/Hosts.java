package io.bowline.raft.systemtests.disaster;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Peer;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.systemtests.disaster.Rows.Row;
import io.bowline.raft.systemtests.disaster.Topology.Directory;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.BiPredicate;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/// Runs the hosts of a [Topology] in this JVM, with real files and loopback connections. The
/// election timeout is short to save time, so callers must expect a new leader at any moment.
final class Hosts implements AutoCloseable {
  /// A replica takes a snapshot after this many bytes of entries.
  static final int SNAPSHOT_BYTES = 4096;

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final RaftConfig CONFIG =
      RaftConfig.builder()
          .heartbeatInterval(Duration.ofMillis(25))
          .electionTimeout(Duration.ofMillis(150))
          .build();

  final Rows rows;

  /// Why directories or groups did not open. A damaged minority may refuse to start.
  final List<String> refusals = new ArrayList<>();

  private final Topology topology;
  private final Path root;
  private final StorageOptions storage;
  private final Map<String, RaftHost> running = new TreeMap<>();
  private final Map<Directory, HostDirectory> sharedLogs = new HashMap<>();
  private volatile BiPredicate<String, String> isCut = (_, _) -> false;

  Hosts(Topology topology, Path root) {
    this.topology = topology;
    this.root = root;
    this.storage = new StorageOptions(topology.segmentBytes(), StoredReplica.PAGE);
    this.rows = new Rows(topology.hasDatabases());
  }

  static ConditionFactory await(String what) {
    return Awaitility.await(what)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(2))
        .atMost(TIMEOUT);
  }

  /// Returns the first result that is present.
  static <T> T await(String what, Callable<Optional<T>> probe) {
    return await(what).until(probe, Optional::isPresent).orElseThrow();
  }

  /// Starts a host, and resumes each replica that it stores.
  void start(String node) throws IOException, RaftException {
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of(Topology.CLUSTER))
            .node(NodeId.of(node))
            .transport(transport(node))
            .scrubBytesPerSecond(0)
            .rebuildFromPeers(false)
            .open();
    running.put(node, host);
    for (Directory directory : topology.directories(node)) {
      try {
        resume(host, directory);
      } catch (RaftException e) {
        refusals.add(directory.log() + ": " + e.getMessage());
      }
    }
  }

  private void resume(RaftHost host, Directory directory) throws IOException, RaftException {
    Path log = root.resolve(directory.log());
    if (directory.isShared()) {
      Files.createDirectories(root.resolve(directory.node()).resolve("db"));
      HostDirectory shared =
          host.directory(log, storage, (owner, id) -> configure(owner, directory, id));
      sharedLogs.put(directory, shared);
      shared
          .resumeAll(_ -> {})
          .join()
          .problems()
          .forEach((group, why) -> refusals.add(directory.log() + ", " + group + ": " + why));
    } else if (Files.exists(log.resolve("identity"))) {
      describe(directory.node(), directory.groups().getFirst()).resume();
    }
  }

  /// Describes a replica on a running host, in the directory where its group belongs.
  GroupBuilder<?, ?> describe(String node, String group) {
    Directory directory = topology.directory(node, group);
    GroupId id = GroupId.of(group);
    GroupBuilder<?, ?> builder = configure(running.get(node), directory, id);
    return directory.isShared()
        ? builder.storage(sharedLogs.get(directory).place(id))
        : builder.storageOptions(storage);
  }

  private GroupBuilder<?, ?> configure(RaftHost host, Directory directory, GroupId id) {
    GroupBuilder<?, ?> builder =
        rows.describe(host, id)
            .config(CONFIG)
            .snapshots(SnapshotConfig.defaults().withEveryLogBytes(SNAPSHOT_BYTES));
    return directory.isShared() && !topology.hasDatabases()
        ? builder
        : builder.directory(root.resolve(directory.service(id.value())));
  }

  /// Returns a gRPC transport that drops the messages which [#partition] forbids.
  private Transport transport(String node) {
    Transport real = GrpcTransport.builder().plaintext().listen(topology.address(node)).build();
    InvocationHandler filter =
        (_, method, arguments) ->
            method.getName().equals("send") && isCut.test(node, ((Peer) arguments[1]).id().value())
                ? true
                : method.invoke(real, arguments);
    return (Transport)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Transport.class}, filter);
  }

  /// Separates these hosts from all others. The empty set heals the network.
  void partition(Set<String> side) {
    isCut = (from, to) -> side.contains(from) != side.contains(to);
  }

  /// Separates every host from every other, so that no stopping leader can hand over.
  void partitionAll() {
    isCut = (_, _) -> true;
  }

  void stop(String node) {
    running.remove(node).close();
  }

  /// Leaves the files of the running host, whose databases lack the writes since their flush.
  void crash(String node) throws IOException {
    Path data = root.resolve(node);
    Path image = root.resolve("image");
    await("the files of " + node + " to rest")
        .ignoreExceptionsMatching(
            e -> e instanceof IOException || e instanceof UncheckedIOException)
        .until(() -> {
          FileTrees.delete(image);
          FileTrees.copy(data, image);
          return isCopy(image, data);
        });
    stop(node);
    if (Files.exists(data)) {
      FileTrees.replace(data, image);
    }
  }

  private static boolean isCopy(Path image, Path data) throws IOException {
    List<Path> files = FileTrees.files(data);
    for (Path file : files) {
      if (Files.mismatch(file, image.resolve(data.relativize(file))) >= 0) {
        return false;
      }
    }
    return files.size() == FileTrees.files(image).size();
  }

  List<String> running() {
    return List.copyOf(running.keySet());
  }

  /// Returns the group's open replicas, including removed and halted ones.
  List<RaftNode<?, ?>> replicas(String group) {
    return running.values().stream()
        .<RaftNode<?, ?>>map(host -> host.groups().get(GroupId.of(group)))
        .filter(Objects::nonNull)
        .toList();
  }

  Optional<RaftNode<?, ?>> replica(String node, String group) {
    return Optional.ofNullable(running.get(node)).map(host -> host.groups().get(GroupId.of(group)));
  }

  /// Waits for a leader that a quorum confirms.
  RaftNode<?, ?> leader(String group) {
    return await(
        "a leader of " + group + ", after the refusals " + refusals,
        () ->
            replicas(group).stream()
                .filter(replica -> replica.isLeader() && rows.read(replica).hasReply())
                .findAny());
  }

  List<Row> read(String group) {
    return await(
        "the rows of " + group,
        () ->
            rows.read(leader(group)) instanceof Outcome.Committed<String> done
                ? Optional.of(Rows.parse(done.reply()))
                : Optional.empty());
  }

  @Override
  public void close() {
    partitionAll();
    running().forEach(this::stop);
  }
}
