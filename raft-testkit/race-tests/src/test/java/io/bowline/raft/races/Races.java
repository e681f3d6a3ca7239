package io.bowline.raft.races;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Starts and awaits the threads of a race test. Fray fails the test on any uncaught exception.
public final class Races {
  private Races() {}

  /// Runs the task on a new thread. As an executor, it leaves every order of tasks open.
  public static void fork(Runnable task) {
    new Thread(task).start();
  }

  /// Runs each task on a thread of its own, and waits for all of them.
  public static void concurrently(Runnable... tasks) throws InterruptedException {
    List<Thread> threads = Stream.of(tasks).map(Thread::new).toList();
    threads.forEach(Thread::start);
    for (Thread thread : threads) {
      thread.join();
    }
  }

  /// Returns the future's result, or fails if all threads go to sleep first.
  ///
  /// Fray lets a latch's timeout expire exactly when no thread can run, whatever its length. An
  /// untimed wait would miss a lost wake-up, because an idle pool thread would time out and find
  /// the work. `Future.get` would not do either, because it consults the real clock.
  public static <T> T awaitWithoutTimers(CompletableFuture<T> future) {
    CountDownLatch done = new CountDownLatch(1);
    var _ = future.whenComplete((_, _) -> done.countDown());
    assertTrue(
        assertDoesNotThrow(() -> done.await(1, TimeUnit.HOURS)),
        "lost wake-up: work is pending, but every thread is asleep");
    return future.join();
  }
}
