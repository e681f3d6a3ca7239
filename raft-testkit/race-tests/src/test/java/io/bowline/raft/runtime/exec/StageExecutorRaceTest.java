package io.bowline.raft.runtime.exec;

import static io.bowline.raft.races.Races.awaitWithoutTimers;
import static io.bowline.raft.races.Races.concurrently;

import io.bowline.raft.races.Races;
import io.bowline.raft.threads.DeferredWakeups;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.extension.ExtendWith;
import org.pastalab.fray.junit.junit5.FrayTestExtension;
import org.pastalab.fray.junit.junit5.annotations.FrayTest;

/// Submits tasks while the pool's workers park, wake up and exit.
@ExtendWith(FrayTestExtension.class)
class StageExecutorRaceTest {
  private static final int ROUNDS = 3;

  private static void runAndAwait(StageExecutor pool) {
    CompletableFuture<Boolean> ran = new CompletableFuture<>();
    pool.execute(() -> ran.complete(true));
    awaitWithoutTimers(ran);
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 300)
  void taskSubmittedWhileTheWorkerParksIsRun() {
    StageExecutor pool = new StageExecutor("stage", 1);
    for (int round = 0; round < ROUNDS; round++) {
      runAndAwait(pool);
    }
    pool.close();
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 300)
  void taskSubmittedWhileThePoolClosesIsRun() throws Exception {
    StageExecutor pool = new StageExecutor("stage", 1);
    runAndAwait(pool);

    concurrently(pool::close, () -> runAndAwait(pool));
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 300)
  void blockedTaskDoesNotDelayTheNextWhileAWorkerIsIdle() {
    StageExecutor pool = new StageExecutor("stage", 2);
    for (int round = 0; round < ROUNDS; round++) {
      CompletableFuture<Boolean> release = new CompletableFuture<>();
      pool.execute(release::join);
      runAndAwait(pool);
      release.complete(true);
    }
    pool.close();
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 200)
  void tasksWithDeferredWakeupsAreRun() throws Exception {
    StageExecutor pool = StageExecutor.ofShortTasks("stage", 2, Races::fork);
    pool.batchWakeups();
    CompletableFuture<Boolean> nested = new CompletableFuture<>();

    concurrently(
        () -> runAndAwait(pool),
        () ->
            DeferredWakeups.run(
                () -> pool.execute(() -> pool.execute(() -> nested.complete(true)))));

    awaitWithoutTimers(nested);
    pool.close();
  }
}
