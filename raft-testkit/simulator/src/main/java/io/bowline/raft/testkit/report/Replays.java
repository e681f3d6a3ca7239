package io.bowline.raft.testkit.report;

import io.bowline.raft.logging.GuardedLogger;
import java.util.function.Supplier;

/// Keeps the replays of a failure out of the process's log, where they would bury the report.
public final class Replays {
  private Replays() {}

  /// Runs the replays on this thread, and discards Bowline's log messages meanwhile.
  public static <T> T silently(Supplier<T> replays) {
    GuardedLogger.Diversion before = GuardedLogger.divert((_, _) -> {});
    try {
      return replays.get();
    } finally {
      GuardedLogger.divert(before);
    }
  }
}
