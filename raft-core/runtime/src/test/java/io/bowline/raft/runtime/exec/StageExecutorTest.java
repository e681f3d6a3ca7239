package io.bowline.raft.runtime.exec;

import static io.bowline.raft.Polling.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.threads.DeferredWakeups;
import io.bowline.raft.threads.ThreadDeaths;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests when the pool starts, wakes and stops its threads.
class StageExecutorTest {
  private final Semaphore threadsLeft = new Semaphore(1_000);
  private final StageExecutor executor = new StageExecutor("stage", 4, this::start);
  private final CountDownLatch stuck = new CountDownLatch(1);

  @AfterEach
  void release() {
    stuck.countDown();
    executor.close();
  }

  private void start(Thread thread) {
    if (!threadsLeft.tryAcquire()) {
      throw new OutOfMemoryError("unable to create native thread");
    }
    thread.start();
  }

  private void blockUntilReleased() {
    try {
      stuck.await();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private CompletableFuture<Thread> submitProbe() {
    CompletableFuture<Thread> runner = new CompletableFuture<>();
    executor.execute(() -> runner.complete(Thread.currentThread()));
    return runner.orTimeout(60, SECONDS);
  }

  @Test
  void workerThatDiesWhileLoggingAFailureIsCounted() throws Exception {
    int deathsBefore = ThreadDeaths.count();
    CompletableFuture<Throwable> death = new CompletableFuture<>();
    executor.execute(() -> {
      Thread.currentThread().setUncaughtExceptionHandler((_, e) -> death.complete(e));
      GuardedLogger.divert((_, _) -> {
        throw new OutOfMemoryError("while logging");
      });
      throw new OutOfMemoryError("in the task");
    });

    assertThat(death.get(60, SECONDS)).hasMessage("while logging");
    assertThat(ThreadDeaths.count()).isGreaterThan(deathsBefore);
  }

  @Test
  void startsThreadWhenAllWorkersAreBlocked() {
    for (int i = 0; i < 3; i++) {
      executor.execute(this::blockUntilReleased);

      assertThat(submitProbe().join()).isNotNull();
    }
    assertThat(executor.threads()).isLessThanOrEqualTo(4);
  }

  @Test
  void blockingTasksSubmittedInOneBurstGetOwnThreadsWhenTheBurstEnds() {
    awaitParked(submitProbe().join());
    CountDownLatch last = new CountDownLatch(1);

    DeferredWakeups.run(() -> {
      executor.execute(this::blockUntilReleased);
      executor.execute(this::blockUntilReleased);
      executor.execute(last::countDown);
      assertThat(executor.threads()).isOne();
    });

    await().until(() -> last.getCount() == 0);
  }

  @Test
  void shortTasksOfABurstShareAThreadUntilOneIsStuck() throws InterruptedException {
    BlockingQueue<Runnable> checks = new LinkedBlockingQueue<>();
    StageExecutor shortTaskPool = StageExecutor.ofShortTasks("short", 4, checks::add);
    CompletableFuture<Thread> first = new CompletableFuture<>();
    shortTaskPool.execute(() -> first.complete(Thread.currentThread()));
    awaitParked(first.orTimeout(60, SECONDS).join());
    Semaphore begun = new Semaphore(0);

    DeferredWakeups.run(() -> {
      for (int i = 0; i < 4; i++) {
        shortTaskPool.execute(() -> {
          begun.release();
          blockUntilReleased();
        });
      }
    });

    for (int threads = 1; threads < 4; threads++) {
      assertThat(shortTaskPool.threads()).isEqualTo(threads);
      checks.remove().run();
    }

    assertThat(begun.tryAcquire(4, 20, SECONDS)).isTrue();
    shortTaskPool.close();
  }

  @Test
  void noStageHasMoreThanThirtyOneThreads() {
    StageExecutor wide = new StageExecutor("wide", 100);
    for (int i = 0; i < 40; i++) {
      wide.execute(this::blockUntilReleased);
    }

    assertThat(wide.threads()).isEqualTo(31);
    wide.close();
  }

  @Test
  void sequentialTasksUseOneThread() {
    for (int i = 0; i < 100; i++) {
      submitProbe().join();
      await().pollInterval(Duration.ofMillis(1)).until(() -> executor.outstandingTasks() == 0);
    }

    assertThat(executor.threads()).isEqualTo(1);
  }

  @Test
  void resubmittedTaskGoesToBackOfQueue() {
    List<String> order = new ArrayList<>();
    StageExecutor alone = new StageExecutor("alone", 1);
    CompletableFuture<Void> done = new CompletableFuture<>();
    alone.execute(this::blockUntilReleased);
    Runnable[] again = new Runnable[1];
    again[0] =
        () -> {
          order.add("a");
          if (order.size() < 4) {
            alone.execute(again[0]);
          } else {
            done.complete(null);
          }
        };
    alone.execute(again[0]);
    alone.execute(() -> order.add("b"));

    stuck.countDown();

    done.orTimeout(60, SECONDS).join();
    assertThat(order).containsExactly("a", "b", "a", "a");
    alone.close();
  }

  @Test
  void exceptionOrInterruptDoesNotAffectNextTask() {
    executor.execute(() -> {
      Thread.currentThread().interrupt();
      throw new StackOverflowError();
    });
    CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
    executor.execute(() -> interrupted.complete(Thread.currentThread().isInterrupted()));

    assertThat(interrupted.orTimeout(60, SECONDS).join()).isFalse();
    await().until(() -> executor.outstandingTasks() == 0);
  }

  @Test
  void threadsExitOnCloseAndLateTasksStillRun() {
    Thread worker = submitProbe().join();
    await().until(() -> worker.getState() == Thread.State.WAITING);

    executor.close();

    for (int late = 0; late < 6; late++) {
      await().until(() -> executor.threads() == 0);
      assertThat(submitProbe().join()).isNotNull();
    }
    await().until(() -> executor.threads() == 0);
  }

  @Test
  void threadStartFailureRejectsTaskOnlyIfPoolIsEmpty() {
    threadsLeft.drainPermits();
    CompletableFuture<String> ran = new CompletableFuture<>();
    assertThatThrownBy(() -> executor.execute(() -> ran.complete("refused")))
        .isInstanceOf(RejectedExecutionException.class);
    assertThat(executor.outstandingTasks()).isZero();

    threadsLeft.release();
    executor.execute(this::blockUntilReleased);
    executor.execute(() -> ran.complete("waited"));
    stuck.countDown();

    assertThat(ran.orTimeout(60, SECONDS).join()).isEqualTo("waited");
    assertThat(executor.threads()).isOne();
  }

  @Test
  void threadStartFailureWakesParkedWorker() {
    Thread sleeper = parkWorkerWithTaskQueued(this::blockUntilReleased, () -> {}).getFirst();
    threadsLeft.drainPermits();

    assertThat(submitProbe().join()).isSameAs(sleeper);
  }

  /// A parked worker may wake spuriously, take a task and block in it. The pool must then give new
  /// tasks to another worker.
  @Test
  void workerBlockedAfterSpuriousWakeupIsNotConsideredParked() {
    Semaphore holdsFirst = new Semaphore(0);
    Semaphore holdsSecond = new Semaphore(0);
    List<Thread> both =
        parkWorkerWithTaskQueued(
            holdsSecond::acquireUninterruptibly, holdsFirst::acquireUninterruptibly);

    LockSupport.unpark(both.get(0));
    await().until(holdsFirst::hasQueuedThreads);
    holdsSecond.release();
    awaitParked(both.get(1));

    assertThat(submitProbe().join()).isSameAs(both.get(1));
    holdsFirst.release();
  }

  /// Returns two workers: the first is parked, and the second runs a task that has resubmitted
  /// itself.
  private List<Thread> parkWorkerWithTaskQueued(Runnable restOfFirstRun, Runnable secondRun) {
    Thread first = submitProbe().join();
    awaitParked(first);
    Semaphore holdsFirst = new Semaphore(0);
    executor.execute(holdsFirst::acquireUninterruptibly);
    await().until(holdsFirst::hasQueuedThreads);
    CompletableFuture<Thread> second = new CompletableFuture<>();
    executor.execute(
        new Runnable() {
          @Override
          public void run() {
            if (Thread.currentThread().equals(first)) {
              secondRun.run();
              return;
            }
            holdsFirst.release();
            awaitParked(first);
            // A task that resubmits itself wakes no other worker, so the idle thread "first" is
            // still parked after this call.
            executor.execute(this);
            second.complete(Thread.currentThread());
            restOfFirstRun.run();
          }
        });
    return List.of(first, second.orTimeout(60, SECONDS).join());
  }

  private static void awaitParked(Thread worker) {
    await().until(() -> worker.equals(LockSupport.getBlocker(worker)));
  }
}
