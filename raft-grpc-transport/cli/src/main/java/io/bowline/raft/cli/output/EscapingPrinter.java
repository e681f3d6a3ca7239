package io.bowline.raft.cli.output;

import io.bowline.raft.logging.ControlCharacters;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/// Prints text that comes from nodes or data files, with control characters escaped so that a
/// client who influenced the text cannot control the operator's terminal. Escaping does not change
/// the value of a line of compact JSON.
public final class EscapingPrinter {
  private EscapingPrinter() {}

  /// Prints one line to standard output.
  public static void println(Object line) {
    System.out.println(ControlCharacters.escape(line.toString()));
  }

  /// Returns whether a write to standard output has failed, as after `| head`. The JVM ignores
  /// SIGPIPE, so a command that prints without end must check this.
  public static boolean isOutputClosed() {
    return System.out.checkError();
  }

  /// Prints one line to the command's error stream.
  public static void printError(CommandSpec command, @Nullable String line) {
    command.commandLine().getErr().println(ControlCharacters.escape(String.valueOf(line)));
  }
}
