package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.outcome;
import static io.bowline.raft.Polling.await;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/// Runs members n1, n2 and n3 of a group in one process, on real files. A test can start and stop
/// each one separately, and restart it on a different directory.
///
/// The hosts' clocks skip pauses. A test that needs no election starts with
/// [#bootstrapWithStableLeader].
final class RestartableClusterFixture implements AutoCloseable {
  static final Membership INITIAL_MEMBERS =
      Membership.of(
          Member.voter(NodeId.of("n1"), "local:1"),
          Member.voter(NodeId.of("n2"), "local:2"),
          Member.voter(NodeId.of("n3"), "local:3"));
  static final RaftConfig CONFIG =
      RaftConfig.builder()
          .heartbeatInterval(Duration.ofMillis(20))
          .electionTimeout(Duration.ofMillis(150))
          .proposalTimeout(StableLeader.PROPOSAL_TIMEOUT)
          .build();

  /// Opens a member by bootstrapping, joining or resuming.
  @FunctionalInterface
  interface OpenMode {
    RaftNode<String, Long> open(GroupBuilder<String, Long> group) throws RaftException;
  }

  static final OpenMode BOOTSTRAP = group -> group.bootstrap(INITIAL_MEMBERS);
  static final OpenMode RESUME = GroupBuilder::resume;

  private final Path root;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final Map<String, RaftHost> hosts = new ConcurrentHashMap<>();
  private final Map<String, RaftNode<String, Long>> nodes = new ConcurrentHashMap<>();

  private final Map<String, List<String>> applied = new ConcurrentHashMap<>();
  private final Map<String, PauseSkippingEnvironment> clocks = new ConcurrentHashMap<>();

  /// The halt reason of each halted member, by node ID.
  final Map<String, String> halted = new ConcurrentHashMap<>();

  /// Supplies the configuration for a node ID.
  Function<String, RaftConfig> config = _ -> CONFIG;

  /// Wraps the transport of a node, for example to inject faults.
  BiFunction<String, Transport, Transport> transportWrapper = (_, transport) -> transport;

  /// Supplies the host builder for a node ID.
  Function<String, RaftHost.Builder> hostBuilder = _ -> RaftHost.builder();

  /// Supplies the disk for a node ID.
  Function<String, Disk> disk = _ -> new FileDisk();

  /// Whether each member uses a host directory instead of a directory for the group.
  boolean hostDirectories;

  RestartableClusterFixture(Path root) {
    this.root = root;
  }

  Path directory(String name) {
    return root.resolve(name);
  }

  /// Opens a member on the directory named after it.
  RaftNode<String, Long> open(String id, OpenMode opening) throws RaftException {
    return open(id, id, opening);
  }

  /// Opens a member on the given directory, closing the member first if it is running.
  RaftNode<String, Long> open(String id, String directory, OpenMode opening) throws RaftException {
    close(id);
    List<String> seen = new CopyOnWriteArrayList<>();
    applied.put(id, seen);
    halted.remove(id);
    CountingMachine machine = new CountingMachine();
    machine.onApply = seen::add;
    String address = "local:" + id.substring(1);
    PauseSkippingEnvironment clock = new PauseSkippingEnvironment(id, null, disk.apply(id));
    clocks.put(id, clock);
    RaftHost host =
        hostBuilder
            .apply(id)
            .cluster(ClusterId.of("test"))
            .node(NodeId.of(id))
            .transport(transportWrapper.apply(id, network.transport(address, clock)))
            .environment(clock)
            .open();
    hosts.put(id, host);
    GroupBuilder<String, Long> group =
        host.group(GroupId.of("g"), machine)
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .config(config.apply(id))
            .listener(
                new RaftListener() {
                  @Override
                  public void halted(String reason) {
                    halted.put(id, reason);
                  }
                });
    Path path = directory(directory);
    RaftNode<String, Long> node =
        opening.open(
            hostDirectories
                ? group.storage(
                    host.directory(path, StorageOptions.defaults(), (_, _) -> group)
                        .place(GroupId.of("g")))
                : group.directory(path));
    nodes.put(id, node);
    return node;
  }

  void openAll(OpenMode opening) throws RaftException {
    for (String id : List.of("n1", "n2", "n3")) {
      open(id, opening);
    }
  }

  /// Bootstraps the group with a [StableLeader].
  void bootstrapWithStableLeader() throws RaftException {
    config = _ -> StableLeader.config().build();
    openAll(BOOTSTRAP);
    StableLeader.establish(clocks.get("n2"), node("n2"));
  }

  /// Advances the clock of the stable leader until the condition holds.
  void advanceLeaderUntil(Callable<Boolean> condition) {
    StableLeader.advanceUntil(clocks.get("n2"), node("n2"), condition);
  }

  RaftNode<String, Long> node(String id) {
    RaftNode<String, Long> node = nodes.get(id);
    if (node == null) {
      throw new IllegalStateException(id + " is not open");
    }
    return node;
  }

  void close(String id) {
    RaftHost host = hosts.remove(id);
    nodes.remove(id);
    if (host != null) {
      host.close();
    }
  }

  void closeAll() {
    List.copyOf(hosts.keySet()).forEach(this::close);
  }

  LoopbackNetwork network() {
    return network;
  }

  /// Waits until there is exactly one leader, and returns it.
  RaftNode<String, Long> leader() {
    return await()
        .until(
            () -> nodes.values().stream().filter(RaftNode::isLeader).toList(),
            leaders -> leaders.size() == 1)
        .getFirst();
  }

  /// Returns the commands that the member has applied since it was last opened.
  List<String> applied(String id) {
    return applied.getOrDefault(id, List.of());
  }

  /// Commits the command exactly once, on the current leader.
  void commit(String command) {
    OneNodeGroups.commit(this::leader, command);
  }

  /// Proposes the command on the current leader, if any, and returns whether it committed.
  boolean tryCommit(String command) {
    return nodes.values().stream()
        .filter(RaftNode::isLeader)
        .anyMatch(node -> outcome(node.propose(command)) instanceof Outcome.Committed);
  }

  boolean isLedBy(String... ids) {
    return Stream.of(ids).anyMatch(id -> node(id).isLeader());
  }

  /// Waits for a leader, and returns the highest ID among the other initial members.
  String follower() {
    return idOf(leader()).equals("n3") ? "n2" : "n3";
  }

  String idOf(RaftNode<String, Long> node) {
    return nodes.entrySet().stream()
        .filter(entry -> entry.getValue() == node)
        .map(Map.Entry::getKey)
        .findFirst()
        .orElseThrow();
  }

  /// Copies a directory as a backup does.
  void copy(String from, String to) throws IOException {
    try (Stream<Path> all = Files.walk(directory(from))) {
      for (Path path : all.toList()) {
        Path copy = directory(to).resolve(directory(from).relativize(path).toString());
        if (Files.isDirectory(path)) {
          Files.createDirectories(copy);
        } else {
          Files.copy(path, copy);
        }
      }
    }
  }

  @Override
  public void close() {
    StableLeader.stopWithoutTransfer(nodes.values());
    closeAll();
    network.close();
  }
}
