package io.bowline.raft;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.threads.DaemonThreadFactory;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Implements [LeaderTask#onThread]. Immutable, so that groups can share it.
final class ThreadLeaderTask<C, R> implements LeaderTask<C, R> {
  private static final GuardedLogger LOG = GuardedLogger.of(LeaderTask.class);
  private static final long MIN_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long MAX_RETRY_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final String name;
  private final Body<C, R> body;
  private final ThreadFactory threads;

  ThreadLeaderTask(String name, Body<C, R> body) {
    this.name = Objects.requireNonNull(name, "name");
    this.body = Objects.requireNonNull(body, "body");
    this.threads = new DaemonThreadFactory(name);
  }

  @Override
  public AutoCloseable start(Leadership<C, R> leadership) {
    Run run = new Run(leadership);
    run.thread.start();
    return run;
  }

  /// One thread. Closing only interrupts it; [LeaderTaskRunner] waits for its exit.
  final class Run implements AutoCloseable {
    final Thread thread = threads.newThread(this::runUntilDone);
    final CompletableFuture<@Nullable Void> exited = new CompletableFuture<>();
    private final Leadership<C, R> leadership;

    /// Null if the application passed a [Leadership] of its own.
    private final @Nullable GuardedEnvironment environment;

    private volatile boolean closed;

    private Run(Leadership<C, R> leadership) {
      this.leadership = leadership;
      this.environment =
          leadership instanceof LeaderTaskRunner.Term<C, R> term ? term.environment() : null;
    }

    @Override
    public void close() {
      closed = true;
      thread.interrupt();
    }

    private boolean isWanted() {
      return !closed && leadership.isActive();
    }

    private void runUntilDone() {
      try {
        long delay = 0;
        while (isWanted()) {
          long began = System.nanoTime();
          try {
            runBody(delay != 0);
            return;
          } catch (Exception | Error e) {
            boolean ranLong = System.nanoTime() - began > MAX_RETRY_NANOS;
            delay = Math.clamp(ranLong ? 0 : 2 * delay, MIN_RETRY_NANOS, MAX_RETRY_NANOS);
            awaitRetry(e, delay);
          }
        }
      } finally {
        clearFailure();
        exited.complete(null);
      }
    }

    /// A body may never return, so a restart counts as a success once it has run for a while.
    private void runBody(boolean isRestart) throws Exception {
      Runnable cancelTimer =
          isRestart && environment != null
              ? environment.schedule(environment.nanoTime() + MAX_RETRY_NANOS, this::clearFailure)
              : () -> {};
      try {
        body.run(leadership);
      } finally {
        cancelTimer.run();
      }
    }

    private void clearFailure() {
      if (environment != null) {
        environment.guard().failures().clear(Work.LEADER_TASK, name);
      }
    }

    private void awaitRetry(Throwable failure, long nanos) {
      // An interrupt that the body left behind must not skip the delay. One from close() is not
      // lost, because that method sets its flag first.
      var _ = Thread.interrupted();
      GuardedLogger log =
          environment == null ? LOG : LOG.withContext(environment.guard().logContext());
      if (!isWanted()) {
        log.debug("leader task '" + name + "' ended", "cause", failure);
        return;
      }
      if (environment != null) {
        environment
            .guard()
            .failures()
            .record(Work.LEADER_TASK, name, ExceptionRedactor.redact(failure));
      }
      long millis = TimeUnit.NANOSECONDS.toMillis(nanos);
      log.warn(failure, "leader task '" + name + "' failed; restarting it in " + millis + " ms");
      try {
        Thread.sleep(millis);
      } catch (InterruptedException _) {
        log.debug("leader task '" + name + "' was interrupted before its restart");
      }
    }
  }
}
