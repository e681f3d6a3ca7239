package io.bowline.raft.runtime.exec;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.logging.GuardedLogger;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The door to the world, beside the transport: clock, timers, named executors, disk, random. The
 * simulator replaces it and runs the very code that ships.
 */
public interface NodeEnvironment extends AutoCloseable {
  /**
   * The world as it is: threads of its own, the monotonic clock, that disk.
   *
   * @param name what the threads' names begin with
   * @param callbacks runs them; null for threads of its own
   */
  static NodeEnvironment real(String name, @Nullable Executor callbacks, Disk disk) {
    return new RealEnvironment(name, callbacks, disk);
  }

  /** Ends its threads when what waits is done; called by its owner. */
  @Override
  default void close() {}

  /**
   * Holds up a task of {@link Stage#STATE}, so that it leaves the disk to others. Nothing where a
   * task takes no time.
   */
  default void pause(long nanos) {}

  /** Where a stage runs. */
  enum Stage {
    /** Steps cores; never blocks. */
    RAFT,
    /** Writes the log; may block in the disk. */
    LOG,
    /** Runs state machines. */
    APPLY,
    /**
     * Short work on the disk that no write waits for: segments ahead, entries and snapshots read
     * for slow peers, what is remembered of their starts.
     */
    BACKGROUND,
    /** Futures and listeners of the embedder. */
    CALLBACK,
    /** Writes snapshots, stores those of a leader, and restores from them; takes its time. */
    STATE
  }

  /** The monotonic clock, ns since an arbitrary instant. */
  long nanoTime();

  /**
   * Runs a task once, not before the deadline (clock of {@link #nanoTime}). The task only hands
   * over; it must not block.
   *
   * @return cancels it if it has not begun
   */
  Runnable schedule(long deadlineNanos, Runnable task);

  /** The executor of a stage; tasks handed to it run in order, or beside one another. */
  Executor executor(Stage stage);

  /**
   * Threads beside those of {@link Stage#CALLBACK}, for callbacks that wait for one another and for
   * what an executor of the embedder's refuses.
   */
  default Executor spareCallbacks() {
    return executor(Stage.CALLBACK);
  }

  /**
   * Whether the raft stage, while it sleeps, may borrow the thread of the log stage or of the
   * transport that has something for it: a turn never blocks, and a hand-over to a thread that must
   * wake up first costs more than most turns.
   */
  boolean lendsThreads();

  /** The log of that class; the environment of one node has each line name it. */
  default GuardedLogger log(Class<?> owner) {
    return GuardedLogger.of(owner);
  }

  /** The file system. */
  Disk disk();

  /** A generator for one purpose, for use by one thread. */
  RandomGenerator random(String purpose);
}
