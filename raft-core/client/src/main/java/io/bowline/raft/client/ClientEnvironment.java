package io.bowline.raft.client;

import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/// Provides a client's clock, timers, random numbers and executor.
public interface ClientEnvironment extends AutoCloseable {
  /// Creates an environment that uses the system clock, one timer thread, and separate pools for
  /// internal work and for callbacks. Each pool has two to eight threads, and grows while all of
  /// them are blocked. Many clients may share the environment; close it after closing them.
  ///
  /// @param name the prefix of the thread names
  /// @return an environment with its own daemon threads, which start on demand
  static ClientEnvironment ofThreads(String name) {
    return new ThreadClientEnvironment(name);
  }

  /// Stops the threads after the submitted tasks finish. Discards timers that are not yet due.
  @Override
  default void close() {}

  /// The monotonic clock.
  ///
  /// @return nanoseconds since an arbitrary instant
  long nanoTime();

  /// Runs a task once on the [executor][#executor()], not before the deadline.
  ///
  /// @param deadlineNanos the earliest time to run the task, on the clock of [#nanoTime]
  /// @param task the task, which must not block
  /// @return an action that cancels the task if it has not started yet
  Runnable schedule(long deadlineNanos, Runnable task);

  /// Returns the executor for the client's internal work and, by default, for callbacks.
  ///
  /// @return an executor that may run tasks concurrently
  Executor executor();

  /// Returns the executor for callbacks and reply codecs. It serves clients that have no
  /// [RaftClientBuilder#callbackExecutor], and delivers the outcomes that such an executor has
  /// delayed past their deadline. It should share no thread with [#executor()], because a blocked
  /// callback would then delay the timers.
  ///
  /// @return an executor that may run tasks concurrently; by default [#executor()]
  default Executor callbackExecutor() {
    return executor();
  }

  /// Returns the random generator for retry jitter and session keys. Anyone who guesses a session's
  /// key can use that session, so the generator must be unpredictable if other clients of the group
  /// are untrusted.
  ///
  /// @return a generator that each client uses from one thread at a time
  RandomGenerator random();
}
