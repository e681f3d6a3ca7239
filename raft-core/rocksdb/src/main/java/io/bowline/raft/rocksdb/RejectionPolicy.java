package io.bowline.raft.rocksdb;

import static java.util.Collections.emptyNavigableMap;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.LogThrottle;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.rocksdb.RocksTransaction.Limits;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedByInterruptException;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// Decides whether a handler's exception rejects its command or halts the node.
///
/// A rejection is safe only if every replica rejects the command too. An exception therefore halts
/// the node if it may depend on this replica's disk, JVM or version of a codec.
///
/// Owned by the apply stage, except for [#metrics].
final class RejectionPolicy {
  private static final GuardedLogger LOG = GuardedLogger.of(RejectionPolicy.class);
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /// Must never change, because sessions store it on every replica. The exception's message, and
  /// even its class, can differ between JVMs.
  private static final String UNEXPECTED = "the handler threw an exception; see the server's log";

  /// Bounds the search, because a cause chain can be cyclic.
  private static final int MAX_CAUSES = 32;

  /// Lists the groups, separated by commas, that reject exceptions whatever their service says.
  static final String PROPERTY = "bowline.rejectingExceptions";

  /// The limits of [RocksService#of]. Must never change, because they decide rejections.
  private static final long DEFAULT_LIMIT_BYTES = 16 << 20;

  /// The settings of a service. Each limit holds from its application level until the next one. The
  /// maps hold only the limits that the service has set itself, and are never modified.
  ///
  /// @param hasSafeDefaults whether the service began with [RocksService#of]
  record Rules(
      boolean hasSafeDefaults,
      boolean rejectsUnchecked,
      NavigableMap<Integer, Long> writeLimits,
      NavigableMap<Integer, Long> readLimits) {
    static final Rules NONE = new Rules(false, false, emptyNavigableMap(), emptyNavigableMap());
    static final Rules SAFE = new Rules(true, true, emptyNavigableMap(), emptyNavigableMap());

    Rules rejectingUnchecked() {
      return new Rules(hasSafeDefaults, true, writeLimits, readLimits);
    }

    Rules withWriteLimits(NavigableMap<Integer, Long> limits) {
      return new Rules(hasSafeDefaults, rejectsUnchecked, limits, readLimits);
    }

    Rules withReadLimits(NavigableMap<Integer, Long> limits) {
      return new Rules(hasSafeDefaults, rejectsUnchecked, writeLimits, limits);
    }

    Limits limitsAt(int level) {
      long write = limitAt(level, writeLimits, DEFAULT_LIMIT_BYTES);
      return new Limits(write, limitAt(level, readLimits, Math.max(DEFAULT_LIMIT_BYTES, write)));
    }

    private long limitAt(int level, NavigableMap<Integer, Long> limits, long safeDefault) {
      Map.Entry<Integer, Long> set = limits.floorEntry(level);
      if (set != null) {
        return set.getValue();
      }
      return hasSafeDefaults ? safeDefault : Long.MAX_VALUE;
    }

    int impliedLevel() {
      return Math.max(lastLevel(writeLimits), lastLevel(readLimits));
    }

    private static int lastLevel(NavigableMap<Integer, Long> limits) {
      return limits.isEmpty() ? 1 : limits.lastKey();
    }
  }

  final Rules rules;

  /// Whether the [#PROPERTY] names this group.
  private volatile boolean isListed;

  private final AtomicLong unexpectedExceptions = new AtomicLong();
  private final Map<String, LogThrottle> throttlesByHandler = new HashMap<>();

  RejectionPolicy(Rules rules) {
    this.rules = rules;
  }

  /// Reads the [#PROPERTY]. Called before the node applies a command.
  void attachGroup(GroupId group) {
    isListed =
        Stream.of(System.getProperty(PROPERTY, "").split(",", -1))
            .anyMatch(name -> name.strip().equals(group.value()));
    if (isListed) {
      LOG.warn(
          null,
          "group '"
              + group
              + "' rejects exceptions because of -D"
              + PROPERTY
              + ". Keep it on all members; see docs/operations/failing-command.md");
    }
  }

