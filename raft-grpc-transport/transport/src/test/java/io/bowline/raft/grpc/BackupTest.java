package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.storage.directory.Restoration;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests backing up a running group and restoring a new group from the backup.
class BackupTest {
  private static final GroupId GROUP = GroupId.of("counts");
  private static final long STATE_BYTES = 2 << 20;

  @TempDir Path directory;
  private final List<RaftHost> hosts = new ArrayList<>();
  private final GrpcClientTransport clients = GrpcClientTransport.plaintext();

  @AfterEach
  void close() {
    clients.close();
    StableLeader.close(hosts);
  }

  private RaftHost host(String id, String address) throws RaftException {
    return host(id, NoHelloTimeout.builder().plaintext().listen(address).build());
  }

  private RaftHost host(String id, GrpcTransport transport) throws RaftException {
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of(id))
            .transport(transport)
            .open();
    hosts.add(host);
    return host;
  }

  private GroupBuilder<String, Long> group(
      RaftHost host, LargeSnapshotStateMachine state, String subdirectory) {
    return host.group(GROUP, state)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(StableLeader.config().build())
        .directory(directory.resolve(subdirectory));
  }

  private RaftNode<String, Long> bootstrapNode(RaftHost host) throws RaftException {
    RaftNode<String, Long> node =
        StableLeader.startAlone(
            host, group(host, new LargeSnapshotStateMachine(STATE_BYTES), "old"));
    assertThat(node.propose("first").join()).isInstanceOf(Outcome.Committed.class);
    return node;
  }

  private RaftClient<String, Long> client(String address) {
    return RaftClient.builder()
        .cluster(ClusterId.of("test"))
        .group(GROUP)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .addresses(List.of(address))
        .transport(clients)
        .timeout(Duration.ofSeconds(30))
        .open();
  }

  @Test
  void restoredGroupHasWritesUpToBackupIndexAndRefusesOldClients() throws Exception {
    RaftHost old = host("n1", "127.0.0.1:0");
    RaftNode<String, Long> node = bootstrapNode(old);
    ByteArrayOutputStream backup = new ByteArrayOutputStream();
    TreeMap<Long, Long> countAt = new TreeMap<>();
    try (RaftClient<String, Long> client = client(old.address())) {
      write(client, countAt);
      long before = countAt.lastKey();
      CompletableFuture<BackupOutcome> outcome = node.admin().backup(backup);
      do {
        write(client, countAt);
      } while (!outcome.isDone());
      BackupOutcome.Written written = (BackupOutcome.Written) outcome.join();
      assertThat(written.bytes()).isEqualTo(backup.size());
      assertThat(written.index()).isGreaterThanOrEqualTo(before);
      old.close();

      Restoration.Wish request =
          new Restoration.Wish(
              ClusterId.of("test"),
              GROUP,
              NodeId.of("n1"),
              old.address(),
              GroupSettings.defaults());
      Restoration.restore(
          new ByteArrayInputStream(backup.toByteArray()),
          new FileDisk(),
          directory.resolve("new"),
          request,
          new SecureRandom());
      RaftNode<String, Long> restored =
          group(host("n1", old.address()), new LargeSnapshotStateMachine(STATE_BYTES), "new")
              .resume();

      assertAcceptsWritesAndNewMember(
          restored, old.address(), countAt.floorEntry(written.index()).getValue());
      assertThat(client.queryAndWait(""))
          .extracting("refusal")
          .isInstanceOf(Refusal.OtherFounding.class);
    }
  }

  private static void write(RaftClient<String, Long> client, Map<Long, Long> countAt) {
    for (CompletableFuture<Outcome<Long>> call :
        Stream.generate(() -> client.submit("one")).limit(16).toList()) {
      Outcome.Committed<Long> done = (Outcome.Committed<Long>) call.join();
      countAt.put(done.index(), done.reply());
    }
  }

  private void assertAcceptsWritesAndNewMember(
      RaftNode<String, Long> restored, String address, long count) throws Exception {
    try (RaftClient<String, Long> client = client(address)) {
      assertThat(client.submitAndWait("one")).extracting("reply").isEqualTo(count + 1);
      RaftHost second = host("n2", "127.0.0.1:0");
      LargeSnapshotStateMachine copy = new LargeSnapshotStateMachine(STATE_BYTES);
      group(second, copy, "second").join();

      assertThat(restored.admin().add(second.node(), second.address()).join())
          .isInstanceOf(MembershipOutcome.Done.class);
      assertThat(client.submitAndWait("one")).extracting("reply").isEqualTo(count + 2);
      await().until(() -> copy.count == count + 2);
    }
  }

  /// Returns a stream that runs the given action on its third write.
  private static OutputStream sink(Runnable fault) {
    return new ByteArrayOutputStream() {
      private int writes;

      @Override
      public void write(byte[] bytes) {
        if (++writes == 3) {
          fault.run();
        }
      }
    };
  }

  @Test
  void confirmedBackupNeedsAReadIndex() throws Exception {
    GrpcTransport transport = NoHelloTimeout.builder().plaintext().listen("127.0.0.1:0").build();
    RaftHost host = host("n1", transport);
    transport.serveAdmin(host);
    RaftNode<String, Long> node = bootstrapNode(host);
    AdminRequest backup =
        AdminRequest.newBuilder()
            .setGroup(GROUP.value())
            .setBackup(true)
            .setBackupConfirmed(true)
            .build();
    Duration timeout = Duration.ofMinutes(1);
    try (GrpcAdmin admin = GrpcAdmin.plaintext()) {
      assertThat(admin.ask(host.address(), backup, timeout, _ -> {}).getOutcome().getBytes())
          .isPositive();

      node.close();
      group(host, new LargeSnapshotStateMachine(STATE_BYTES), "joining").join();

      assertThat(admin.ask(host.address(), backup, timeout, _ -> {}).getOutcome().getReason())
          .isEqualTo("NOT_LEADER");
    }
  }

  @Test
  void failingOrBlockedOutputStreamFailsOnlyThatBackup() throws Exception {
    RaftNode<String, Long> node = bootstrapNode(host("n1", "127.0.0.1:0"));
    OutputStream closed = Files.newOutputStream(directory.resolve("closed"));
    closed.close();
    CompletableFuture<String> never = new CompletableFuture<>();
    AtomicBoolean stalls = new AtomicBoolean();

    assertThat(node.admin().backup(closed).join())
        .extracting("reason")
        .isEqualTo(BackupOutcome.Reason.SINK_FAILED);
    assertThat(
            node.admin()
                .backup(
                    sink(() -> {
                      throw new AssertionError("no such bucket");
                    }))
                .join())
        .asString()
        .contains("SINK_FAILED", "no such bucket");
    Runnable stall =
        () -> {
          stalls.set(true);
          never.join();
        };
    // On a busy machine, a backup can time out before it reaches the write that blocks.
    BackupOutcome stalled =
        await()
            .until(
                () -> node.admin().within(Duration.ofSeconds(3)).backup(sink(stall)).join(),
                _ -> stalls.get());
    assertThat(stalled).extracting("reason").isEqualTo(BackupOutcome.Reason.TIMED_OUT);
    for (int i = 0; i < 3; i++) {
      assertThat(node.propose("one").join()).isInstanceOf(Outcome.Committed.class);
      assertThat(node.snapshot().join()).isInstanceOf(SnapshotOutcome.Taken.class);
    }
    await()
        .untilAsserted(() ->
            assertThat(directory.resolve("old/snapshots").toFile().list())
                .as("the stalled backup does not pin a snapshot")
                .hasSize(2));
    never.complete("");
  }

  @Test
  void backupFailsWithoutSnapshotSupport() throws Exception {
    RaftHost host = host("n1", "127.0.0.1:0");
    RaftNode<String, Long> node =
        host.group(GROUP, new WordCountStateMachine())
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .directory(directory)
            .bootstrap(Membership.of(Member.voter(host.node(), host.address())));

    assertThat(node.admin().backup(OutputStream.nullOutputStream()).join())
        .asString()
        .contains("NO_SNAPSHOT", "NOT_SUPPORTED");
  }
}
