package io.bowline.raft.systemtests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.examples.lab.LocalCluster;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.testkit.tcp.TcpProxy;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class BackupResumeTest {
  private static final int STATE_BYTES = 6 << 20;

  private static final class LargeState implements StateMachine<String, String>, Snapshottable {
    final AtomicInteger snapshots = new AtomicInteger();

    @Override
    public void apply(CommittedBatch<String, String> batch) {
      while (batch.next()) {
        batch.reply("ok");
      }
    }

    @Override
    public String query(String any) {
      return "ok";
    }

    @Override
    public StateSnapshot snapshot() {
      snapshots.incrementAndGet();
      return out -> out.write(new byte[STATE_BYTES]);
    }

    @Override
    public void restore(InputStream in) {
      throw new AssertionError("the node never restarts");
    }
  }

  @Test
  void downloadFinishesAlthoughNoConnectionCarriesAllOfIt(@TempDir Path directory)
      throws Exception {
    GrpcTransport transport = GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build();
    LargeState state = new LargeState();
    try (RaftHost host =
            RaftHost.builder()
                .cluster(ClusterId.of("test"))
                .node(NodeId.of("n1"))
                .transport(transport)
                .open();
        TcpProxy proxy = new TcpProxy(host.address())) {
      transport.serveAdmin(host);
      RaftNode<String, String> node =
          host.group(GroupId.of("orders"), state)
              .commands(Codec.utf8())
              .replies(Codec.utf8())
              .directory(directory.resolve("data"))
              .bootstrap(Membership.of(Member.voter(host.node(), proxy.address())));
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> node.propose("first").join() instanceof Outcome.Committed);
      Path file = directory.resolve("orders.backup");
      proxy.resetAfterBytes(STATE_BYTES / 3);

      List<String> arguments =
          List.of("admin", "backup", file.toString(), "--nodes", proxy.address(), "--plaintext");
      Process cli =
          new ProcessBuilder(
                  LocalCluster.java(
                      List.of("-XX:TieredStopAtLevel=1"),
                      "io.bowline.raft.cli.BowlineMain",
                      arguments))
              .redirectErrorStream(true)
              .start();
      String output = new String(cli.getInputStream().readAllBytes(), UTF_8);

      assertThat(cli.waitFor()).as(output).isZero();
      assertThat(Files.size(file)).isGreaterThan(STATE_BYTES);
      assertThat(BackupFormat.verify(new FileDisk(), file).last().index()).isPositive();
      assertThat(state.snapshots).hasValue(1);
    }
  }
}
