package io.bowline.raft.examples.lab;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.function.UnaryOperator;

/**
 * Answers, inside a child process, the requests that its parent sends through {@link NodeProcess}.
 */
public final class ParentLink {
  private ParentLink() {}

  /** Replies on stdout to each line on stdin, until the parent closes the pipe or exits. */
  public static void serve(UnaryOperator<String> handler) throws IOException {
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      out.println(handler.apply(line));
    }
  }
}
