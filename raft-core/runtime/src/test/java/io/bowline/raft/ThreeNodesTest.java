package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// End-to-end tests of the public API, with three nodes in one process and real files.
class ThreeNodesTest {

  private static final GroupId GROUP = GroupId.of("sums");
  private static final Membership MEMBERS =
      Membership.of(
          Member.voter(NodeId.of("n1"), "local:1"),
          Member.voter(NodeId.of("n2"), "local:2"),
          Member.voter(NodeId.of("n3"), "local:3"));
  private static final long TAIL_BYTES = 4_096;

  @TempDir Path directory;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final Map<NodeId, RaftHost> hosts = new LinkedHashMap<>();
  private final Map<NodeId, PauseSkippingEnvironment> clocks = new LinkedHashMap<>();
  private final Map<NodeId, RaftNode<String, Long>> nodes = new LinkedHashMap<>();
  private final Map<NodeId, Long> cacheBytes = new ConcurrentHashMap<>();
  private final Map<String, Long> sums = new ConcurrentHashMap<>();
  private final Map<String, Long> peerGauges = new ConcurrentHashMap<>();
  private final List<String> events = new CopyOnWriteArrayList<>();

  private void openWithStableLeader() throws Exception {
    for (Member member : MEMBERS.members()) {
      open(member.id(), StableLeader.config());
    }
    StableLeader.establish(clocks.get(StableLeader.LEADER), nodes.get(StableLeader.LEADER));
  }

  private void openWithElections() throws Exception {
    for (Member member : MEMBERS.members()) {
      open(member.id(), StableLeader.config().electionTimeout(Duration.ofMillis(300)));
    }
  }

  @AfterEach
  void closeAll() {
    StableLeader.stopWithoutTransfer(nodes.values());
    hosts.values().forEach(RaftHost::close);
    network.close();
  }

  private void open(NodeId id, RaftConfig.Builder config) throws Exception {
    PauseSkippingEnvironment clock = new PauseSkippingEnvironment(id.value());
    clocks.put(id, clock);
    RaftHost host = network.host(id, clock).metrics((_, node) -> new RecordingSink(node)).open();
    hosts.put(id, host);
    var group =
        host.group(GROUP, new RunningTotalStateMachine())
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .directory(directory.resolve(id.value()))
            .config(config.tailCacheBytes(TAIL_BYTES).build())
            .listener(new Recorder(id));
    boolean isStored = Files.exists(directory.resolve(id.value()).resolve("identity"));
    nodes.put(id, isStored ? group.resume(MEMBERS) : group.bootstrap(MEMBERS));
  }

  /// Records a node's cache size, peer gauges and counters.
  private final class RecordingSink implements RaftMetrics.Sink {
    private final NodeId id;

    RecordingSink(NodeId id) {
      this.id = id;
    }

    @Override
    public void set(String name, long value) {
      if (name.equals("bowline.log.cache.bytes")) {
        cacheBytes.put(id, value);
      }
    }

    @Override
    public void set(String name, NodeId peer, long value) {
      peerGauges.put(id + " " + name + " " + peer, value);
    }

    @Override
    public void add(String name, long delta) {
      sums.merge(name, delta, Long::sum);
    }

    @Override
    public void time(String name, long nanos) {}
  }

  private final class Recorder implements RaftListener {
    private final NodeId id;

    Recorder(NodeId id) {
      this.id = id;
    }

    @Override
    public void leadershipGained(long term) {
      events.add(id + " gained " + term);
    }

    @Override
    public void leadershipLost(long term) {
      events.add(id + " lost " + term);
    }

    @Override
    public void halted(String reason) {
      events.add(id + " halted " + reason);
    }
  }

  private RaftNode<String, Long> leader() {
    return await()
        .until(
            () -> nodes.values().stream().filter(RaftNode::isLeader).toList(),
            leaders -> leaders.size() == 1)
        .getFirst();
  }

  private static <R> R committed(CompletableFuture<Outcome<R>> call) {
    Outcome<R> outcome = call.orTimeout(60, SECONDS).join();
    assertThat(outcome).isInstanceOf(Outcome.Committed.class);
    return ((Outcome.Committed<R>) outcome).reply();
  }

  private long commit(String command) {
    return OneNodeGroups.commit(this::leader, command);
  }

  @Test
  void refusedProposalsAreCountedInMetrics() throws Exception {
    openWithStableLeader();

    for (RaftNode<String, Long> node : nodes.values()) {
      if (!node.isLeader()) {
        assertThat(node.propose("x").orTimeout(60, SECONDS).join())
            .isInstanceOf(Outcome.NotCommitted.class);
      }
    }

    await().until(() -> sums.getOrDefault("bowline.proposals.refused.total", 0L) > 0);
  }

  @Test
  void snapshotIsRefusedWithoutSnapshottable() throws Exception {
    openWithStableLeader();
    for (RaftNode<String, Long> node : nodes.values()) {
      assertThat(node.snapshot().orTimeout(60, SECONDS).join())
          .isInstanceOfSatisfying(
              SnapshotOutcome.NotTaken.class,
              not -> assertThat(not.reason()).isEqualTo(SnapshotOutcome.Reason.NOT_SUPPORTED));
    }
  }

  @Test
  void commandsAreAppliedInOrderAndReadLinearizably() throws Exception {
    openWithStableLeader();
    RaftNode<String, Long> leader = leader();
    List<CompletableFuture<Outcome<Long>>> calls = new ArrayList<>();

    for (int i = 1; i <= 1000; i++) {
      calls.add(leader.propose(String.valueOf(i)));
    }

    assertThat(committed(calls.get(999))).isEqualTo(500_500);
    assertThat(committed(leader.read("sum"))).isEqualTo(500_500);
  }

