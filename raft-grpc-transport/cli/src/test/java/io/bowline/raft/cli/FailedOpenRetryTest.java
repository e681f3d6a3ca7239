package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateMachineFactory;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.HealingGate;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests autopilot's retries of a failed open against other calls, which needs real threads.
@Tag("slow")
class FailedOpenRetryTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final GroupId ORDERS = GroupId.of("orders");
  private static final StateMachineFactory<String, Long> WORKS =
      _ -> new FaultyWordCounter(_ -> false);
  private static final StateMachineFactory<String, Long> FAILS =
      _ -> {
        throw new IOException("no licence");
      };

  @TempDir Path directory;
  private final CompletableFuture<Boolean> retryStarted = new CompletableFuture<>();
  private final CompletableFuture<Boolean> retryMayEnd = new CompletableFuture<>();
  private volatile StateMachineFactory<String, Long> placedFactory = FAILS;
  private RaftHost host;
  private HostDirectory data;

  @BeforeEach
  void failFirstOpen() throws Exception {
    List<Integer> ports = Ports.free(3);
    String address = "127.0.0.1:" + ports.get(0);
    String list =
        "n0=%s,n1=127.0.0.1:%d,n2=127.0.0.1:%d".formatted(address, ports.get(1), ports.get(2));
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("shop"))
            .node(NodeId.of("n0"))
            .autopilot(AutopilotConfig.of(list))
            .transport(GrpcTransport.builder().listen(address).plaintext().build())
            .open();
    data =
        host.directory(
            directory.resolve("log"),
            StorageOptions.defaults().withSegmentBytes(1 << 20),
            (_, _) -> describe(placedFactory));
    try (var node = describe(WORKS).bootstrap(Membership.of(Member.voter(host.node(), address)))) {
      await().atMost(TIMEOUT).until(node::isLeader);
    }
    assertThat(data.resumeAll(_ -> {}).get().problems()).containsKey(ORDERS);
  }

  @AfterEach
  void closeHost() {
    retryMayEnd.complete(true);
    host.close();
  }

  @Test
  void applicationsOpenWaitsForARunningRetry() {
    placedFactory =
        path -> {
          retryStarted.complete(true);
          retryMayEnd.join();
          return FAILS.open(path);
        };
    assertThat(retryStarted).succeedsWithin(TIMEOUT);

    var direct =
        new FutureTask<>(() -> resume(path -> (retryMayEnd.isDone() ? WORKS : FAILS).open(path)));
    Thread caller = new Thread(direct);
    caller.start();
    await()
        .atMost(TIMEOUT)
        .until(() -> direct.isDone() || caller.getState() == Thread.State.WAITING);
    retryMayEnd.complete(true);

    assertThat(direct).succeedsWithin(TIMEOUT);
  }

  @Test
  void applicationsOpenReplacesOnlyANodeThatARetryOpened() throws Exception {
    placedFactory = WORKS;
    await().atMost(TIMEOUT).until(() -> host.groups().containsKey(ORDERS));
    assertThatThrownBy(() -> resume(FAILS)).hasMessageContaining("no licence");
    await().atMost(TIMEOUT).until(() -> host.groups().containsKey(ORDERS));

    RaftNode<String, Long> own = resume(WORKS);

    await().atMost(TIMEOUT).until(own::isLeader);
    assertThatThrownBy(() -> resume(WORKS)).hasMessageContaining("open on this host already");
  }

  @Test
  @Tag("long")
  void applicationsOpenFailsIfTheNodeOfARetryDoesNotClose() {
    var direct = new FutureTask<>(() -> resume(WORKS));
    openBehindAStuckClose(direct);

    assertThat(direct)
        .failsWithin(TIMEOUT.multipliedBy(2))
        .withThrowableThat()
        .withMessageContaining("has not closed within 30 s");
  }

  @Test
  void interruptEndsTheWaitForTheNodeOfARetryAndKeepsTheRetries() {
    var direct = new FutureTask<>(() -> resume(WORKS));
    openBehindAStuckClose(direct).interrupt();
    assertThat(direct)
        .failsWithin(TIMEOUT)
        .withThrowableThat()
        .withMessageContaining("interrupted");

    retryMayEnd.complete(true);

    await().atMost(TIMEOUT).until(() -> host.groups().containsKey(ORDERS));
  }

  /// Lets a retry open a state machine whose close blocks, and then starts the direct open.
  private Thread openBehindAStuckClose(Runnable direct) {
    class StuckOnClose implements StateMachine<String, Long>, AutoCloseable {
      @Override
      public void apply(CommittedBatch<String, Long> batch) {}

      @Override
      public Long query(String query) {
        return 0L;
      }

      @Override
      public void close() {
        retryMayEnd.join();
      }
    }
    placedFactory = _ -> new StuckOnClose();
    await().atMost(TIMEOUT).until(() -> host.groups().containsKey(ORDERS));
    Thread caller = new Thread(direct);
    caller.start();
    await().atMost(TIMEOUT).until(() -> !host.groups().containsKey(ORDERS));
    return caller;
  }

  @Test
  void applicationsFailedOpenKeepsTheErrorAndTheRetries() {
    assertThatThrownBy(() -> resume(FAILS)).hasMessageContaining("no licence");
    assertThat(host.inventory().closed().getFirst().lastError()).isPresent();

    placedFactory = WORKS;

    await().atMost(TIMEOUT).until(() -> host.groups().containsKey(ORDERS));
  }

  @Test
  void retryThatWaitsForALeaderDoesNotOutlastADestroy() throws Exception {
    placedFactory =
        path -> {
          retryStarted.complete(true);
          HealingGate.CURRENT.get().awaitApproval(path, StorageException.corrupt("bad manifest"));
          return WORKS.open(path);
        };
    assertThat(retryStarted).succeedsWithin(TIMEOUT);
    FoundingId id = host.inventory().closed().getFirst().bootstrapId().orElseThrow();

    var outcome = GroupAdmin.of(host, TIMEOUT).destroy(ORDERS, id, List.of(host.node())).get();

    assertThat(outcome.problems()).isEmpty();
    assertThat(data.groups()).isEmpty();
  }

  private RaftNode<String, Long> resume(StateMachineFactory<String, Long> factory)
      throws Exception {
    return describe(factory).resume();
  }

  private GroupBuilder<String, Long> describe(StateMachineFactory<String, Long> factory) {
    return host.group(ORDERS, factory)
        .directory(directory.resolve("orders"))
        .storage(data.place(ORDERS))
        .commands(Codec.utf8())
        .replies(Codec.int64());
  }
}
