package io.bowline.raft.runtime.exec;

import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.LogThrottle;
import io.bowline.raft.logging.NodeLogContext;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Isolates a node from failures in user code.
///
/// An exception fails only that call and is logged, at most once a minute per message. An interrupt
/// flag that the code set is cleared. Only a fatal JVM error, such as running out of memory, halts
/// the node, because it may have left any update half done.
///
/// Thread-safe; all stages share it.
public final class UserCodeGuard {
  private static final GuardedLogger LOG = GuardedLogger.of(UserCodeGuard.class);
  private static final long WARNING_INTERVAL_NANOS = 60_000_000_000L;
  private static final long LONG_PAUSE_NANOS = 1_000_000_000L;
  private static final Set<String> WARNED_INTERRUPT_SOURCES = ConcurrentHashMap.newKeySet();

  private final NodeEnvironment environment;
  private final NodeLogContext logContext;
  private final FailureTracker failures;
  private final Map<String, LogThrottle> throttles = new LinkedHashMap<>();
  private volatile Consumer<Throwable> fatalHandler = _ -> {};

  /// Creates the guard for one node.
  public UserCodeGuard(NodeEnvironment environment, GroupId group, NodeId node) {
    this.environment = environment;
    this.logContext = new NodeLogContext(node, group);
    this.failures = new FailureTracker(environment::nanoTime);
  }

  /// The work of this node that is failing and will be retried.
  public FailureTracker failures() {
    return failures;
  }

  /// The context that identifies this node in log lines.
  public NodeLogContext logContext() {
    return logContext;
  }

  /// Sets the handler that halts the node after a fatal JVM error.
  public void onFatal(Consumer<Throwable> halt) {
    fatalHandler = halt;
  }

  /// Logs the current thread's stack if it blocks before the returned call is ended.
  ///
  /// @param source names the code in the log; a constant
  public BlockedCallDetector.Call watch(String source) {
    return environment
        .blockedCalls()
        .begin(source, logContext, BlockedCallDetector.SHORT_CALL_SECONDS);
  }

  /// Like [#watch], for code that writes or reads a snapshot through a throttle.
  public BlockedCallDetector.Call watchSnapshotCall(String source) {
    return environment
        .blockedCalls()
        .begin(source, logContext, BlockedCallDetector.SNAPSHOT_CALL_SECONDS);
  }

  /// Runs user code, and logs if it throws or blocks. `source` names it in the log.
  public void call(String source, Runnable code) {
    BlockedCallDetector.Call call = watch(source);
    Throwable failure = attempt(code);
    call.end();
    if (failure != null) {
      reportException(source, failure);
    }
  }

  /// Runs user code and clears the interrupt flag if that code set it.
  ///
  /// @return the exception or error that the code threw, or null
  public static @Nullable Throwable attempt(Runnable code) {
    boolean interrupted = Thread.currentThread().isInterrupted();
    try {
      code.run();
      return null;
    } catch (Throwable e) {
      return e;
    } finally {
      clearInterrupt(interrupted);
    }
  }

  /// Reports an exception from the named user code with a standard message.
  public void reportException(String source, Throwable cause) {
    reportFailure(source + " threw an exception; the node keeps running", cause);
  }

  /// Logs a failure, at most once a minute per message, and halts the node if the cause is fatal.
  public void reportFailure(String message, Throwable cause) {
    if (isFatal(cause)) {
      fatalHandler.accept(cause);
    }
    long suppressed = acquireLogPermit(message);
    if (suppressed >= 0) {
      LOG.withContext(logContext).warn(cause, message, "more", suppressed == 0 ? null : suppressed);
    }
  }

  /// Logs the remedy if the apply stage has spent long on writing a view that is not isolated.
  ///
  /// @param method the state machine's method that returned the view; a constant
  public void reportPause(String method, long startNanos) {
    long nanos = environment.nanoTime() - startNanos;
    if (nanos >= LONG_PAUSE_NANOS && acquireLogPermit(method) >= 0) {
      String message =
          "the group applied no commands while it wrote the state. To write it in the background, return StateSnapshot.isolated(view) for a view that later commands cannot change";
      LOG.withContext(logContext)
          .warn(null, message, "method", method, "millis", nanos / 1_000_000);
    }
  }

  /// Rate-limits a warning message. Returns a negative value if it must not be logged now, and
  /// otherwise how often it was suppressed since it was last logged.
  private synchronized long acquireLogPermit(String message) {
    return throttles
        .computeIfAbsent(message, _ -> new LogThrottle(WARNING_INTERVAL_NANOS))
        .acquire(environment.nanoTime());
  }

  /// Whether the error leaves the JVM unreliable. A stack overflow does not, because the stack
  /// unwinds.
  public static boolean isFatal(Throwable cause) {
    return cause instanceof VirtualMachineError && !(cause instanceof StackOverflowError);
  }

  /// Clears the interrupt flag unless it was set before the user code ran. A leftover flag would
  /// close the next file channel that this thread uses and make every park return immediately.
  public static void clearInterrupt(boolean interruptedBefore) {
    if (!interruptedBefore && Thread.currentThread().isInterrupted()) {
      var _ = Thread.interrupted();
    }
  }

  /// Clears the interrupt flag on a library thread, and warns once per source if it was set.
  public static void clearInterrupt(String source) {
    if (Thread.interrupted() && WARNED_INTERRUPT_SOURCES.add(source)) {
      LOG.warn(
          null,
          source + " left the interrupt flag set on a Bowline thread; the flag was cleared",
          "thread",
          Thread.currentThread().getName());
    }
  }
}
