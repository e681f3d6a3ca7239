package io.bowline.raft.threads;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Defers waking worker threads while the current thread processes a batch that concerns many Raft
 * groups, such as the messages of one network read or the writes of one fsync. Each worker is woken
 * once, at the end of the batch. Otherwise a worker would wake up and go back to sleep once for
 * every group.
 *
 * <p>Code in a batch must not block. Batches may nest; wake-ups run when the outermost ends. All
 * state is thread-local.
 */
public final class DeferredWakeups {
  private static final ThreadLocal<@Nullable DeferredWakeups> CURRENT = new ThreadLocal<>();

  private final Set<Runnable> deferred = new LinkedHashSet<>();
  private int depth;

  private DeferredWakeups() {}

  /** Runs the work on this thread, deferring wake-ups until it finishes. */
  public static void run(Runnable work) {
    DeferredWakeups current = CURRENT.get();
    if (current == null) {
      current = new DeferredWakeups();
      CURRENT.set(current);
    }
    current.depth++;
    try {
      work.run();
    } finally {
      if (--current.depth == 0) {
        current.wakeAll();
      }
    }
  }

  /**
   * If this thread is inside {@code run}, postpones {@code wake}, an action that wakes another
   * thread, until {@code run} ends and returns true. Otherwise returns false. An action that is
   * postponed several times runs once, and actions run in the order in which they were first
   * postponed.
   */
  public static boolean tryDefer(Runnable wake) {
    DeferredWakeups current = CURRENT.get();
    if (current == null || current.depth == 0) {
      return false;
    }
    current.deferred.add(wake);
    return true;
  }

  /** Returns whether this thread is inside {@link #run}. */
  public static boolean isActive() {
    DeferredWakeups current = CURRENT.get();
    return current != null && current.depth > 0;
  }

  /** Runs all deferred wake-ups, even if one throws. */
  private void wakeAll() {
    while (!deferred.isEmpty()) {
      Iterator<Runnable> all = deferred.iterator();
      Runnable first = all.next();
      all.remove();
      try {
        first.run();
      } catch (RuntimeException | Error e) {
        wakeAll();
        throw e;
      }
    }
  }
}
