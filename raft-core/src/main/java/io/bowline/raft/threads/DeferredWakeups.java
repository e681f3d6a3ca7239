package io.bowline.raft.threads;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A stretch in which one thread does a little for each of many groups: the messages of one read, or
 * the writes of one force. The threads that it has work for are woken once, at its end. Woken at
 * once, each would take the processor, do one group's piece and sleep again.
 *
 * <p>Nothing may block in a burst. Bursts may nest; the outermost one counts.
 */
public final class DeferredWakeups {
  private static final ThreadLocal<@Nullable DeferredWakeups> OWN = new ThreadLocal<>();

  private final Set<Runnable> putOff = new LinkedHashSet<>();
  private int depth;

  private DeferredWakeups() {}

  /** Does that work as a burst, on this thread. */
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
   * Whether this thread is in a burst. If so, {@code wake} runs at its end: once, however often it
   * is given, and in the order in which they were first given.
   */
  public static boolean putsOff(Runnable wake) {
    DeferredWakeups own = OWN.get();
    if (own == null || own.depth == 0) {
      return false;
    }
    own.putOff.add(wake);
    return true;
  }

  /** One that throws keeps no other one asleep. */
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
