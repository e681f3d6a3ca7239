package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.SINGLE_MEMBER;
import static io.bowline.raft.OneNodeGroups.awaitServing;
import static io.bowline.raft.OneNodeGroups.committed;
import static io.bowline.raft.OneNodeGroups.outcome;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a blocked group does not delay other groups on the same host.
class SharedHostTest {
  /// The number of groups that the tests block. It is enough to occupy all but one thread of a
  /// thread pool that the host's groups share.
  private static final int STUCK = 7;

  @TempDir Path directory;
  private OneNodeGroups groups = new OneNodeGroups(Path.of("."));
  private final CountDownLatch release = new CountDownLatch(1);
  private final CountDownLatch stuck = new CountDownLatch(STUCK);
  private final PauseSkippingEnvironment clock =
      new PauseSkippingEnvironment("n1", null, hangingDisk());
  private volatile boolean hangs;

  @BeforeEach
  void open() {
    groups = new OneNodeGroups(directory);
  }

  @AfterEach
  void close() {
    release.countDown();
    groups.close();
    clock.close();
  }

  private void hang() {
    stuck.countDown();
    await(release);
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /// Returns a disk on which fsync hangs only for groups whose name contains "stuck".
  private Disk hangingDisk() {
    return new InterceptingDisk(new FileDisk())
        .before(
            Operation.FORCE,
            call -> {
              if (hangs && call.path().toString().contains("stuck")) {
                hang();
              }
            });
  }

  private void assertUnaffected(RaftNode<String, Long> other) throws InterruptedException {
    assertThat(stuck.await(60, SECONDS)).isTrue();

    // Queued behind a stuck group, a write would never finish.
    committed(other.propose("x"));
    committed(other.propose("x"));
  }

  @Test
  void hungFsyncsDoNotBlockOtherGroups() throws Exception {
    RaftHost host = groups.host(h -> h.environment(clock));
    List<RaftNode<String, Long>> nodes = new ArrayList<>();
    for (int i = 0; i < STUCK; i++) {
      nodes.add(
          awaitServing(
              groups.group(host, "stuck" + i, new CountingMachine()).bootstrap(SINGLE_MEMBER)));
    }
    RaftNode<String, Long> other =
        awaitServing(groups.group(host, "other", new CountingMachine()).bootstrap(SINGLE_MEMBER));
    hangs = true;
    List<CompletableFuture<Outcome<Long>>> calls = new ArrayList<>();

    nodes.forEach(node -> calls.add(node.propose("x")));

    assertUnaffected(other);
    clock.advance(StableLeader.PROPOSAL_TIMEOUT.multipliedBy(2));
    for (CompletableFuture<Outcome<Long>> call : calls) {
      assertThat(outcome(call)).as("the request completes by its deadline").isNotNull();
    }
  }

  @Test
  void hungStateMachinesDoNotBlockOtherGroups() throws Exception {
    RaftHost host = groups.host(_ -> {});
    List<RaftNode<String, Long>> nodes = new ArrayList<>();
    for (int i = 0; i < STUCK; i++) {
      CountingMachine machine = new CountingMachine();
      machine.onApply =
          command -> {
            if (command.equals("hang")) {
              hang();
            }
          };
      nodes.add(awaitServing(groups.group(host, "stuck" + i, machine).bootstrap(SINGLE_MEMBER)));
    }
    RaftNode<String, Long> other =
        awaitServing(groups.group(host, "other", new CountingMachine()).bootstrap(SINGLE_MEMBER));

    List<CompletableFuture<Outcome<Long>>> calls = new ArrayList<>();

    nodes.forEach(node -> calls.add(node.propose("hang")));

    assertUnaffected(other);
    assertThat(calls).hasSize(STUCK);
  }

  @Test
  void hungCallbacksDoNotBlockOtherRequests() throws Exception {
    RaftHost host = groups.host(_ -> {});
    CountingMachine machine = new CountingMachine();
    CountDownLatch hooked = new CountDownLatch(1);
    RaftNode<String, Long> node =
        awaitServing(groups.group(host, "stuck", machine).bootstrap(SINGLE_MEMBER));
    RaftNode<String, Long> other =
        awaitServing(groups.group(host, "other", new CountingMachine()).bootstrap(SINGLE_MEMBER));
    machine.onApply = _ -> await(hooked);
    List<CompletableFuture<Void>> hanging = new ArrayList<>();
    for (int i = 0; i < STUCK; i++) {
      hanging.add(node.propose("x").thenAccept(_ -> hang()));
    }
    // Let the commands apply only now that the callbacks are attached. A future that was already
    // complete would run hang() on the test thread.
    hooked.countDown();

    assertUnaffected(other);
    committed(node.propose("in the same group"));
    assertThat(hanging).noneMatch(CompletableFuture::isDone);
  }

  @Test
  void aCallbackMayWaitForAnotherOutcome() throws Exception {
    RaftNode<String, Long> node =
        awaitServing(
            groups
                .group(groups.host(_ -> {}), "g", new CountingMachine())
                .bootstrap(SINGLE_MEMBER));

    CompletableFuture<Outcome<Long>> outer =
        node.propose("x").thenApply(_ -> node.propose("y").join());

    assertThat(committed(outer)).isEqualTo(3);
  }
}
