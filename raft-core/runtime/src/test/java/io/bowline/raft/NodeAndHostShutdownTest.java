package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.SINGLE_MEMBER;
import static io.bowline.raft.OneNodeGroups.awaitServing;
import static io.bowline.raft.OneNodeGroups.committed;
import static io.bowline.raft.OneNodeGroups.outcome;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import io.bowline.raft.transport.Transport;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests closing a node or host while work is in progress. Close must return and every future must
/// complete, even if the state machine or the disk is stuck.
class NodeAndHostShutdownTest {
  private static final Duration SHORT = Duration.ofMillis(300);

  @TempDir Path directory;
  private OneNodeGroups groups = new OneNodeGroups(Path.of("."));
  private final CountDownLatch stuck = new CountDownLatch(1);
  private final CountDownLatch inside = new CountDownLatch(1);
  private final CountingMachine machine = new CountingMachine();

  @BeforeEach
  void open() {
    groups = new OneNodeGroups(directory);
  }

  @AfterEach
  void close() {
    stuck.countDown();
    groups.close();
  }

  private void blockUntilReleased() {
    inside.countDown();
    try {
      stuck.await();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static void await(CountDownLatch latch) throws InterruptedException {
    assertThat(latch.await(60, SECONDS)).isTrue();
  }

  private static void awaitUnclosed(RaftNode<?, ?> node, String... reason) {
    Polling.await().untilAsserted(() -> assertThat(node.unclosed().orElse("")).contains(reason));
  }

  private static void awaitIdle(RaftNode<?, ?> node) {
    Polling.await().until(() -> node.runtime().isIdle());
  }

  @Test
  void closedNodeHasNoRunningTasks() throws Exception {
    RaftNode<String, Long> node =
        awaitServing(groups.group(groups.host(_ -> {}), "g", machine).bootstrap(SINGLE_MEMBER));

    assertThat(node.close(Polling.PATIENCE)).isTrue();

    awaitIdle(node);
    assertThat(node.unclosed()).isEmpty();
  }

  @Test
  void closedLeaderReportsLossOfLeadership() throws Exception {
    List<String> events = new CopyOnWriteArrayList<>();
    RaftListener listener =
        new RaftListener() {
          @Override
          public void leadershipGained(long term) {
            events.add("gained");
          }

          @Override
          public void leadershipLost(long term) {
            events.add("lost");
          }

          @Override
          public void healthChanged(boolean serving) {
            events.add(serving ? "serves" : "does not serve");
          }
        };
    RaftNode<String, Long> node =
        awaitServing(
            groups
                .group(groups.host(_ -> {}), "g", machine)
                .listener(listener)
                .bootstrap(SINGLE_MEMBER));
    Polling.await().until(() -> events.contains("serves"));

    node.close();

    assertThat(node.isLeader()).isFalse();
    assertThat(node.leader()).isNull();
    Polling.await()
        .untilAsserted(
            () -> assertThat(events).containsExactly("gained", "serves", "lost", "does not serve"));
  }

  @Test
  void closedNodeReportsRunningWorkUntilBlockedSnapshotWriteReturns() throws Exception {
    RaftNode<String, Long> node =
        awaitServing(groups.group(groups.host(_ -> {}), "g", machine).bootstrap(SINGLE_MEMBER));
    machine.onSnapshot = this::blockUntilReleased;
    committed(node.propose("x"));
    CompletableFuture<?> asked = node.snapshot();
    await(inside);
    node.close(SHORT);

    Polling.await()
        .during(SHORT)
        .untilAsserted(() -> assertThat(node.runtime().isIdle()).isFalse());

    stuck.countDown();
    awaitIdle(node);
    assertThat(asked.orTimeout(60, SECONDS).join()).isNotNull();
  }

  @Test
  void callsOnClosedNodeCompleteInsteadOfHanging() throws Exception {
    RaftNode<String, Long> node =
        awaitServing(groups.group(groups.host(_ -> {}), "g", machine).bootstrap(SINGLE_MEMBER));
    node.close();

    assertThat(outcome(node.propose("x"))).isInstanceOf(Outcome.NotCommitted.class);
    assertThat(outcome(node.read("x"))).isInstanceOf(Outcome.NotCommitted.class);
    assertThat(outcome(node.openSession())).isInstanceOf(Outcome.NotCommitted.class);
    NodeStatus last = node.status().orTimeout(60, SECONDS).join();
    assertThat(last.lastIndex()).isPositive();
  }

  /// The status future must complete although the host's threads have stopped.
  @Test
  void statusIsAvailableAfterHostCloses() throws Exception {
    RaftHost host = groups.host(_ -> {});
    RaftNode<String, Long> node =
        awaitServing(groups.group(host, "g", machine).bootstrap(SINGLE_MEMBER));
    host.close();

    assertThat(node.status().orTimeout(60, SECONDS).join().lastIndex()).isPositive();
  }

  @Test
  void closingOldNodeAgainDoesNotAffectReopenedGroup() throws Exception {
    RaftHost host = groups.host(_ -> {});
    RaftNode<String, Long> old =
        awaitServing(groups.group(host, "g", machine).bootstrap(SINGLE_MEMBER));
    old.close();
    RaftNode<String, Long> again =
        awaitServing(groups.group(host, "g", new CountingMachine()).resume());

    assertThat(old.close(SHORT)).isTrue();

    assertThat(committed(again.propose("x"))).isPositive();
    assertThat(host.groups).containsValue(again);
  }

  @Test
  void closeCompletesCallsAndUnlocksDirectoryWhileApplyIsStuck() throws Exception {
    RaftHost host = groups.host(_ -> {});
    RaftNode<String, Long> node =
        awaitServing(groups.group(host, "g", machine).bootstrap(SINGLE_MEMBER));
    machine.onApply = _ -> blockUntilReleased();
    List<CompletableFuture<?>> calls = new ArrayList<>();
    calls.add(node.propose("stuck"));
    await(inside);
    for (int i = 0; i < 10; i++) {
      calls.add(node.propose("behind it"));
      calls.add(node.read("behind it"));
      calls.add(node.openSession());
      calls.add(node.status());
    }

    assertThat(node.close(SHORT)).isFalse();

    awaitUnclosed(node, "state machine");
    Polling.await().until(() -> host.groups().isEmpty());
    for (CompletableFuture<?> call : calls.subList(1, calls.size())) {
      assertThat(call.orTimeout(60, SECONDS).join()).isNotNull();
    }
    AtomicBoolean calledLate = new AtomicBoolean();
    RaftNode<String, Long> again =
        awaitServing(groups.group(host, "g", new CountingMachine()).resume());
    assertThat(again.isLeader()).isTrue();
    machine.onApply = _ -> calledLate.set(true);
    stuck.countDown();
    assertThat(node.close(Polling.PATIENCE)).isTrue();
    assertThat(calls.getFirst().orTimeout(60, SECONDS).join()).isNotNull();
    awaitIdle(node);
    assertThat(calledLate).as("the state machine was called again after close").isFalse();
  }

  @Test
  void hostCloseGivesUpOnStuckGroups() throws Exception {
    assertThat(hostWithStuckGroups().close(SHORT)).isFalse();
  }

  @Test
  @Tag("slow")
  void hostCloseUsesOneDeadlineForAllStuckGroups() throws Exception {
    RaftHost host = hostWithStuckGroups();

    long started = System.nanoTime();
    assertThat(host.close(Duration.ofSeconds(1))).isFalse();

    assertThat(Duration.ofNanos(System.nanoTime() - started)).isLessThan(Duration.ofSeconds(4));
  }

  private RaftHost hostWithStuckGroups() throws Exception {
    RaftHost host = groups.host(_ -> {});
    CountDownLatch all = new CountDownLatch(5);
    for (int i = 0; i < 5; i++) {
      CountingMachine blocking = new CountingMachine();
      RaftNode<String, Long> node =
          awaitServing(groups.group(host, "g" + i, blocking).bootstrap(SINGLE_MEMBER));
      blocking.onApply =
          _ -> {
            all.countDown();
            blockUntilReleased();
          };
      var _ = node.propose("stuck");
    }
    await(all);
    return host;
  }

  @Test
  void closeFromApplyOrCallbackDoesNotDeadlock() throws Exception {
    RaftHost host = groups.host(_ -> {});
    CompletableFuture<Boolean> fromCallback = new CompletableFuture<>();
    RaftNode<String, Long> node =
        awaitServing(groups.group(host, "g", machine).bootstrap(SINGLE_MEMBER));
    CompletableFuture<Boolean> fromApply = new CompletableFuture<>();
    machine.onApply = _ -> fromApply.complete(node.close(SHORT));

    CompletableFuture<Void> callback =
        node.propose("x").thenAccept(_ -> fromCallback.complete(host.close(Polling.PATIENCE)));

    assertThat(fromApply.orTimeout(60, SECONDS).join())
        .as("close cannot finish while it is called from apply")
        .isFalse();
    assertThat(fromCallback.orTimeout(60, SECONDS).join()).isTrue();
    callback.orTimeout(60, SECONDS).join();
  }

  @Test
  void hungFsyncKeepsDirectoryLocked() throws Exception {
    AtomicBoolean hangs = new AtomicBoolean();
    Disk disk =
        new InterceptingDisk(new FileDisk())
            .before(
                Operation.FORCE,
                _ -> {
                  if (hangs.get()) {
                    blockUntilReleased();
                  }
                });
    RaftHost host = groups.host(h -> h.disk(disk));
    RaftNode<String, Long> node =
        awaitServing(groups.group(host, "g", machine).bootstrap(SINGLE_MEMBER));
    hangs.set(true);
    CompletableFuture<Outcome<Long>> call = node.propose("x");
    await(inside);

    assertThat(node.close(SHORT)).isFalse();

    awaitUnclosed(node, "locked", directory.resolve("g").toString());
    assertThat(outcome(call)).isInstanceOf(Outcome.Unknown.class);
    assertThatThrownBy(() -> groups.group(host, "g", new CountingMachine()).resume())
        .hasMessageContaining("open on this host already");
    hangs.set(false);
    stuck.countDown();
    assertThat(node.close(Polling.PATIENCE)).isTrue();
    awaitServing(groups.group(host, "g", new CountingMachine()).resume());
  }

  @Test
  void closedHostRefusesToOpenGroups() throws Exception {
    RaftHost host = groups.host(_ -> {});
    host.close();

    assertThatThrownBy(() -> groups.group(host, "g", machine).bootstrap(SINGLE_MEMBER))
        .isInstanceOf(RaftException.class)
        .hasMessageContaining("closed");
    assertThat(directory.resolve("g")).doesNotExist();
  }

  @Test
  void closeWaitsUntilTheTransportHasClosedTheGroup() throws Exception {
    try (LoopbackNetwork network = new LoopbackNetwork()) {
      Transport real = network.transport("local:1");
      Transport held =
          (Transport)
              Proxy.newProxyInstance(
                  Transport.class.getClassLoader(),
                  new Class<?>[] {Transport.class},
                  (_, method, arguments) -> {
                    if (method.getName().equals("closeGroup")) {
                      blockUntilReleased();
                    }
                    return method.invoke(real, arguments);
                  });
      RaftHost host = groups.host(builder -> builder.transport(held));
      RaftNode<String, Long> node =
          awaitServing(groups.group(host, "g", machine).bootstrap(SINGLE_MEMBER));
      CompletableFuture<?> closed = node.closeAsync();
      await(inside);

      assertThat(node.close(SHORT)).isFalse();
      assertThat(host.groups()).as("the group cannot be reopened yet").hasSize(1);

      stuck.countDown();
      closed.get(60, SECONDS);
      awaitServing(groups.group(host, "g", new CountingMachine()).resume());
    }
  }

  @Test
  void closeWaitsForASnapshotThatIsStillReadingTheState() throws Exception {
    try (PauseSkippingEnvironment clock = new PauseSkippingEnvironment("n1");
        RaftHost host = groups.host(h -> h.environment(clock))) {
      RaftNode<String, Long> node =
          awaitServing(groups.group(host, "g", machine).bootstrap(SINGLE_MEMBER));
      machine.onSnapshot = this::blockUntilReleased;
      var snapshot = node.admin().within(Duration.ofMinutes(1)).snapshot();
      await(inside);

      assertThat(node.close(SHORT)).isFalse();

      clock.advance(Duration.ofMinutes(1));
      assertThat(snapshot.get(60, SECONDS))
          .extracting("reason")
          .isEqualTo(SnapshotOutcome.Reason.TIMED_OUT);
      stuck.countDown();
      assertThat(node.close(Polling.PATIENCE)).isTrue();
    }
  }
}
