package io.bowline.raft.logging;

import java.util.function.Consumer;

/// Reports a task's progress as one plain line per fifth of the work. The command-line tools use it
/// instead of a progress bar when their output goes to a file or pipe. Thread-safe.
public final class ProgressLines {
  private static final int STEPS = 5;

  private final Consumer<String> output;
  private int reportedStep = -1;

  /// Creates a reporter for one task.
  public ProgressLines(Consumer<String> output) {
    this.output = output;
  }

  /// Prints a line on the first call, and whenever the task has completed another fifth.
  ///
  /// @param fraction the completed part of the work, from 0 to 1
  /// @param detail text to append to the line, or an empty string
  public synchronized void update(String task, double fraction, String detail) {
    int percent = (int) Math.min(100, 100 * fraction);
    int step = percent * STEPS / 100;
    if (step > reportedStep) {
      reportedStep = step;
      output.accept((task + ": " + percent + "% " + detail).strip());
    }
  }
}
