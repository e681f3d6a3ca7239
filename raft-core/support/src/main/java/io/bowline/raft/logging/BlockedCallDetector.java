package io.bowline.raft.logging;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Logs the stack of any thread that stays in one call of user code for too long.
///
/// Each thread counts the calls that it enters and leaves. Once a second, a check compares the
/// counts with the previous ones. Counting checks instead of time makes a call cost no clock
/// reading, and keeps a pause of the whole JVM from being blamed on user code. The checks stop
/// while no thread is in a call.
///
/// Thread-safe.
public final class BlockedCallDetector {
  /// The limit for a call that other work waits for.
  public static final int SHORT_CALL_SECONDS = 5;

  /// The limit for a snapshot's writer or reader that moves no bytes. It may sort or fsync.
  public static final int SNAPSHOT_CALL_SECONDS = 60;

  /// Reports nothing. For environments whose tasks have no thread of their own.
  public static final BlockedCallDetector DISABLED = new BlockedCallDetector(_ -> {});

  private static final GuardedLogger LOG = GuardedLogger.of(BlockedCallDetector.class);

  /// A shared database can block hundreds of groups at once, and one stack shows that.
  private static final long CHECKS_BETWEEN_WARNINGS = 60;

  private final Consumer<Runnable> scheduler;
  private final ThreadLocal<Call> calls = ThreadLocal.withInitial(Call::new);

  /// The threads that were in a call since the last check, each at most once.
  private final ConcurrentLinkedQueue<Call> watched = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean checkScheduled = new AtomicBoolean();

  // Owned by the check.
  private final Map<String, LogThrottle> throttles = new LinkedHashMap<>();
  private long checks;

  /// Creates a detector whose `scheduler` runs a task after one second.
  public BlockedCallDetector(Consumer<Runnable> scheduler) {
    this.scheduler = scheduler;
  }

  /// Marks the current thread as being in user code until [Call#end]. Calls may nest.
  ///
  /// @param source names the code in the log; a constant
  /// @param node identifies the node in the log, or null if it is unknown
  public Call begin(String source, @Nullable NodeLogContext node, int limitSeconds) {
    Call call = calls.get();
    if (this != DISABLED) {
      call.begin(source, node, limitSeconds);
      watch(call);
    }
    return call;
  }

  /// Restarts the time limit of the current thread's call, if it is in one.
  public void onProgress() {
    calls.get().steps.incrementAndGet();
  }

  private void watch(Call call) {
    if (!call.isWatched.get() && call.isWatched.compareAndSet(false, true)) {
      watched.add(call);
      scheduleCheck();
    }
  }

  private void scheduleCheck() {
    if (!watched.isEmpty() && checkScheduled.compareAndSet(false, true)) {
      scheduler.accept(this::check);
    }
  }

  private void check() {
    checks++;
    for (int left = watched.size(); left > 0; left--) {
      Call call = watched.remove();
      // Clear the flag first, so that either this check or the call's thread sees a new call.
      call.isWatched.set(false);
      String source = call.source;
      if (source != null) {
        if (call.countCheck() == call.limitSeconds) {
          report(call, source);
        }
        watch(call);
      }
    }
    checkScheduled.set(false);
    scheduleCheck();
  }

  private void report(Call call, String source) {
    NodeLogContext node = call.node;
    long suppressed =
        throttles
            .computeIfAbsent(source, _ -> new LogThrottle(CHECKS_BETWEEN_WARNINGS))
            .acquire(checks);
    if (suppressed != LogThrottle.SUPPRESSED) {
      Throwable stack = new Throwable("the stack of thread " + call.thread.getName());
      stack.setStackTrace(call.thread.getStackTrace());
      (node == null ? LOG : LOG.withContext(node))
          .warn(
              stack,
              source
                  + " has been blocked for "
                  + call.limitSeconds
                  + " s, and delays the work that follows it; see docs/operations/health.md#stalled-node",
              "more",
              suppressed == 0 ? null : suppressed);
    }
  }

  /// The innermost call of one thread. The object is reused, so that a call allocates nothing.
  public static final class Call {
    private final Thread thread = Thread.currentThread();
    private final ArrayDeque<String> outerSources = new ArrayDeque<>();
    private final AtomicLong steps = new AtomicLong();
    private final AtomicBoolean isWatched = new AtomicBoolean();

    /// Null between calls. Writing it publishes the two fields below.
    private volatile @Nullable String source;

    private @Nullable NodeLogContext node;
    private int limitSeconds;

    // Owned by the check.
    private long stepsAtLastCheck;
    private long checksWithoutStep;

    private Call() {}

    private void begin(String inner, @Nullable NodeLogContext context, int limit) {
      String outer = source;
      if (outer == null) {
        node = context;
        limitSeconds = limit;
      } else {
        outerSources.push(outer);
      }
      steps.lazySet(steps.get() + 1);
      source = inner;
    }

    /// Ends the call. Must run on the thread that began it, in a `finally` block.
    public void end() {
      steps.lazySet(steps.get() + 1);
      source = outerSources.poll();
    }

    /// Returns for how many checks in a row the thread has made no step.
    private long countCheck() {
      long now = steps.get();
      checksWithoutStep = now == stepsAtLastCheck ? checksWithoutStep + 1 : 0;
      stepsAtLastCheck = now;
      return checksWithoutStep;
    }
  }
}