  @Test
  void entryCacheStaysWithinConfiguredSize() throws Exception {
    openWithStableLeader();
    RaftNode<String, Long> leader = leader();

    for (int i = 0; i < 300; i++) {
      assertThat(committed(leader.propose("1"))).isPositive();
    }

    await().until(() -> cacheBytes.size() == 3 && !cacheBytes.containsValue(0L));
    assertThat(cacheBytes.values()).allMatch(bytes -> bytes > 0 && bytes < TAIL_BYTES + 1_000);
  }

  @Test
  void leaderReportsPeerLagMetric() throws Exception {
    openWithStableLeader();
    NodeId gone = NodeId.of("n3");

    network.isolate(gone);
    for (int i = 0; i < 10; i++) {
      commit("1");
    }

    await().until(() -> lagAtLeader(gone) >= 10);
    network.heal();
    await().until(() -> lagAtLeader(gone) == 0);
  }

  private long lagAtLeader(NodeId peer) {
    String metric = idOf(leader()) + " bowline.peer.lag.entries " + peer;
    return peerGauges.getOrDefault(metric, -1L);
  }

  @Test
  void followerRefusesProposalWithLeaderHint() throws Exception {
    openWithStableLeader();
    RaftNode<String, Long> leader = leader();
    NodeId leaderId = idOf(leader);
    RaftNode<String, Long> follower = nodes.get(NodeId.of("n3"));

    await()
        .untilAsserted(() -> {
          Outcome<Long> outcome = follower.propose("1").join();
          assertThat(outcome)
              .isEqualTo(new Outcome.NotCommitted<>(new Refusal.NotLeader(), leaderId));
        });
  }

  private NodeId idOf(RaftNode<String, Long> node) {
    return nodes.entrySet().stream()
        .filter(e -> e.getValue() == node)
        .map(Map.Entry::getKey)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void failoverPreservesCommittedWrites() throws Exception {
    openWithElections();
    commit("7");
    RaftNode<String, Long> first = leader();

    network.isolate(idOf(first));
    Outcome<Long> cutOff = first.read("sum").join();
    await().until(() -> nodes.values().stream().anyMatch(n -> n != first && n.isLeader()));
    network.heal();

    assertThat(cutOff).isInstanceOf(Outcome.NotCommitted.class);
    assertThat(commit("5")).isEqualTo(12);
    String id = idOf(first).value();
    await().until(() -> events.stream().anyMatch(e -> e.startsWith(id + " lost")));
  }

  @Test
  void callbackCanLookUpLeaderAfterRefusal() throws Exception {
    openWithStableLeader();
    NodeId leading = idOf(leader());
    RaftNode<String, Long> follower = nodes.get(NodeId.of("n3"));

    await().untilAsserted(() -> assertThat(follower.leader()).isEqualTo(leading));
    NodeId hint =
        follower.read("sum").thenApply(_ -> follower.leader()).orTimeout(60, SECONDS).join();

    assertThat(hint).isEqualTo(leading);
  }

  @Test
  void stateSurvivesRestartOfAllNodes() throws Exception {
    openWithElections();
    commit("41");
    hosts.values().forEach(RaftHost::close);

    openWithElections();
    assertThat(commit("1")).isEqualTo(42);
  }

  @Test
  void sessionAppliesARetryOnce() throws Exception {
    openWithStableLeader();
    RaftNode<String, Long> leader = leader();
    RaftSession<String, Long> session = committed(leader.openSession());
    long sequence = session.nextSequence();

    long first = committed(session.propose(sequence, "5"));
    long again = committed(session.propose(sequence, "5"));

    assertThat(first).isEqualTo(5);
    assertThat(again).isEqualTo(5);
    assertThat(committed(leader.read("sum"))).isEqualTo(5);
  }

  @Test
  void stateMachineThatThrowsHaltsEveryReplicaAtTheSameIndex() throws Exception {
    openWithElections();
    commit("1");

    Outcome<Long> outcome = OneNodeGroups.proposeUntilAccepted(this::leader, "boom");

    assertThat(outcome).isInstanceOf(Outcome.Unknown.class);
    await().until(() -> events.stream().filter(e -> e.contains("halted")).count() >= 2);
    List<String> halted = events.stream().filter(e -> e.contains("halted")).toList();
    assertThat(halted.stream().map(e -> e.substring(3)).distinct()).hasSize(1);
    assertThat(halted.getFirst()).contains("IllegalStateException", "index").doesNotContain("boom");
  }

  @Test
  void aCommandWithoutReplyHaltsTheNode() throws Exception {
    openWithStableLeader();
    Outcome<Long> outcome = leader().propose("silent").join();

    assertThat(outcome).isInstanceOf(Outcome.Unknown.class);
    await().until(() -> events.stream().anyMatch(e -> e.contains("got no reply")));
  }

  @Test
  void throwingQueryFailsOnlyThatRead() throws Exception {
    openWithStableLeader();
    RaftNode<String, Long> leader = leader();

    Outcome<Long> outcome = leader.read("boom").join();

    assertThat(outcome).isInstanceOf(Outcome.NotCommitted.class);
    assertThat(committed(leader.propose("3"))).isEqualTo(3);
  }

  @Test
  void proposeAfterCloseIsRefused() throws Exception {
    openWithStableLeader();
    RaftNode<String, Long> leader = leader();
    leader.close();

    Outcome<Long> outcome = leader.propose("1").join();

    assertThat(outcome).isInstanceOf(Outcome.NotCommitted.class);
    assertThat(((Outcome.NotCommitted<Long>) outcome).refusal()).isInstanceOf(Refusal.Closed.class);
  }
}
