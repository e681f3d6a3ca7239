package io.bowline.raft.harness.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Runs a command's tasks in parallel. Not thread-safe.
final class WorkerPool implements AutoCloseable {
  private final ExecutorService threads;
  private final List<Future<?>> started = new ArrayList<>();

  WorkerPool(int count) {
    this.threads = Executors.newFixedThreadPool(count);
  }

  void start(Callable<?> task) {
    started.add(threads.submit(task));
  }

  /// Waits for the tasks in submission order, and throws at the first failed task.
  void await() throws InterruptedException, ExecutionException {
    for (Future<?> task : started) {
      task.get();
    }
    started.clear();
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
