package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Transfers that outlast gRPC's keepalive, which takes 15 s. They run together to save time.
@Tag("slow")
class SlowLinkTest {
  private static final int BYTES = 4_000_000;
  private static final int TRANSFER_SECONDS = 20;

  /// Fits in the default HTTP/2 window, so that all of it is ahead of the sender's ping.
  private static final int UPLOAD_BYTES = 1_000_000;

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final AdminRequest BACKUP =
      AdminRequest.newBuilder().setGroup("g").setBackup(true).build();

  @TempDir Path directory;

  private static final class LargeState implements StateMachine<String, String>, Snapshottable {
    @Override
    public void apply(CommittedBatch<String, String> batch) {
      while (batch.next()) {
        batch.reply("ok");
      }
    }

    @Override
    public String query(String any) {
      return "x".repeat(BYTES);
    }

    @Override
    public StateSnapshot snapshot() {
      return out -> out.write(new byte[BYTES]);
    }

    @Override
    public void restore(InputStream in) {
      throw new AssertionError("the node never restarts");
    }
  }

  private interface Transfer {
    void run(RaftNode<String, String> node, SlowTunnel tunnel) throws Exception;
  }

  @Test
  void connectionStaysOpenForAsLongAsItDeliversData() throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      List<Future<String>> results =
          threads.invokeAll(
              List.of(
                  onOneConnection("backup", BYTES, SlowLinkTest::downloadBackup),
                  onOneConnection("restore", UPLOAD_BYTES, SlowLinkTest::uploadBackup),
                  onOneConnection("command", BYTES, SlowLinkTest::submitLargeCommand),
                  onOneConnection("reply", BYTES, SlowLinkTest::readLargeReply),
                  onOneConnection("dead", BYTES, SlowLinkTest::loseLinkDuringDownload)));
      SoftAssertions.assertSoftly(softly ->
          results.forEach(one -> softly.assertThatCode(one::get).doesNotThrowAnyException()));
    } finally {
      threads.shutdown();
    }
  }

  private Callable<String> onOneConnection(String name, int bytes, Transfer transfer) {
    return () -> {
      GrpcTransport transport = GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build();
      try (RaftHost host =
              RaftHost.builder()
                  .cluster(ClusterId.of("test"))
                  .node(NodeId.of("n1"))
                  .transport(transport)
                  .open();
          SlowTunnel tunnel = new SlowTunnel(host.address(), bytes / TRANSFER_SECONDS)) {
        transport.serveAdmin(host, (_, _, backup) -> backup.readAllBytes());
        RaftNode<String, String> node =
            host.group(GroupId.of("g"), new LargeState())
                .commands(Codec.utf8())
                .replies(Codec.utf8())
                .directory(directory.resolve(name))
                .bootstrap(Membership.of(Member.voter(host.node(), host.address())));
        await().atMost(PATIENCE).until(() -> node.propose("first").join().hasReply());
        transfer.run(node, tunnel);
        assertThat(tunnel.connections).as(name).hasValue(1);
        return name;
      }
    };
  }

  private static AdminOutcome backUp(SlowTunnel tunnel, Runnable onReply) throws IOException {
    try (GrpcAdmin admin = GrpcAdmin.plaintext()) {
      return admin.ask(tunnel.address(), BACKUP, PATIENCE, _ -> onReply.run()).getOutcome();
    }
  }

  private static void downloadBackup(RaftNode<String, String> node, SlowTunnel tunnel)
      throws IOException {
    assertThat(backUp(tunnel, () -> {}).getBytes()).isGreaterThan(BYTES);
  }

  private static void uploadBackup(RaftNode<String, String> node, SlowTunnel tunnel)
      throws IOException {
    AdminRequest.Builder request = AdminRequest.newBuilder().setGroup("copy");
    request.getRestoreBuilder().setCluster("test");
    InputStream backup = new ByteArrayInputStream(new byte[UPLOAD_BYTES]);
    try (GrpcAdmin admin = GrpcAdmin.plaintext()) {
      assertThat(admin.restore(tunnel.address(), request.build(), PATIENCE, backup).hasOutcome())
          .isTrue();
      assertThat(tunnel.acceptedBytes).hasValueGreaterThan(UPLOAD_BYTES);
    }
  }

  private static void submitLargeCommand(RaftNode<String, String> node, SlowTunnel tunnel)
      throws InterruptedException {
    try (RaftClient<String, String> client = openClient(node, tunnel)) {
      client.submitAndWait("x".repeat(300_000)).orElseThrow(); // Makes the node widen its window.
      client.submitAndWait("x".repeat(BYTES)).orElseThrow();
      assertThat(tunnel.acceptedBytes).as("the command is sent once").hasValueLessThan(2L * BYTES);
    }
  }

  private static void readLargeReply(RaftNode<String, String> node, SlowTunnel tunnel) {
    try (RaftClient<String, String> client = openClient(node, tunnel)) {
      assertThat(client.query("all").join().orElseThrow().length()).isEqualTo(BYTES);
      assertThat(tunnel.acceptedBytes).as("the reply is sent once").hasValueLessThan(2L * BYTES);
    }
  }

  private static void loseLinkDuringDownload(RaftNode<String, String> node, SlowTunnel tunnel) {
    assertThatThrownBy(() -> backUp(tunnel, () -> tunnel.dead = true))
        .hasMessageContaining("Keepalive failed");
    await().atMost(Duration.ofSeconds(20)).until(() -> tunnel.closedSockets.get() == 2);
  }

  private static RaftClient<String, String> openClient(
      RaftNode<String, String> node, SlowTunnel tunnel) {
    return node.clientBuilder()
        .addresses(List.of(tunnel.address()))
        .configuredAddressesOnly(true)
        .attemptTimeout(Duration.ofSeconds(3))
        .timeout(PATIENCE)
        .open();
  }
}
