package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a node catches up by snapshot over gRPC after the entries it missed were compacted.
 */
@Timeout(180)
class SnapshotOverGrpcTest {
  private static final String FIRST_SEGMENT = "log/00000000000000000001.log";
  private static final long STATE_BYTES = 12 << 20;

  @TempDir private Path root;
  private final Map<String, String> addresses = new LinkedHashMap<>();
  private final Map<String, RaftHost> hosts = new LinkedHashMap<>();
  private final Map<String, RaftNode<String, Long>> nodes = new LinkedHashMap<>();
  private final Map<String, LargeSnapshotStateMachine> machines = new LinkedHashMap<>();

  private void listen(String id) throws Exception {
    String address = addresses.getOrDefault(id, "127.0.0.1:0");
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of(id))
            .transport(GrpcTransport.builder().plaintext().listen(address).build())
            .open();
    hosts.put(id, host);
    addresses.put(id, host.address());
  }

  private GroupBuilder<String, Long> group(String id) {
    LargeSnapshotStateMachine machine = new LargeSnapshotStateMachine(STATE_BYTES);
    machines.put(id, machine);
    return Objects.requireNonNull(hosts.get(id))
        .group(GroupId.of("g"), machine)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .directory(root.resolve(id))
        .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
        .snapshots(
            SnapshotConfig.defaults().withEveryLogBytes(100_000).withBytesPerSecond(32 << 20));
  }

  private void start() throws Exception {
    List<Member> members = new ArrayList<>();
    for (String id : List.of("n1", "n2", "n3")) {
      listen(id);
      members.add(Member.voter(NodeId.of(id), Objects.requireNonNull(addresses.get(id))));
    }
    for (String id : addresses.keySet()) {
      nodes.put(id, group(id).bootstrap(Membership.of(members.toArray(new Member[0]))));
    }
  }

  private void stop(String id) {
    nodes.remove(id);
    machines.remove(id);
    RaftHost host = hosts.remove(id);
    if (host != null) {
      host.close();
    }
  }

  private void restart(String id) throws Exception {
    listen(id);
    nodes.put(id, group(id).resume());
  }

  @AfterEach
  void stopAll() {
    List.copyOf(hosts.keySet()).forEach(this::stop);
  }

  private RaftNode<String, Long> leader() {
    await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> nodes.values().stream().anyMatch(RaftNode::isLeader));
    return nodes.values().stream().filter(RaftNode::isLeader).findFirst().orElseThrow();
  }

  private void write(int count) {
    RaftNode<String, Long> leader = leader();
    List<CompletableFuture<Outcome<Long>>> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      calls.add(leader.propose("x".repeat(1_000)));
    }
    calls.forEach(call -> call.orTimeout(60, TimeUnit.SECONDS).join());
  }

  private boolean isCompacted(String id) {
    return !Files.exists(root.resolve(id).resolve(FIRST_SEGMENT));
  }

  private long receivedBytes() {
    try {
      return Files.size(root.resolve("n3/snapshots/received.tmp"));
    } catch (IOException e) {
      return 0;
    }
  }

  /** The node is also stopped during the transfer, and restarts with a partial snapshot on disk. */
  @Test
  @Tag("slow")
  void laggingNodeInstallsSnapshotDespiteRestartDuringTransfer() throws Exception {
    start();
    write(10);
    stop("n3");
    while (!isCompacted("n1") || !isCompacted("n2")) {
      write(200);
    }

    restart("n3");
    await()
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(1))
        .until(() -> receivedBytes() > STATE_BYTES / 3);
    stop("n3");
    long before = receivedBytes();
    restart("n3");

    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> Objects.requireNonNull(machines.get("n3")).restored.get() > 0);
    assertThat(before).isGreaterThan(STATE_BYTES / 3);
    write(10); // Also check that entries after the snapshot reach the node.
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> machines.values().stream().map(m -> m.count).distinct().count() == 1);
  }
}
