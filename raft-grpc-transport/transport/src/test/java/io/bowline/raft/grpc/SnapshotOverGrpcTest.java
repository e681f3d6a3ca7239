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
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Checks that a node catches up by snapshot over gRPC after the entries it missed were compacted.
@Timeout(180)
class SnapshotOverGrpcTest {
  private static final long STATE_BYTES = 12 << 20;

  @TempDir private Path root;
  private final Map<String, String> addresses = new LinkedHashMap<>();
  private final Map<String, RaftHost> hosts = new LinkedHashMap<>();
  private final Map<String, LargeSnapshotStateMachine> machines = new LinkedHashMap<>();
  private RaftNode<String, Long> leader;

  /// Snapshot chunks that start after this offset are dropped, which stalls a transfer there.
  private volatile long maxChunkOffset = Long.MAX_VALUE;

  private void listen(String id) throws Exception {
    String address = addresses.getOrDefault(id, "127.0.0.1:0");
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of(id))
            .transport(droppingChunks(GrpcTransport.builder().plaintext().listen(address).build()))
            .open();
    hosts.put(id, host);
    addresses.put(id, host.address());
  }

  private Transport droppingChunks(Transport real) {
    return (Transport)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Transport.class},
            (_, method, arguments) -> {
              if (method.getName().equals("send")
                  && arguments[2] instanceof Message.SnapshotChunk chunk
                  && chunk.offset() > maxChunkOffset) {
                return true;
              }
              return method.invoke(real, arguments);
            });
  }

  private GroupBuilder<String, Long> group(String id) {
    LargeSnapshotStateMachine machine = new LargeSnapshotStateMachine(STATE_BYTES);
    machines.put(id, machine);
    return Objects.requireNonNull(hosts.get(id))
        .group(GroupId.of("g"), machine)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(StableLeader.config().build())
        .directory(root.resolve(id))
        .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
        .snapshots(
            SnapshotConfig.defaults().withEveryLogBytes(100_000).withBytesPerSecond(32 << 20));
  }

  private void start() throws Exception {
    for (String id : List.of("n3", "n2", "n1")) { // The last one leads.
      listen(id);
    }
    leader =
        StableLeader.start(List.copyOf(hosts.values()), host -> group(host.node().value())).get(2);
  }

  private void stop(String id) {
    hosts.remove(id).close();
  }

  private void restart(String id) throws Exception {
    listen(id);
    group(id).resume();
  }

  @AfterEach
  void stopAll() {
    StableLeader.close(List.copyOf(hosts.values()));
  }

  private void write(int count) {
    List<CompletableFuture<Outcome<Long>>> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      calls.add(leader.propose("x".repeat(1_000)));
    }
    calls.forEach(call -> assertThat(call.join()).isInstanceOf(Outcome.Committed.class));
  }

  /// Writes until the leader has deleted an entry that a stopped node lacks. The deletion of an
  /// older segment proves nothing, because the next one may begin where that node's log ends.
  private void compactMissedEntry() throws IOException {
    write(1);
    List<Path> segments;
    try (Stream<Path> files = Files.list(root.resolve("n1/log"))) {
      segments = files.filter(file -> file.toString().endsWith(".log")).toList();
    }
    await()
        .until(() -> {
          write(200);
          return segments.stream().noneMatch(Files::exists);
        });
  }

  private long receivedBytes() {
    try {
      return Files.size(root.resolve("n3/snapshots/received.tmp"));
    } catch (IOException _) {
      return 0;
    }
  }

  /// The node is also stopped during the transfer, and restarts with a partial snapshot on disk.
  @Test
  @Tag("slow")
  void laggingNodeInstallsSnapshotDespiteRestartDuringTransfer() throws Exception {
    start();
    write(10);
    stop("n3");
    compactMissedEntry();

    maxChunkOffset = STATE_BYTES / 2;
    restart("n3");
    await().until(this::receivedBytes, bytes -> bytes > STATE_BYTES / 3);
    stop("n3");
    assertThat(receivedBytes()).isStrictlyBetween(STATE_BYTES / 3, STATE_BYTES);
    assertThat(machines.get("n3").count).as("commands in the old state").isLessThanOrEqualTo(10);

    maxChunkOffset = Long.MAX_VALUE;
    restart("n3");

    await().until(() -> machines.get("n3").count > 10);
    write(10); // Also check that entries after the snapshot reach the node.
    await().until(() -> machines.values().stream().map(m -> m.count).distinct().count() == 1);
  }
}
