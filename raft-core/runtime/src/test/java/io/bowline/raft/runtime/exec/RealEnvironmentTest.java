package io.bowline.raft.runtime.exec;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.threads.DeferredWakeups;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RealEnvironmentTest {
  @Test
  void clockStartsAtZeroAndTimersFollowIt() throws Exception {
    long before = System.nanoTime();
    try (RealEnvironment real = new RealEnvironment("n1", null)) {
      long now = real.nanoTime();
      assertThat(now).isBetween(0L, System.nanoTime() - before);

      long deadline = now + TimeUnit.MILLISECONDS.toNanos(50);
      CompletableFuture<Long> firedAt = new CompletableFuture<>();
      Runnable _ = real.schedule(deadline, () -> firedAt.complete(real.nanoTime()));
      assertThat(firedAt.get(60, TimeUnit.SECONDS)).isGreaterThanOrEqualTo(deadline);
    }
  }

  @Test
  void pauseParksThreadAndEndsOnInterrupt() {
    try (RealEnvironment real = new RealEnvironment("n1", null)) {
      Thread paused = new Thread(() -> real.pause(TimeUnit.MINUTES.toNanos(1)));
      paused.start();
      try {
        await().until(() -> paused.getState() == Thread.State.TIMED_WAITING);
      } finally {
        paused.interrupt();
      }

      await().until(() -> !paused.isAlive());
    }
  }

  @Test
  void everyThreadPoolRunsNewTasksWhileEarlierOnesHang() throws InterruptedException {
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    CountDownLatch served = new CountDownLatch(Stage.values().length);
    try (RealEnvironment real = new RealEnvironment("hung", null)) {
      for (Stage stage : Stage.values()) {
        for (int i = 0; i < (stage == Stage.STATE || stage == Stage.RESTORE ? 4 : 20); i++) {
          real.executor(stage).execute(released::join);
        }
        real.executor(stage).execute(served::countDown);
      }
      assertThat(served.await(60, TimeUnit.SECONDS)).isTrue();
    } finally {
      released.complete(true);
    }
    await()
        .until(() ->
            Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().startsWith("hung-")));
  }

  @Test
  void logThreadCanWaitForABlockingWrite() {
    try (RealEnvironment real = new RealEnvironment("n1", null)) {
      assertThat(
              CompletableFuture.runAsync(() -> awaitBlockingWrite(real), real.executor(Stage.LOG)))
          .succeedsWithin(Duration.ofSeconds(60));
    }
  }

  @Test
  void threadThatDefersWakeupsCanWaitForABlockingWrite() {
    try (RealEnvironment real = new RealEnvironment("n1", null)) {
      Thread worker =
          CompletableFuture.supplyAsync(Thread::currentThread, real.executor(Stage.LOG)).join();
      await().until(() -> worker.getState() == Thread.State.WAITING);

      DeferredWakeups.run(() -> awaitBlockingWrite(real));
    }
  }

  private static void awaitBlockingWrite(RealEnvironment real) {
    assertThat(CompletableFuture.runAsync(() -> {}, real.blockingLogExecutor()))
        .succeedsWithin(Duration.ofSeconds(60));
  }

  @Test
  void threadsUseTheClassLoaderOfTheCreatorNotOfTheSubmitter() {
    ClassLoader own = Thread.currentThread().getContextClassLoader();
    List<ClassLoader> seen = new CopyOnWriteArrayList<>();
    Runnable task = () -> seen.add(Thread.currentThread().getContextClassLoader());
    try (RealEnvironment real = new RealEnvironment("n1", null)) {
      Thread.currentThread().setContextClassLoader(new ClassLoader(own) {});
      real.executor(Stage.APPLY).execute(task);
      real.spareCallbackExecutor().execute(task);
      real.schedule(real.nanoTime(), task);
      await().until(() -> seen.size() == 3);
    } finally {
      Thread.currentThread().setContextClassLoader(own);
    }
    assertThat(seen).containsOnly(own);
  }
}
