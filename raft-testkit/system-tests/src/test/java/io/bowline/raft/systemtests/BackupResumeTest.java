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
import io.bowline.raft.fixtures.ProcessCluster;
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
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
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
      return StateSnapshot.isolated(out -> out.write(new byte[STATE_BYTES]));
    }

    @Override
    public void restore(InputStream in) {
      throw new AssertionError("the node never restarts");
    }
  }

  @TempDir Path directory;
  private final LargeState state = new LargeState();
  private RaftHost host;
  private TcpProxy proxy;
  private Path file;

  @BeforeEach
  void start() throws Exception {
    GrpcTransport transport = GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build();
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of("n1"))
            .transport(transport)
            .open();
    proxy = new TcpProxy(host.address());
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
    file = directory.resolve("orders.backup");
  }

  @AfterEach
  void stop() throws IOException {
    proxy.close();
    host.close();
  }

  private Process startBackup(String... options) throws IOException {
    List<String> arguments =
        new ArrayList<>(
            List.of("admin", "backup", file.toString(), "--nodes", proxy.address(), "--plaintext"));
    arguments.addAll(List.of(options));
    return new ProcessBuilder(
            ProcessCluster.java(
                List.of("-XX:TieredStopAtLevel=1"), "io.bowline.raft.cli.BowlineMain", arguments))
        .redirectErrorStream(true)
        .start();
  }

  @Test
  void downloadFinishesAlthoughNoConnectionCarriesAllOfIt() throws Exception {
    proxy.resetAfterBytes(STATE_BYTES / 3);

    Process cli = startBackup();
    String output = new String(cli.getInputStream().readAllBytes(), UTF_8);

    assertThat(cli.waitFor()).as(output).isZero();
    assertThat(Files.size(file)).isGreaterThan(STATE_BYTES);
    assertThat(BackupFormat.verify(new FileDisk(), file).last().index()).isPositive();
    assertThat(state.snapshots).hasValue(1);
  }

  @Test
  void resumingEndsAtTheGivenTimeout() throws Exception {
    proxy.holdAfter(STATE_BYTES / 2);
    Process cli = startBackup("--within", "4s");
    try {
      await().atMost(Duration.ofMinutes(1)).until(this::hasPartialDownload);
      proxy.refuse();
      proxy.cut();

      assertThat(cli.waitFor(30, TimeUnit.SECONDS)).as("ended before the default 60 s").isTrue();
      assertThat(new String(cli.getInputStream().readAllBytes(), UTF_8)).contains("CUT_SHORT");
    } finally {
      cli.destroyForcibly();
    }
  }

  private boolean hasPartialDownload() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.anyMatch(
          one -> one.toString().endsWith(".part") && one.toFile().length() > 1 << 20);
    }
  }
}
