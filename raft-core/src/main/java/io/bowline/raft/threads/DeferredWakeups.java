package io.bowline.raft.threads;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Defers thread wake-ups while one thread processes a batch that spans many groups, such as the
 * messages of one network read or the writes of one fsync. Each worker is woken once, at the end.
 * Otherwise it would be scheduled, handle one group and sleep again, for every group.
 *
 * <p>Code in a batch must not block. Batches may nest; wake-ups run when the outermost ends. All
 * state is thread-local.
 */
public final class DeferredWakeups {
  private static final ThreadLocal<@Nullable DeferredWakeups> OWN = new ThreadLocal<>();

  private final Set<Runnable> putOff = new LinkedHashSet<>();
  private int depth;

  private DeferredWakeups() {}

  /** Runs the work on this thread, deferring wake-ups until it finishes. */
  public static void run(Runnable work) {
    DeferredWakeups own = OWN.get();
    if (own == null) {
      own = new DeferredWakeups();
      OWN.set(own);
    }
    own.depth++;
    try {
      work.run();
    } finally {
      if (--own.depth == 0) {
        own.wakeAll();
      }
    }
  }

  /**
   * Defers {@code wake} and returns true if this thread is in a batch; otherwise returns false.
   * Each distinct wake-up runs once, in order of first registration.
   */
  public static boolean putsOff(Runnable wake) {
    DeferredWakeups own = OWN.get();
    if (own == null || own.depth == 0) {
      return false;
    }
    own.putOff.add(wake);
    return true;
  }

  /** Runs all deferred wake-ups, even if one throws. */
  private void wakeAll() {
    while (!putOff.isEmpty()) {
      Iterator<Runnable> all = putOff.iterator();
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
