package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.SingleNodeFixture.outcome;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a member that missed compacted entries catches up from the leader's snapshot.
@Timeout(180)
class SnapshotTransferTest {
  private static final String FIRST_SEGMENT = "00000000000000000001.log";

  private static final long LOG_BYTES = 100_000;

  @TempDir private Path root;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final Map<String, RaftHost> hosts = new LinkedHashMap<>();
  private final Map<String, PauseSkippingEnvironment> clocks = new LinkedHashMap<>();
  private final Map<String, RaftNode<String, Long>> nodes = new LinkedHashMap<>();
  private final Map<String, InMemoryChecksumStateMachine> machines = new LinkedHashMap<>();

  /// Lets a test stall a snapshot transfer. Maps a node ID to the number of replies to snapshot
  /// chunks that the node may still send; further replies are dropped.
  private final Map<String, AtomicInteger> remainingReplies = new ConcurrentHashMap<>();

  private RaftConfig config = RestartableClusterFixture.CONFIG;

  private void open(String id, boolean first) throws Exception {
    open(id, first ? RestartableClusterFixture.BOOTSTRAP : RestartableClusterFixture.RESUME);
  }

  private void open(String id, RestartableClusterFixture.OpenMode mode) throws Exception {
    InMemoryChecksumStateMachine machine = new InMemoryChecksumStateMachine();
    PauseSkippingEnvironment environment = new PauseSkippingEnvironment(id);
    Transport transport = network.transport("local:" + id.substring(1), environment);
    RaftHost host =
        network
            .host(NodeId.of(id), environment)
            .transport(droppingSnapshotReplies(id, transport))
            .open();
    GroupBuilder<String, Long> group =
        host.group(GroupId.of("g"), machine)
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .config(config)
            .directory(root.resolve(id))
            .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
            .snapshots(
                new SnapshotConfig(LOG_BYTES, 64 << 20, LOG_BYTES, SnapshotCompression.NONE, 25));
    hosts.put(id, host);
    clocks.put(id, environment);
    machines.put(id, machine);
    nodes.put(id, mode.open(group));
  }

  private Transport droppingSnapshotReplies(String id, Transport delegate) {
    return (Transport)
        Proxy.newProxyInstance(
            Transport.class.getClassLoader(),
            new Class<?>[] {Transport.class},
            (_, method, arguments) -> {
              if (method.getName().equals("send")
                  && arguments[2] instanceof Message.SnapshotReply
                  && remainingReplies.containsKey(id)
                  && remainingReplies.get(id).decrementAndGet() < 0) {
                return true;
              }
              return method.invoke(delegate, arguments);
            });
  }

  private RaftNode<String, Long> node(String id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  private InMemoryChecksumStateMachine machine(String id) {
    return Objects.requireNonNull(machines.get(id));
  }

  private void close(String id) {
    nodes.remove(id);
    machines.remove(id);
    RaftHost host = hosts.remove(id);
    if (host != null) {
      host.close();
    }
  }

  @AfterEach
  void close() {
    StableLeader.stopWithoutTransfer(nodes.values());
    List.copyOf(hosts.keySet()).forEach(this::close);
    network.close();
  }

  /// Proposes commands until every open node has deleted its first log segment.
  private void writeUntilLogsAreCompacted() {
    await()
        .atMost(Duration.ofSeconds(90))
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          for (RaftNode<String, Long> node : List.copyOf(nodes.values())) {
            for (int i = 0; node.isLeader() && i < 20; i++) {
              var _ = node.propose("x".repeat(1_000) + i);
            }
            if (node.isLeader()) {
              outcome(node.propose("last"));
            }
          }
          return nodes.keySet().stream()
              .noneMatch(id -> Files.exists(root.resolve(id).resolve("log/" + FIRST_SEGMENT)));
        });
  }

  private void awaitAgreement() {
    await()
        .until(() ->
            machines.values().stream().map(m -> m.count + "/" + m.sum).distinct().count() == 1);
  }

  @Test
  void laggingMemberCatchesUpFromSnapshot() throws Exception {
    for (String id : List.of("n1", "n2", "n3")) {
      open(id, true);
    }
    await().until(() -> nodes.values().stream().anyMatch(RaftNode::isLeader));
    close("n3");
    writeUntilLogsAreCompacted();

    open("n3", false);

    awaitAgreement();
    assertThat(machine("n3").restored).hasValue(1);
    // With n1 stopped, a command can commit only if n3, which installed the snapshot, accepts it.
    close("n1");
    await()
        .until(() ->
            nodes.values().stream()
                .filter(RaftNode::isLeader)
                .anyMatch(n -> outcome(n.propose("again")) instanceof Outcome.Committed));
    awaitAgreement();
    close("n3");
    open("n3", false);
    awaitAgreement();
  }

  @Test
  void newMemberGetsAStateThatTheLogDoesNotExplain() throws Exception {
    for (String id : List.of("n1", "n2", "n3")) {
      open(id, true);
      machine(id).count = 1_000;
    }
    open("n4", GroupBuilder::join);

    await()
        .until(() ->
            nodes.values().stream()
                .filter(RaftNode::isLeader)
                .map(leader -> leader.admin().add(NodeId.of("n4"), "local:4").join())
                .anyMatch(MembershipOutcome.Done.class::isInstance));

    await().until(() -> machine("n4").count == 1_000);
  }

  /// The leader retains log during a snapshot transfer, but only up to `maxPinnedLogBytes`.
  @Test
  void stalledTransferDoesNotBlockCompactionForever() throws Exception {
    config = StableLeader.config().build();
    for (String id : List.of("n1", "n2", "n3")) {
      open(id, true);
      machine(id).padding = 200_000;
    }
    StableLeader.establish(clocks.get("n2"), node("n2"));
    close("n3");
    writeUntilLogsAreCompacted();
    remainingReplies.put("n3", new AtomicInteger(1)); // the transfer stalls after one reply
    open("n3", false);
    String id = StableLeader.LEADER.value();
    RaftNode<String, Long> leader = node(id);
    await().until(() -> isSending(leader.status().join()));
    String newest = Collections.max(logFiles(id));

    try (LogCapture log = new LogCapture()) {
      await()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> {
            outcome(leader.propose("x".repeat(10_000)));
            // Compaction alone proves nothing, because an idle timeout also releases the log.
            return !log.lines("a snapshot transfer pinned more than").isEmpty()
                && Collections.min(logFiles(id)).compareTo(newest) > 0;
          });
    }

    assertThat(machine("n3").restored).hasValue(0);
  }

  private static boolean isSending(NodeStatus status) {
    return status.snapshots().underWay().stream()
        .anyMatch(work -> work.kind() == SnapshotWork.Kind.SENDING);
  }

  private List<String> logFiles(String id) throws IOException {
    try (Stream<Path> files = Files.list(root.resolve(id).resolve("log"))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".log"))
          .toList();
    }
  }
}
