package io.bowline.raft.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;

/// Captures the warnings that the testkit prints.
public final class StandardError {
  private StandardError() {}

  public static String of(Runnable action) {
    PrintStream console = System.err;
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    System.setErr(new PrintStream(output, true, UTF_8));
    try {
      action.run();
    } finally {
      System.setErr(console);
    }
    return output.toString(UTF_8);
  }
}
