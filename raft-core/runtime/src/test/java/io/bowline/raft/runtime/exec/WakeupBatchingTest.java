package io.bowline.raft.runtime.exec;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.threads.DeferredWakeups;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// Counts the wake-ups that the tasks of many groups cause together.
class WakeupBatchingTest {
  @Test
  void queuedStageTasksWakeOncePerBatch() {
    StageExecutor stage = new StageExecutor("stage", 1);
    stage.batchWakeups();
    try {
      assertThat(tasksDoneAtEachWakeup(stage, 100)).containsExactly(64, 100);
    } finally {
      stage.close();
    }
  }

  @Test
  void dueTimersWakeOncePerBatchAndLeaveLaterOnes() {
    BatchingTimerExecutor timers = new BatchingTimerExecutor(Thread::new);
    CompletableFuture<Boolean> later = new CompletableFuture<>();
    try {
      timers.schedule(System.nanoTime() + 3_600_000_000_000L, () -> later.complete(true));

      assertThat(tasksDoneAtEachWakeup(task -> timers.schedule(System.nanoTime(), task), 300))
          .containsExactly(256, 300);
      assertThat(later).isNotDone();
    } finally {
      timers.close();
    }
  }

  private static List<Integer> tasksDoneAtEachWakeup(Executor executor, int tasks) {
    List<Integer> wakeups = new CopyOnWriteArrayList<>();
    AtomicInteger done = new AtomicInteger();
    Runnable wake = () -> wakeups.add(done.get());
    CompletableFuture<Boolean> allQueued = new CompletableFuture<>();
    for (int i = 0; i < tasks; i++) {
      executor.execute(() -> {
        allQueued.join();
        done.incrementAndGet();
        if (!DeferredWakeups.tryDefer(wake)) {
          wake.run();
        }
      });
    }
    allQueued.complete(true);
    await().until(() -> wakeups.contains(tasks));
    return wakeups;
  }
}
