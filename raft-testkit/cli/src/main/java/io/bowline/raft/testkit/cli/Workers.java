package io.bowline.raft.testkit.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs the tasks of one command beside one another. Called by one thread. */
final class Workers implements AutoCloseable {
  private final ExecutorService threads;
  private final List<Future<?>> started = new ArrayList<>();

  Workers(int count) {
    this.threads = Executors.newFixedThreadPool(count);
  }

  void start(Callable<?> task) {
    started.add(threads.submit(task));
  }

  /** Waits for all that were started; throws what the first of them has thrown. */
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
