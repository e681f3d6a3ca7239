package io.bowline.raft.threads;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Defers waking worker threads while the current thread processes a batch that concerns many Raft
/// groups, such as the messages of one network read or the writes of one fsync. Each worker is
/// woken once, at the end of the batch. Otherwise a worker would wake up and go back to sleep once
/// for every group.
///
/// Code in a batch must not block. Batches may nest; wake-ups run when the outermost ends. All
/// state is thread-local.
public final class DeferredWakeups {
  private static final ThreadLocal<@Nullable DeferredWakeups> CURRENT = new ThreadLocal<>();

  private final Set<Runnable> deferred = new LinkedHashSet<>();
  private int depth;

  /// The actions that await the end of the event loop's pass. If any, a task will run them.
  private final Set<Runnable> afterPass = new LinkedHashSet<>();

  /// Identifies the client connection that this thread read last.
  private int lastConnection;

  /// The event loop, while this thread reads one of several busy client connections.
  private @Nullable Executor sharedLoop;

  private DeferredWakeups() {}

  private static DeferredWakeups current() {
    DeferredWakeups current = CURRENT.get();
    if (current == null) {
      current = new DeferredWakeups();
      CURRENT.set(current);
    }
    return current;
  }

  /// Runs the work on this thread, deferring wake-ups until it finishes.
  public static void run(Runnable work) {
    DeferredWakeups current = current();
    current.depth++;
    try {
      work.run();
    } finally {
      if (--current.depth == 0) {
        current.wakeAll();
      }
    }
  }

  /// If this thread is inside `run`, postpones `wake`, an action that wakes another thread, until
  /// `run` ends and returns true. Otherwise returns false. An action that is postponed several
  /// times runs once, and actions run in the order in which they were first postponed.
  public static boolean tryDefer(Runnable wake) {
    DeferredWakeups current = CURRENT.get();
    if (current == null || current.depth == 0) {
      return false;
    }
    current.deferred.add(wake);
    return true;
  }

  /// Like [#run], for one read of a client's connection. If this thread's previous such read was of
  /// another connection, several are busy, and the work may use [#tryDeferPastReads].
  ///
  /// @param connection identifies the connection. It is a number, because a reference would retain
  ///   a closed one
  /// @param eventLoop runs a task on this thread, after it has read all connections that are ready
  public static void runClientRead(int connection, Executor eventLoop, Runnable work) {
    DeferredWakeups current = current();
    current.sharedLoop = connection == current.lastConnection ? null : eventLoop;
    current.lastConnection = connection;
    try {
      run(work);
    } finally {
      current.sharedLoop = null;
    }
  }

  /// If this thread is reading one of several busy client connections, postpones the action until
  /// it has read the others that are ready, and returns true. An action that is postponed several
  /// times runs once.
  public static boolean tryDeferPastReads(Runnable action) {
    DeferredWakeups current = CURRENT.get();
    if (current == null || current.sharedLoop == null) {
      return false;
    } else if (current.afterPass.isEmpty()) {
      current.sharedLoop.execute(() -> run(current::endPass));
    }
    current.afterPass.add(action);
    return true;
  }

  private void endPass() {
    List<Runnable> actions = List.copyOf(afterPass);
    afterPass.clear();
    actions.forEach(Runnable::run);
  }

  /// Returns whether this thread is inside [#run].
  public static boolean isActive() {
    DeferredWakeups current = CURRENT.get();
    return current != null && current.depth > 0;
  }

  /// Runs all deferred wake-ups, even if one throws.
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
