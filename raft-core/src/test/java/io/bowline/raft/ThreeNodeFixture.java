package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.StorageOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;

/**
 * A three-node group in one process, with real files and a {@link StateMachineWithHooks} on each
 * node.
 */
final class ThreeNodeFixture implements AutoCloseable {
  static final List<NodeId> IDS = List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));
  static final Duration ELECTION_TIMEOUT = Duration.ofMillis(300);

  private static final Membership MEMBERS =
      Membership.of(
          Member.voter(IDS.get(0), "local:1"),
          Member.voter(IDS.get(1), "local:2"),
          Member.voter(IDS.get(2), "local:3"));

  private final Path directory;
  private final BiConsumer<NodeId, RaftHost.Builder> configureHost;
  private final Map<NodeId, RaftHost> hosts = new ConcurrentHashMap<>();
  private final Map<NodeId, RaftNode<String, Long>> nodes = new ConcurrentHashMap<>();
  private final Map<NodeId, StateMachineWithHooks> machines = new ConcurrentHashMap<>();
  private final Map<NodeId, List<String>> events = new ConcurrentHashMap<>();
  private final BiConsumer<NodeId, String> eventListener;
  final LoopbackNetwork network = new LoopbackNetwork();

  /** Opens all three nodes. {@code configureHost} customizes each host. */
  ThreeNodeFixture(Path directory, BiConsumer<NodeId, RaftHost.Builder> configureHost)
      throws RaftException {
    this(directory, configureHost, (id, event) -> {});
  }

  /** Opens all three nodes, and also passes every listener event to {@code eventListener}. */
  ThreeNodeFixture(
      Path directory,
      BiConsumer<NodeId, RaftHost.Builder> configureHost,
      BiConsumer<NodeId, String> eventListener)
      throws RaftException {
    this.directory = directory;
    this.configureHost = configureHost;
    this.eventListener = eventListener;
    for (NodeId id : IDS) {
      open(id, new StateMachineWithHooks());
    }
  }

  void open(NodeId id, StateMachineWithHooks machine) throws RaftException {
    RaftHost.Builder builder =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(id)
            .transport(network.transport("local:" + id.value().substring(1)));
    configureHost.accept(id, builder);
    RaftHost host = builder.open();
    hosts.put(id, host);
    machines.put(id, machine);
    events.computeIfAbsent(id, any -> new CopyOnWriteArrayList<>());
    nodes.put(
        id,
        host.group(GroupId.of("g"), machine)
            .commands(machine.commands())
            .replies(machine.replies())
            .directory(directory.resolve(id.value()))
            .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
            .config(
                RaftConfig.builder()
                    .heartbeatInterval(Duration.ofMillis(30))
                    .electionTimeout(ELECTION_TIMEOUT)
                    .proposalTimeout(Duration.ofSeconds(3))
                    // Disable the entry cache, so that entries are always read from the log files.
                    .tailCacheBytes(0)
                    .build())
            .listener(new Recorder(id))
            .bootstrapOrResume(MEMBERS));
  }

  private final class Recorder implements RaftListener {
    private final NodeId id;

    Recorder(NodeId id) {
      this.id = id;
    }

    private void add(String event) {
      events(id).add(event);
      eventListener.accept(id, event);
    }

    @Override
    public void leadershipGained(long term) {
      add("gained");
    }

    @Override
    public void leadershipLost(long term) {
      add("lost");
    }

    @Override
    public void healthChanged(boolean serving) {
      add(serving ? "serves" : "does not serve");
    }

    @Override
    public void halted(String reason) {
      add("halted: " + reason);
    }
  }

  void close(NodeId id) {
    host(id).close();
  }

  private RaftHost host(NodeId id) {
    return present(hosts, id);
  }

  RaftNode<String, Long> node(NodeId id) {
    return present(nodes, id);
  }

  StateMachineWithHooks machine(NodeId id) {
    return present(machines, id);
  }

  List<String> events(NodeId id) {
    return present(events, id);
  }

  private static <T> T present(Map<NodeId, T> all, NodeId id) {
    T one = all.get(id);
    if (one == null) {
      throw new IllegalArgumentException("unknown node " + id);
    }
    return one;
  }

  NodeId leader() {
    return await()
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofMillis(10))
        .until(
            () -> IDS.stream().filter(id -> node(id).isLeader()).toList(),
            leaders -> leaders.size() == 1)
        .get(0);
  }

  NodeId follower() {
    NodeId leader = leader();
    return IDS.stream().filter(id -> !id.equals(leader)).findFirst().orElseThrow();
  }

  /** Retries the command on the current leader until it commits, and returns the reply. */
  long commit(String command) {
    return await()
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofMillis(10))
        .until(() -> committedOrNot(node(leader()).propose(command)), value -> value >= 0);
  }

  private static long committedOrNot(CompletableFuture<Outcome<Long>> call) {
    return call.orTimeout(20, SECONDS).join() instanceof Outcome.Committed<Long> done
        ? done.reply()
        : -1;
  }

  /**
   * Waits until all nodes have applied the same number of commands, and asserts that none has
   * halted.
   */
  void assertConverged() {
    await()
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofMillis(10))
        .untilAsserted(
            () -> assertThat(IDS.stream().map(id -> machine(id).query("")).distinct()).hasSize(1));
    for (NodeId id : IDS) {
      assertThat(events(id)).noneMatch(event -> event.startsWith("halted"));
    }
  }

  @Override
  public void close() {
    hosts.values().forEach(RaftHost::close);
    network.close();
  }
}
