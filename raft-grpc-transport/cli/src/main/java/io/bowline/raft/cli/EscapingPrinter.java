package io.bowline.raft.cli;

import io.bowline.raft.logging.ControlCharacters;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Prints lines that contain text from nodes or data files. Clients can influence such text, so its
 * control characters are escaped. A line of compact JSON still parses to the same value.
 */
final class EscapingPrinter {
  private EscapingPrinter() {}

  /** Prints one line to standard output. */
  static void println(Object line) {
    System.out.println(ControlCharacters.escape(line.toString()));
  }

  /** Prints one line to the command's error stream. */
  static void printError(CommandSpec command, @Nullable String line) {
    command.commandLine().getErr().println(ControlCharacters.escape(String.valueOf(line)));
  }
}
