package io.bowline.raft.validation;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Holds checks that cannot run in a static initializer, until a group opens.
///
/// Codecs are usually constants. A check that creates an instance of an application's class would
/// initialize that class early, and the class could then read a constant that is not assigned yet.
///
/// The checks belong to the JVM, because a group cannot reach all of its codecs: a table need not
/// be declared, and one codec may wrap another. Only static initializers add checks, so the
/// program's source bounds their number.
///
/// Thread-safe. It takes no lock, because a check may wait for another thread's initializer.
public final class DeferredChecks {
  private static final Set<Runnable> PENDING = ConcurrentHashMap.newKeySet();

  private DeferredChecks() {}

  /// Returns whether the current thread is initializing a class.
  public static boolean isInStaticInitializer() {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals("<clinit>")));
  }

  /// Adds a check, unless an equal one is pending.
  public static void add(Runnable check) {
    PENDING.add(check);
  }

  /// Runs the pending checks. A check that throws stays pending, so a second attempt fails too.
  public static void runAll() {
    for (Runnable check : List.copyOf(PENDING)) {
      check.run();
      PENDING.remove(check);
    }
  }
}
