package io.bowline.raft.examples.plugins.transport;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Owns the threads and the open connections of one transport. Thread-safe. */
final class ConnectionRunner {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionRunner.class);
  private static final String CLOSED = "the transport is closed";

  /** Reads and handles a connection's frames. */
  interface Protocol {
    /** Runs until it returns or throws. Both ends log the message of an exception. */
    void run(Connection connection) throws IOException;
  }

  private final ExecutorService threads = Executors.newCachedThreadPool(ConnectionRunner::daemon);
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(ConnectionRunner::daemon);
  private final WarningLog warnings;

  // Guarded by this.
  private final Set<Connection> connections = new HashSet<>();
  private boolean closed;

  ConnectionRunner(WarningLog warnings) {
    this.warnings = warnings;
  }

  private static Thread daemon(Runnable task) {
    Thread thread = new Thread(task, "stream-transport");
    thread.setDaemon(true);
    return thread;
  }

  /** Runs the task on a thread that {@link #close} interrupts. Returns false if it is closed. */
  synchronized boolean execute(Runnable task) {
    if (!closed) {
      threads.execute(task);
    }
    return !closed;
  }

  /** Runs the protocol on the calling thread, closes the stream, and returns why it closed. */
  String run(Network.Stream stream, Protocol protocol) {
    Connection connection = new Connection(stream, warnings);
    Future<?> ticks = register(connection);
    if (ticks == null) {
      connection.abort(CLOSED);
      return CLOSED;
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

  private synchronized @Nullable Future<?> register(Connection connection) {
    if (!execute(connection::writeQueuedFrames)) {
      return null;
    }
    connections.add(connection);
    return timer.scheduleWithFixedDelay(connection::tick, 1, 1, TimeUnit.SECONDS);
  }

  private synchronized void unregister(Connection connection) {
    connections.remove(connection);
  }

  /** Closes all connections, and waits for the threads, so that no callback runs afterwards. */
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
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
