package io.bowline.raft.cli.archive;

import java.util.function.Consumer;
import java.util.regex.Pattern;

/// Prints a state only when it changes. Numbers, such as an age, do not count. Not thread-safe.
final class StateReporter {
  private static final Pattern NUMBER = Pattern.compile("(?<![\\w-])\\d+");

  private final Consumer<String> out;
  private String previous = "";

  StateReporter(Consumer<String> out) {
    this.out = out;
  }

  /// Reports the current state. An empty one ends the previous state silently.
  void report(String state) {
    String kind = NUMBER.matcher(state).replaceAll("");
    if (!kind.equals(previous) && !state.isEmpty()) {
      out.accept(state);
    }
    previous = kind;
  }
}
