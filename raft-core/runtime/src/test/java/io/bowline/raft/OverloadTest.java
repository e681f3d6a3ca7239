package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.SingleNodeFixture.committed;
import static io.bowline.raft.SingleNodeFixture.config;
import static io.bowline.raft.SingleNodeFixture.outcome;
import static io.bowline.raft.SingleNodeFixture.refused;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that accepted requests count against the node's limits until their outcome is delivered,
/// and that every request completes by its deadline.
class OverloadTest {
  private final CountDownLatch release = new CountDownLatch(1);
  private final CountDownLatch reached = new CountDownLatch(1);

  @AfterEach
  void releaseBlockedThreads() {
    release.countDown();
  }

  private void block() {
    reached.countDown();
    boolean free = false;
    while (!free) {
      try {
        release.await();
        free = true;
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  private static boolean awaitLatch(CountDownLatch latch) {
    try {
      return latch.await(60, SECONDS);
    } catch (InterruptedException _) {
      return false;
    }
  }

  private static <T> List<T> times(int count, Supplier<T> call) {
    List<T> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      calls.add(call.get());
    }
    return calls;
  }

  @Test
  void proposalsCountAgainstLimitUntilApplied() throws Exception {
    RaftConfig config = config().maxPendingProposals(100).build();
    try (SingleNodeFixture one = new SingleNodeFixture(config)) {
      one.machine.setHook("apply stop", this::block);
      CompletableFuture<Outcome<Long>> stuck = one.node.propose("stop");
      reached.await();

      List<CompletableFuture<Outcome<Long>>> calls = times(1_000, () -> one.node.propose("x"));
      List<CompletableFuture<Outcome<Long>>> over = calls.subList(99, 1_000);

      assertThat(over)
          .allSatisfy(call ->
              assertThat(refused(call))
                  .isEqualTo(new Refusal.Overloaded("maxPendingProposals", 100, 100)));
      release.countDown();
      assertThat(committed(stuck)).isEqualTo(2);
      calls.subList(0, 99).forEach(SingleNodeFixture::committed);
      assertThat(committed(one.node.propose("again"))).isEqualTo(102);
    }
  }

  @Test
  void bytesCountAgainstLimitUntilApplied() throws Exception {
    RaftConfig config = config().maxCommandBytes(8 << 10).maxUncommittedBytes(64 << 10).build();
    try (SingleNodeFixture one = new SingleNodeFixture(config)) {
      one.machine.setHook("apply stop", this::block);
      var _ = one.node.propose("stop");
      reached.await();
      String large = "x".repeat(4 << 10);

      List<CompletableFuture<Outcome<Long>>> calls = times(100, () -> one.node.propose(large));

      assertThat(calls.stream().filter(CompletableFuture::isDone).count()).isEqualTo(85);
      assertThat(refused(calls.get(99))).isInstanceOf(Refusal.Overloaded.class);
      release.countDown();
      assertThat(calls.stream().filter(c -> outcome(c) instanceof Outcome.Committed).count())
          .isEqualTo(15);
    }
  }

  @Test
  void bytesCountAgainstLimitUntilDurable(@TempDir Path directory) throws Exception {
    AtomicBoolean stalls = new AtomicBoolean();
    Disk disk =
        new InterceptingDisk(new FileDisk())
            .before(
                Operation.FORCE,
                _ -> {
                  if (stalls.get()) {
                    block();
                  }
                });
    RaftConfig config = config().maxCommandBytes(8 << 10).maxUncommittedBytes(64 << 10).build();
    try (SingleNodeFixture one = new SingleNodeFixture(config, directory, disk)) {
      stalls.set(true);
      var _ = one.node.propose("x");
      reached.await();
      String large = "x".repeat(4 << 10);

      List<CompletableFuture<Outcome<Long>>> calls = times(100, () -> one.node.propose(large));

      assertThat(calls.stream().filter(CompletableFuture::isDone).count()).isEqualTo(85);
      stalls.set(false);
      release.countDown();
      assertThat(calls.stream().filter(c -> outcome(c) instanceof Outcome.Committed).count())
          .isEqualTo(15);
    }
  }

  @Test
  void readsCountAgainstLimitUntilAnswered() throws Exception {
    RaftConfig config = config().maxWaitingReads(100).build();
    try (SingleNodeFixture one = new SingleNodeFixture(config)) {
      one.machine.setHook("apply stop", this::block);
      var _ = one.node.propose("stop");
      reached.await();

      List<CompletableFuture<Outcome<Long>>> calls = times(2_000, () -> one.node.read("q"));

      assertThat(calls.subList(100, 2_000))
          .allSatisfy(call ->
              assertThat(refused(call))
                  .isEqualTo(new Refusal.Overloaded("maxWaitingReads", 100, 100)));
      release.countDown();
      calls.subList(0, 100).forEach(SingleNodeFixture::committed);
      assertThat(committed(one.node.read("q"))).isEqualTo(2);
    }
  }

  @Test
  void proposalsCountAgainstLimitWhileCallbacksBlock() throws Exception {
    RaftConfig config = config().maxPendingProposals(40).build();
    try (SingleNodeFixture one = new SingleNodeFixture(config)) {
      // Block the state machine until the blocking callbacks are attached. If a future completed
      // first, its callback would run on the test thread and block the test.
      CountDownLatch chained = new CountDownLatch(1);
      one.machine.setHook("StateMachine.apply", () -> assertThat(awaitLatch(chained)).isTrue());
      List<CompletableFuture<Void>> calls =
          times(40, () -> one.node.propose("x").thenRun(this::block));
      chained.countDown();

      await().until(() -> refused(one.node.propose("y")) instanceof Refusal.Overloaded);
      release.countDown();

      calls.forEach(CompletableFuture::join);
      await().until(() -> outcome(one.node.propose("z")) instanceof Outcome.Committed);
    }
  }

  @Test
  void requestsTimeOutWhileApplyIsBlocked() throws Exception {
    try (SingleNodeFixture one = new SingleNodeFixture(config().build())) {
      one.machine.setHook("apply stop", this::block);
      CompletableFuture<Outcome<Long>> applying = one.node.propose("stop");
      // Wait until the state machine is blocked in apply(), or the read could finish before that.
      reached.await();
      CompletableFuture<Outcome<Long>> waiting = one.node.propose("x");
      CompletableFuture<Outcome<Long>> read = one.node.read("q");
      one.expireRequests();

      assertThat(outcome(applying)).isInstanceOf(Outcome.Unknown.class);
      assertThat(outcome(waiting)).isInstanceOf(Outcome.Unknown.class);
      assertThat(refused(read)).isInstanceOf(Refusal.TimedOut.class);
      assertThat(refused(one.node.propose("y")))
          .isInstanceOfSatisfying(
              Refusal.Overloaded.class,
              over -> assertThat(over.limit()).isEqualTo("applyBacklogMillis"));
      release.countDown();
      await().until(() -> outcome(one.node.propose("z")) instanceof Outcome.Committed);
    }
  }

  @Test
  void requestsTimeOutWhileQueryIsBlocked() throws Exception {
    try (SingleNodeFixture one = new SingleNodeFixture(config().build())) {
      one.machine.setHook("query stop", this::block);
      CompletableFuture<Outcome<Long>> asked = one.node.read("stop");
      reached.await();
      CompletableFuture<Outcome<Long>> proposed = one.node.propose("x");
      one.expireRequests();

      assertThat(refused(asked)).isInstanceOf(Refusal.TimedOut.class);
      assertThat(outcome(proposed)).isInstanceOf(Outcome.Unknown.class);
      release.countDown();
      await().until(() -> outcome(one.node.read("q")) instanceof Outcome.Committed);
    }
  }

  @Test
  void proposalCompletesWhenNodeClosesDuringApply() throws Exception {
    RaftConfig config = config().build();
    try (SingleNodeFixture one = new SingleNodeFixture(config)) {
      one.machine.setHook("apply stop", this::block);
      CompletableFuture<Outcome<Long>> applying = one.node.propose("stop");
      reached.await();

      var _ = one.node.closeAsync();

      assertThat(outcome(applying)).isInstanceOf(Outcome.Unknown.class);
      release.countDown();
    }
  }

  @Test
  void refusesProposalsThatSlowStateMachineCannotApplyInTime() throws Exception {
    try (SingleNodeFixture one = new SingleNodeFixture(config().build())) {
      Duration perCommand = StableLeader.PROPOSAL_TIMEOUT.dividedBy(100);
      one.machine.setHook("StateMachine.apply", () -> one.clock.advance(perCommand));
      for (int i = 0; i < 30; i++) {
        committed(one.node.propose("x"));
      }

      await()
          .untilAsserted(() ->
              assertThat(times(500, () -> one.node.propose("x")))
                  .map(SingleNodeFixture::outcome)
                  .anyMatch(outcome ->
                      outcome instanceof Outcome.NotCommitted<Long> no
                          && no.refusal() instanceof Refusal.Overloaded over
                          && over.limit().equals("applyBacklogMillis")));

      one.machine.removeHook("StateMachine.apply");
      OneNodeGroups.commit(() -> one.node, "z");
    }
  }

  @Test
  @Tag("slow")
  void fewProposalsTimeOutWhileASlowStateMachineIsOverloaded() throws Exception {
    RaftConfig config =
        config()
            .electionTimeout(Duration.ofMillis(300))
            .proposalTimeout(Duration.ofSeconds(1))
            .build();
    try (SingleNodeFixture one = new SingleNodeFixture(config)) {
      one.machine.setHook("StateMachine.apply", () -> LockSupport.parkNanos(1_000_000));
      List<CompletableFuture<Outcome<Long>>> calls = new ArrayList<>();
      long end = System.nanoTime() + 2_000_000_000L;
      while (System.nanoTime() - end < 0) {
        calls.addAll(times(50, () -> one.node.propose("x")));
        LockSupport.parkNanos(10_000_000);
      }

      List<Outcome<Long>> outcomes = calls.stream().map(SingleNodeFixture::outcome).toList();

      assertThat(outcomes.stream().filter(o -> o instanceof Outcome.Committed).count())
          .isGreaterThan(20);
      long refused = outcomes.stream().filter(o -> o instanceof Outcome.NotCommitted).count();
      long unknown = outcomes.stream().filter(o -> o instanceof Outcome.Unknown).count();
      assertThat(refused).isPositive();
      assertThat(unknown).isLessThan(outcomes.size() / 4);
      one.machine.removeHook("StateMachine.apply");
      await()
          .atMost(Duration.ofSeconds(2))
          .until(() -> outcome(one.node.propose("z")) instanceof Outcome.Committed);
    }
  }
}
