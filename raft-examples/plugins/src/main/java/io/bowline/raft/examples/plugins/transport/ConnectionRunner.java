package io.bowline.raft.examples.plugins.transport;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Owns the threads and the open connections of one transport. Thread-safe.
final class ConnectionRunner {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionRunner.class);
  private static final String CLOSED = "the transport is closed";

  /// Reads and handles a connection's frames.
  interface Protocol {
    /// Runs until it returns or throws. Both ends log the message of an exception.
    void run(Connection connection) throws IOException;
  }

  private final ExecutorService threads;
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, ConnectionRunner::daemon);
  private final WarningLog warnings;

  // Guarded by this.
  private final Set<Connection> connections = new HashSet<>();
  private boolean closed;

  ConnectionRunner(WarningLog warnings, ThreadFactory threadFactory) {
    this.warnings = warnings;
    this.threads = Executors.newCachedThreadPool(threadFactory);
  }

  static Thread daemon(Runnable task) {
    return Thread.ofPlatform().daemon().name("stream-transport").unstarted(task);
  }

  /// Runs the task on a thread that [#close] interrupts.
  ///
  /// @throws IOException if the runner is closed, or the process cannot start another thread
  synchronized void execute(Runnable task) throws IOException {
    if (closed) {
      throw new IOException(CLOSED);
    }
    try {
      threads.execute(task);
    } catch (OutOfMemoryError e) {
      warnings.warn("cannot start a thread", "local", e.toString());
      throw new IOException("cannot start a thread: " + e.getMessage(), e);
    }
  }

  /// Like [#execute], but retries each second until the task starts or the runner closes.
  synchronized void executeWithRetry(Runnable task) {
    try {
      execute(task);
    } catch (IOException _) {
      if (!closed) {
        Future<?> _ = timer.schedule(() -> executeWithRetry(task), 1, TimeUnit.SECONDS);
      }
    }
  }

  /// Starts the timer's thread, which a retry needs when no further thread can be started.
  void startTimer() {
    timer.prestartCoreThread();
  }

  /// Runs the protocol on the calling thread, closes the stream, and returns why it closed.
  String run(Network.Stream stream, Protocol protocol) {
    Connection connection = new Connection(stream, warnings, threads);
    Future<?> ticks;
    try {
      ticks = register(connection);
    } catch (IOException | OutOfMemoryError e) {
      connection.abort(String.valueOf(e.getMessage()));
      return connection.closeReason();
    }
    try {
      protocol.run(connection);
    } catch (IOException e) {
      connection.fail(String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      LOG.error("cannot handle a frame from {}", connection.remote(), e);
      connection.fail("internal error: " + e.getClass().getName());
    } finally {
      connection.close();
      connection.awaitClosed();
      ticks.cancel(false);
      unregister(connection);
    }
    return connection.closeReason();
  }

  private synchronized Future<?> register(Connection connection) throws IOException {
    startTimer();
    execute(connection::writeQueuedFrames);
    connections.add(connection);
    return timer.scheduleWithFixedDelay(connection::tick, 1, 1, TimeUnit.SECONDS);
  }

  private synchronized void unregister(Connection connection) {
    connections.remove(connection);
  }

  /// Closes all connections, and waits for the threads, so that no callback runs afterwards.
  void close() {
    List<Connection> open;
    synchronized (this) {
      closed = true;
      open = List.copyOf(connections);
    }
    open.forEach(connection -> connection.abort(CLOSED));
    timer.shutdownNow();
    threads.shutdownNow();
    try {
      if (!threads.awaitTermination(10, TimeUnit.SECONDS)) {
        LOG.warn("a thread of the transport is still running 10 s after it was closed");
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
