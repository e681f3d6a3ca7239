package io.bowline.raft.runtime.call;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.runtime.call.CallStore.FailedCall;
import io.bowline.raft.runtime.call.CallStore.ReadyCall;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Logs the failed attempts of one call table, and reports the table as failing work.
///
/// An HTTP client's exception quotes its URL or the reply, and so the secrets of a call. Its
/// message is therefore logged only at DEBUG, and no text names a key.
///
/// Not thread-safe.
public final class CallFailureReporter {
  private static final GuardedLogger LOG = GuardedLogger.of(CallFailureReporter.class);

  /// A call that has failed this often is reported even while other calls succeed.
  private static final int PERSISTENT_FAILURES = 3;

  private final CallStore store;
  private final String table;
  private final UserCodeGuard guard;

  private String lastError = "";
  private boolean hasLastAttemptFailed;

  /// The key of a call that has failed persistently in this term. It need not be the oldest failed
  /// call, which may have failed only once, with a long delay.
  private @Nullable String persistentKey;

  /// The error that the node's status shows, or null if the next one must be recorded.
  private @Nullable String reported;

  /// Why the latest unusable result of this term could not be stored, while its call or another
  /// such call is pending.
  private @Nullable String unusableResult;

  /// No call with an unusable result is before this position. These calls stay in the queue, so
  /// finding them there takes no memory for each.
  private long firstUnusable;

  private long lastUnusable;

  public CallFailureReporter(CallStore store, String table, UserCodeGuard guard) {
    this.store = store;
    this.table = table;
    this.guard = guard;
  }

  /// Forgets the attempts of the previous term.
  public void onTermChanged() {
    lastError = "attempts failed on an earlier leader";
    hasLastAttemptFailed = false;
    persistentKey = null;
    unusableResult = null;
    show(null);
  }

  public void onSucceeded() {
    hasLastAttemptFailed = false;
  }

  /// Reports an attempt that has thrown.
  ///
  /// @param error holds none of the application's text
  public void onFailed(ReadyCall call, Throwable cause, String error, boolean isGivenUp) {
    if (persistentKey == null && call.attempt() >= PERSISTENT_FAILURES) {
      persistentKey = call.key();
    }
    lastError = error;
    hasLastAttemptFailed = true;
    reported = null;
    log(isGivenUp ? "failed, and is given up" : "failed, and will be retried", cause);
  }

  /// Reports a call that stays in the queue, because its result cannot enter the log.
  ///
  /// @param error holds none of the application's text
  public void onUnusableResult(long position, Throwable cause, String error) {
    firstUnusable = unusableResult == null ? position : Math.min(firstUnusable, position);
    lastUnusable = Math.max(lastUnusable, position);
    unusableResult =
        "a result cannot be stored, so its call stays pending until you end it or the leader"
            + " changes: "
            + error;
    log("has a result that cannot be stored, and is not repeated by this leader", cause);
  }

  private void log(String problem, Throwable cause) {
    String message = "a call of '" + table + "' " + problem;
    // The stand-in is never a fatal error. The function shares no state with the node, so the node
    // survives even if the function has run out of memory.
    guard.reportFailure(
        message + ". The exception's message is logged at DEBUG",
        ExceptionRedactor.withoutMessages(cause));
    LOG.withContext(guard.logContext()).debug(message, "error", FailureTracker.describe(cause));
  }

  /// Updates the node's status.
  ///
  /// @param hungAttempts how many attempts ignore the interrupt at their timeout
  /// @param isParked whether this leader has passed a call of the queue, and has no attempt for it
  public void update(boolean leads, int hungAttempts, Predicate<ReadyCall> isParked) {
    if (hungAttempts > 0) {
      show(
          "attempts that are past their timeout and have not returned: "
              + hungAttempts
              + ". Each holds a slot and its call. End what the function waits for, or restart this host");
    } else {
      show(leads ? leadersError(isParked) : null);
    }
  }

  private @Nullable String leadersError(Predicate<ReadyCall> isParked) {
    if (unusableResult != null && hasUnusableResult(isParked)) {
      return unusableResult;
    }
    unusableResult = null;
    FailedCall oldest = store.oldestFailedCall(table);
    if (oldest.isHandlerFailing()) {
      return "the handler of a result threw, and runs again every minute (see the server's log)";
    }
    if (persistentKey != null && store.failedAttempts(table, persistentKey) < PERSISTENT_FAILURES) {
      persistentKey = null;
    }
    // A busy service always has some call that failed once, which must not raise an alert.
    int limit = hasLastAttemptFailed ? 1 : PERSISTENT_FAILURES;
    return persistentKey != null || oldest.failedAttempts() >= limit ? lastError : null;
  }

  private boolean hasUnusableResult(Predicate<ReadyCall> isParked) {
    boolean isAtEnd =
        store.readQueue(
            table,
            firstUnusable - 1,
            call -> {
              firstUnusable = call.position();
              return firstUnusable <= lastUnusable && !isParked.test(call);
            });
    return !isAtEnd && firstUnusable <= lastUnusable;
  }

  /// Reports a failed read of the queue.
  public void onReadFailed(Throwable cause) {
    guard.reportFailure("cannot start the calls of '" + table + "'; retrying", cause);
    show(ExceptionRedactor.redact(cause));
  }

  private void show(@Nullable String error) {
    if (error == null) {
      guard.failures().clear(Work.CALL, table);
    } else if (!error.equals(reported)) {
      guard.failures().record(Work.CALL, table, error);
    }
    reported = error;
  }
}