  Limits limits(RocksTransaction tx) {
    return rules.limitsAt(tx.applicationLevel());
  }

  /// Rolls back the handler's changes and returns the reason, or throws to halt the node.
  ///
  /// @param handler describes the command type or the timer table, each of which is throttled
  /// @param subject describes the command type or the single timer in the log
  String rejectOrThrow(Exception thrown, String handler, String subject, RocksTransaction tx)
      throws Exception {
    Rejection forced = tx.forcedRejection;
    tx.forcedRejection = null;
    RocksView.DecodingFailure undecodable = tx.decodingFailure;
    // Kotlin and Scala handlers throw checked exceptions too. rejectingExceptions() must not
    // cover those, because members of an earlier release halt on them.
    boolean isCovered =
        isListed
            || rules.hasSafeDefaults()
            || (rules.rejectsUnchecked() && thrown instanceof RuntimeException);
    boolean mayReject = thrown instanceof Rejection || forced != null || isCovered;
    if (!mayReject
        && (undecodable == null || !CauseChain.of(thrown).contains(undecodable.cause()))) {
      throw thrown;
    }
    tx.rollback(); // Throws a storage error that the handler wrapped or swallowed.
    if (undecodable != null) {
      throw undecodable.toException();
    }
    Throwable cause = thrown;
    for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
      if (cause instanceof Error || cause instanceof StorageException || isInterrupt(cause)) {
        throw new IllegalStateException(
            "the handler failed with " + cause + ", which other replicas may not meet", thrown);
      }
    }
    if (forced != null) {
      // Counted like an exception, because a timer has no caller that would notice.
      report(forced, handler, subject, tx);
      return Objects.requireNonNull(forced.getMessage());
    }
    if (thrown instanceof Rejection) {
      return Objects.requireNonNull(thrown.getMessage());
    }
    report(thrown, handler, subject, tx);
    return UNEXPECTED;
  }

  private boolean isInterrupt(Throwable cause) {
    // Other services must go on rejecting interrupted I/O, as members of an earlier release do.
    return cause instanceof InterruptedException
        || (rules.hasSafeDefaults()
            && ((cause instanceof InterruptedIOException
                    && !(cause instanceof SocketTimeoutException))
                || cause instanceof ClosedByInterruptException));
  }

  private void report(Exception thrown, String handler, String subject, RocksTransaction tx) {
    unexpectedExceptions.incrementAndGet();
    long suppressed = throttle(handler, tx);
    if (suppressed != LogThrottle.SUPPRESSED) {
      LOG.warn(
          thrown,
          "the handler of "
              + subject
              + " threw an exception and was rolled back. Guard its fix with a new application"
              + " level, or the replicas diverge; see docs/operations/failing-command.md",
          "index",
          tx.index(),
          "more",
          suppressed == 0 ? null : suppressed);
    }
  }

  /// No caller sees the reason. It is not counted as an exception, because it may be routine.
  void logRejectedTimer(String timer, String table, String reason, RocksTransaction tx) {
    long suppressed = throttle("rejections of " + table, tx);
    if (suppressed != LogThrottle.SUPPRESSED) {
      LOG.warn(
          null,
          timer + " was rejected, and fires again in a minute: " + reason,
          "index",
          tx.index(),
          "more",
          suppressed == 0 ? null : suppressed);
    }
  }

  long throttle(String handler, RocksTransaction tx) {
    return throttlesByHandler
        .computeIfAbsent(handler, _ -> new LogThrottle(WARNING_INTERVAL_NANOS))
        .acquire(tx.timeNanos());
  }

  Map<String, Long> metrics() {
    // Even a service without safeguards rejects a value that would read back changed.
    return isListed || !rules.equals(Rules.NONE) || unexpectedExceptions.get() > 0
        ? Map.of("handler.exceptions", unexpectedExceptions.get())
        : Map.of();
  }
}
