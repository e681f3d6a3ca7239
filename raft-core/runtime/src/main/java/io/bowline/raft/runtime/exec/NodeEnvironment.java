package io.bowline.raft.runtime.exec;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.logging.GuardedLogger;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A node's access to everything nondeterministic except the network: clock, timers, executors,
/// disk and random numbers. The simulator replaces it to run the production code deterministically.
public interface NodeEnvironment extends AutoCloseable {
  /// Creates the production environment, with its own threads and the system's monotonic clock.
  ///
  /// @param name the prefix for thread names
  /// @param callbacks the executor for user callbacks, or null to use the environment's threads
  static NodeEnvironment real(String name, @Nullable Executor callbacks, Disk disk) {
    return new RealEnvironment(name, callbacks, disk);
  }

  /// Stops the threads once queued tasks have finished. Called by the environment's creator.
  @Override
  default void close() {}

  /// Sleeps to limit the disk bandwidth of a snapshot task. Does nothing in a simulation.
  default void pause(long nanos) {}

  /// Identifies an executor by the kind of work that it runs.
  enum Stage {
    /// Runs the Raft protocol logic of each node. Its tasks never block.
    RAFT,
    /// Writes the log; may block on disk I/O.
    LOG,
    /// Runs state machines.
    APPLY,
    /// Runs short disk tasks that a peer waits for: reading entries and snapshots for lagging
    /// peers, and saving bootstrap records and peers' boot IDs. The scrubber also uses one thread.
    BACKGROUND,
    /// Completes user futures and calls user listeners.
    CALLBACK,
    /// Writes snapshots. These tasks are long and can wait, so no urgent work may queue here.
    STATE,
    /// Verifies received snapshots and restores snapshots. A replica cannot serve meanwhile.
    RESTORE,
    /// Opens, creates and destroys replicas in host directories; starts and ends leader tasks.
    LIFECYCLE,
    /// Runs disk tasks that can wait: preallocating, cleaning and deleting log segments.
    MAINTENANCE,
    /// Runs query handlers on point-in-time views. These tasks can be long.
    READ
  }

  /// The monotonic clock, in nanoseconds. It must start between 0 and 2^61, which leaves over 200
  /// years, because a host compares times directly and uses the extremes of `long` for "never".
  long nanoTime();

  /// The wall clock, in milliseconds since 1970. It may jump, so it serves only for ages that span
  /// restarts. By default it stands still.
  default long currentTimeMillis() {
    return 0;
  }

  /// The largest size that the heap may reach, in bytes.
  default long maxHeapBytes() {
    return 1L << 30;
  }

  /// Runs a task once, no earlier than the deadline on the [#nanoTime] clock. The task must not
  /// block, and should only pass work to a stage.
  ///
  /// @return an action that cancels the task if it has not started
  Runnable schedule(long deadlineNanos, Runnable task);

  /// Returns the stage's executor. Tasks start in submission order and may run concurrently.
  Executor executor(Stage stage);

  /// Like [#executor], but resubmits a rejected task every second. An idle pool rejects tasks while
  /// the process cannot start a thread. Periodic work needs this, because each run schedules the
  /// next, so one lost task would end it for good.
  default Executor retryingExecutor(Stage stage) {
    return task -> executeOrRetry(stage, task, true);
  }

  private void executeOrRetry(Stage stage, Runnable task, boolean isFirstAttempt) {
    try {
      executor(stage).execute(task);
    } catch (RejectedExecutionException e) {
      if (isFirstAttempt) {
        log(NodeEnvironment.class)
            .warn(
                e,
                "cannot start a thread; will retry. Check the process's limit on threads",
                "stage",
                stage);
      }
      schedule(nanoTime() + 1_000_000_000L, () -> executeOrRetry(stage, task, false));
    }
  }

  /// The fallback executor for when callbacks block each other or the user's executor rejects them.
  default Executor spareCallbackExecutor() {
    return executor(Stage.CALLBACK);
  }

  /// Whether a log or transport thread that has work for a node's idle event loop may run that loop
  /// itself. This is faster, because the loop never blocks and most iterations cost less than a
  /// thread switch.
  boolean allowsInlineExecution();

  /// Returns the executor for log writes that the submitting thread blocks on. The default runs
  /// them on that thread, because a simulation has no other.
  default Executor blockingLogExecutor() {
    return Runnable::run;
  }

  /// Starts application code that may block for long, by default on a virtual thread.
  ///
  /// @return an action that interrupts the task
  default Runnable startBlocking(String name, Runnable task) {
    return Thread.ofVirtual().name(name).start(task)::interrupt;
  }

  /// Returns the logger for a class. A node's environment adds the node and group to each line.
  default GuardedLogger log(Class<?> owner) {
    return GuardedLogger.of(owner);
  }

  /// Reports a state that should be impossible, but that the node can survive. It fails a
  /// simulation, and Bowline's own tests, which set `bowline.failOnBug`. In production, the node
  /// only logs it.
  default void reportBug(String description) {
    // Not an assert statement, because some services run with assertions in production.
    if (Boolean.getBoolean("bowline.failOnBug")) {
      throw new AssertionError(description);
    }
  }

  /// Returns the detector of blocked user code. The default reports nothing.
  default BlockedCallDetector blockedCalls() {
    return BlockedCallDetector.DISABLED;
  }

  /// The file system.
  Disk disk();

  /// Returns a random generator for the named purpose. The generator is not thread-safe.
  RandomGenerator random(String purpose);
}
