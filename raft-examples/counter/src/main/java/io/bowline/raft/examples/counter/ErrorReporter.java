package io.bowline.raft.examples.counter;

import io.bowline.raft.RaftException;
import io.bowline.raft.logging.ControlCharacters;
import java.net.BindException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import picocli.CommandLine;

/// Prints a user's mistake as one line. Any other exception keeps its stack trace.
final class ErrorReporter implements CommandLine.IExecutionExceptionHandler {
  @Override
  public int handleExecutionException(
      Exception e, CommandLine command, CommandLine.ParseResult parsed) throws Exception {
    return switch (e) {
      case RaftException failedStart -> report(explain(failedStart));
      case IllegalArgumentException _ -> report(e.getMessage() + ". See --help");
      case NoSuchFileException missing ->
          report(missing.getFile() + " does not exist: check the path");
      case FileSystemException unusable ->
          report("cannot use " + unusable.getMessage() + ": check the path and its permissions");
      default -> throw e;
    };
  }

  /// Prints the message, and returns the exit code of a failed command.
  static int report(String message) {
    System.err.println("error: " + ControlCharacters.escape(message));
    return 1;
  }

  /// Names this app's flags, because the library's remedies name Java methods.
  private static String explain(RaftException e) {
    if (e.getCause() instanceof BindException bind) {
      return bind.getMessage() + ". The address comes from --nodes";
    }
    return switch (e.reason()) {
      case NO_DIRECTORY ->
          "the --data directory holds no node. Check the path, or add --first for a new group"
              + " or --join for an existing one";
      case MADE_BY_BOOTSTRAP, MADE_BY_JOIN ->
          "the --data directory already holds a node. Omit --join and --first, or choose an empty"
              + " directory";
      default -> "cannot start with this ID and --data: " + e.getMessage();
    };
  }
}
