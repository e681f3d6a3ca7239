package io.bowline.raft.rocksdb;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.LogThrottle;
import io.bowline.raft.model.Rejection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides whether a handler's exception rejects its command or halts the node.
 *
 * <p>A rejection is safe only if every replica rejects the command too. An exception therefore
 * halts the node if it may depend on this replica's disk, JVM or version of a codec.
 *
 * <p>Owned by the apply stage, except for {@link #metrics}.
 */
final class RejectionPolicy {
  private static final GuardedLogger LOG = GuardedLogger.of(RejectionPolicy.class);
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /**
   * Must never change, because sessions store it on every replica. The exception's message, and
   * even its class, can differ between JVMs.
   */
  private static final String UNEXPECTED = "the handler threw an exception; see the server's log";

  /** Bounds the search, because a cause chain can be cyclic. */
  private static final int MAX_CAUSES = 32;

  private final boolean rejectsExceptions;
  private final AtomicLong unexpectedExceptions = new AtomicLong();
  private final Map<String, LogThrottle> throttlesByHandler = new HashMap<>();

  RejectionPolicy(boolean rejectsExceptions) {
    this.rejectsExceptions = rejectsExceptions;
  }

  /**
   * Rolls back the handler's changes and returns the reason, or throws to halt the node.
   *
   * @param handler describes the command type or the timer table
   */
  String rejectOrThrow(RuntimeException thrown, String handler, RocksTransaction tx) {
    if (!(thrown instanceof Rejection) && !rejectsExceptions) {
      throw thrown;
    }
    tx.rollback(); // Throws a storage error that the handler wrapped or swallowed.
    if (tx.decodingFailure != null) {
      throw new IllegalStateException(
          "a stored key or value does not decode: " + tx.decodingFailure, tx.decodingFailure);
    }
    Throwable cause = thrown;
    for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
      if (cause instanceof Error
          || cause instanceof StorageException
          || cause instanceof InterruptedException) {
        throw new IllegalStateException(
            "the handler failed with " + cause + ", which other replicas may not meet", thrown);
      }
    }
    if (thrown instanceof Rejection) {
      return Objects.requireNonNull(thrown.getMessage());
    }
    report(thrown, handler, tx);
    return UNEXPECTED;
  }

  private void report(RuntimeException thrown, String handler, RocksTransaction tx) {
    unexpectedExceptions.incrementAndGet();
    long suppressed =
        throttlesByHandler
            .computeIfAbsent(handler, first -> new LogThrottle(WARNING_INTERVAL_NANOS))
            .acquire(tx.timeNanos());
    if (suppressed != LogThrottle.SUPPRESSED) {
      LOG.warn(
          thrown,
          "the handler of "
              + handler
              + " threw an exception and was rolled back. Guard its fix with a new application"
              + " level, or the replicas diverge; see docs/operations/failing-command.md",
          "index",
          tx.index(),
          "more",
          suppressed == 0 ? null : suppressed);
    }
  }

  Map<String, Long> metrics() {
    return rejectsExceptions ? Map.of("handler.exceptions", unexpectedExceptions.get()) : Map.of();
  }
}
