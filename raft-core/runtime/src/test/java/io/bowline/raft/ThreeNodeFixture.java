package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import io.bowline.raft.storage.StorageOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Function;

/// A three-node group in one process, with real files and a [StateMachineWithHooks] on each node.
/// The hosts' clocks skip pauses. A test that needs no election uses [#withStableLeader].
final class ThreeNodeFixture implements AutoCloseable {
  static final List<NodeId> IDS = List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));

  /// The election timeout of a group that has no stable leader.
  static final Duration ELECTION_TIMEOUT = Duration.ofMillis(300);

  private static final Membership MEMBERS =
      Membership.of(
          Member.voter(IDS.get(0), "local:1"),
          Member.voter(IDS.get(1), "local:2"),
          Member.voter(IDS.get(2), "local:3"));

  private final Path directory;
  private final boolean hasStableLeader;
  private final Function<NodeId, PauseSkippingEnvironment> environments;
  private final Map<NodeId, PauseSkippingEnvironment> clocks = new ConcurrentHashMap<>();
  private final Map<NodeId, RaftHost> hosts = new ConcurrentHashMap<>();
  private final Map<NodeId, RaftNode<String, Long>> nodes = new ConcurrentHashMap<>();
  private final Map<NodeId, StateMachineWithHooks> machines = new ConcurrentHashMap<>();
  private final Map<NodeId, List<String>> events = new ConcurrentHashMap<>();
  private final BiConsumer<NodeId, String> eventListener;
  final LoopbackNetwork network = new LoopbackNetwork();

  /// Opens all three nodes, with n2 as the [StableLeader].
  static ThreeNodeFixture withStableLeader(Path directory) throws RaftException {
    return withStableLeader(directory, ThreeNodeFixture::defaultEnvironment);
  }

  static ThreeNodeFixture withStableLeader(
      Path directory, Function<NodeId, PauseSkippingEnvironment> environments)
      throws RaftException {
    return new ThreeNodeFixture(directory, true, environments, (_, _) -> {});
  }

  /// Opens all three nodes with a short election timeout, and passes every listener event to
  /// `eventListener`.
  static ThreeNodeFixture withElections(
      Path directory,
      Function<NodeId, PauseSkippingEnvironment> environments,
      BiConsumer<NodeId, String> eventListener)
      throws RaftException {
    return new ThreeNodeFixture(directory, false, environments, eventListener);
  }

  static PauseSkippingEnvironment defaultEnvironment(NodeId id) {
    return new PauseSkippingEnvironment(id.value());
  }

  private ThreeNodeFixture(
      Path directory,
      boolean hasStableLeader,
      Function<NodeId, PauseSkippingEnvironment> environments,
      BiConsumer<NodeId, String> eventListener)
      throws RaftException {
    this.directory = directory;
    this.hasStableLeader = hasStableLeader;
    this.environments = environments;
    this.eventListener = eventListener;
    try {
      for (NodeId id : IDS) {
        open(id, new StateMachineWithHooks());
      }
      if (hasStableLeader) {
        StableLeader.establish(clock(StableLeader.LEADER), node(StableLeader.LEADER));
      }
    } catch (RaftException | RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  void open(NodeId id, StateMachineWithHooks machine) throws RaftException {
    clocks.put(id, environments.apply(id));
    RaftConfig.Builder config =
        hasStableLeader
            ? StableLeader.config()
            : StableLeader.config().electionTimeout(ELECTION_TIMEOUT);
    RaftHost host = network.host(id, clock(id)).open();
    hosts.put(id, host);
    machines.put(id, machine);
    events.computeIfAbsent(id, _ -> new CopyOnWriteArrayList<>());
    var group =
        host.group(GroupId.of("g"), machine)
            .commands(machine.commands())
            .replies(machine.replies())
            .directory(directory.resolve(id.value()))
            .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
            // Disable the entry cache, so that entries are always read from the log files.
            .config(config.tailCacheBytes(0).build())
            .listener(new Recorder(id));
    boolean isStored = Files.exists(directory.resolve(id.value()).resolve("identity"));
    nodes.put(id, isStored ? group.resume(MEMBERS) : group.bootstrap(MEMBERS));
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

  PauseSkippingEnvironment clock(NodeId id) {
    return present(clocks, id);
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
        .until(
            () -> IDS.stream().filter(id -> node(id).isLeader()).toList(),
            leaders -> leaders.size() == 1)
        .getFirst();
  }

  /// Returns n3, unless it leads.
  NodeId follower() {
    return IDS.get(leader().equals(IDS.get(2)) ? 1 : 2);
  }

  /// Commits the command exactly once on the current leader, and returns the reply.
  long commit(String command) {
    return OneNodeGroups.commit(() -> node(leader()), command);
  }

  /// Waits until all nodes have applied the same number of commands, and asserts that none has
  /// halted.
  void assertConverged() {
    await()
        .untilAsserted(
            () -> assertThat(IDS.stream().map(id -> machine(id).query("")).distinct()).hasSize(1));
    for (NodeId id : IDS) {
      assertThat(events(id)).noneMatch(event -> event.startsWith("halted"));
    }
  }

  @Override
  public void close() {
    StableLeader.stopWithoutTransfer(nodes.values());
    hosts.values().forEach(RaftHost::close);
    network.close();
  }
}
