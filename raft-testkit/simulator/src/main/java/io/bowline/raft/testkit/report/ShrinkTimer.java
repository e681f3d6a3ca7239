package io.bowline.raft.testkit.report;

import io.bowline.raft.testkit.values.ValueText;
import java.time.Duration;

/// Prints a run's own failure if shrinking it takes long. The user's code may loop for ever on
/// other commands than the run's, and the test would then end without any report.
public final class ShrinkTimer implements AutoCloseable {
  private static final Duration DELAY = Duration.ofSeconds(20);

  private final Thread thread;

  /// Starts the timer, whose thread ends when it is closed.
  public ShrinkTimer(String failure) {
    thread =
        Thread.ofPlatform()
            .daemon()
            .name("bowline-shrink-timer")
            .start(() -> printAfterDelay(failure));
  }

  private static void printAfterDelay(String failure) {
    try {
      Thread.sleep(DELAY.toMillis());
    } catch (InterruptedException _) {
      // The timer is closed.
      return;
    }
    System.err.println(
        ("Still shrinking after " + DELAY.toSeconds() + " s. If that never ends, your code may")
            + " loop when an earlier command is missing. The run failed with:\n"
            + ValueText.printableMessage(failure));
  }

  @Override
  public void close() {
    thread.interrupt();
    try {
      thread.join();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
