package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.SINGLE_MEMBER;
import static io.bowline.raft.OneNodeGroups.awaitServing;
import static io.bowline.raft.OneNodeGroups.outcome;
import static io.bowline.raft.Polling.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.runtime.exec.ForwardingEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that queued requests still get an outcome when the node's Raft event loop (the Raft stage)
/// throws.
class RaftStageFailureTest {

  @TempDir Path directory;
  private final CountDownLatch release = new CountDownLatch(1);
  private volatile boolean held;
  private volatile boolean breaks;

  /// The deadlines of the pending timers that are short enough to belong to a request.
  private final Set<Long> timers = ConcurrentHashMap.newKeySet();

  /// Pauses the node's Raft event loop so that several requests queue up, and then makes the
  /// iteration that handles them throw.
  private final class FailingEnvironment extends ForwardingEnvironment {
    FailingEnvironment(NodeEnvironment real) {
      super(real);
    }

    @Override
    public Executor executor(Stage stage) {
      Executor delegate = super.executor(stage);
      return stage != Stage.RAFT ? delegate : task -> delegate.execute(() -> run(task));
    }

    private void run(Runnable task) {
      try {
        if (held) {
          release.await();
        }
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
      task.run();
    }

    @Override
    public boolean allowsInlineExecution() {
      return false;
    }

    @Override
    public Runnable schedule(long deadlineNanos, Runnable task) {
      if (breaks && Thread.currentThread().getName().contains("-raft-")) {
        throw new IllegalStateException("no timer");
      }
      if (deadlineNanos - nanoTime() <= StableLeader.PROPOSAL_TIMEOUT.toNanos()) {
        timers.add(deadlineNanos);
      }
      Runnable cancel = super.schedule(deadlineNanos, () -> end(deadlineNanos, task));
      return () -> end(deadlineNanos, cancel);
    }

    private void end(long deadlineNanos, Runnable taskOrCancel) {
      taskOrCancel.run();
      timers.remove(deadlineNanos);
    }
  }

  @Test
  void nodeHaltsAndFailsAllQueuedRequests() throws Exception {
    PauseSkippingEnvironment real = new PauseSkippingEnvironment("n1");
    try (OneNodeGroups groups = new OneNodeGroups(directory)) {
      RaftHost host = groups.host(h -> h.environment(new FailingEnvironment(real)));
      RaftNode<String, Long> node =
          awaitServing(groups.group(host, "g", new CountingMachine()).bootstrap(SINGLE_MEMBER));

      // The injected exception is thrown when the node schedules a timer. Wait until its current
      // timer has expired, so that the next request needs a new one.
      List<Long> current = List.copyOf(timers);
      real.advance(StableLeader.PROPOSAL_TIMEOUT);
      await().until(() -> Collections.disjoint(timers, current));
      assertThat(node.status().join().role()).hasToString("LEADER");
      held = true;
      CompletableFuture<Outcome<Long>> appended = node.propose("x");
      CompletableFuture<Outcome<Long>> taken = node.read("x");
      breaks = true;
      release.countDown();

      // The proposal's outcome is Unknown if it reached the log before the node failed, and
      // NotCommitted otherwise.
      assertThat(outcome(appended))
          .isInstanceOfAny(Outcome.Unknown.class, Outcome.NotCommitted.class);
      assertThat(outcome(taken)).isInstanceOf(Outcome.NotCommitted.class);
      assertThat(outcome(node.propose("y"))).isInstanceOf(Outcome.NotCommitted.class);
      NodeStatus status = node.status().orTimeout(60, SECONDS).join();
      assertThat(status.haltedBecause()).contains("the Raft stage threw").contains("no timer");
      assertThat(node.isLeader()).isFalse();
      breaks = false;
      assertThat(node.close(Polling.PATIENCE)).isTrue();
      await().until(() -> node.runtime().isIdle());
      awaitServing(groups.group(groups.host(_ -> {}), "g", new CountingMachine()).resume());
    }
    real.close();
  }
}
