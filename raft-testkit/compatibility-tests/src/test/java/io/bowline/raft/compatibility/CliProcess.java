package io.bowline.raft.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.reflect.Method;
import picocli.CommandLine;

/// Runs each request as a command of either version's CLI, and answers with the exit code and the
/// output. It reuses one JVM, because a new one can miss the status timeout on a busy machine.
final class CliProcess {
  private CliProcess() {}

  public static void main(String[] args) {
    CounterProcess.serve(CliProcess::execute);
  }

  private static String execute(String[] arguments) {
    PrintStream answers = System.out;
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    System.setOut(new PrintStream(output, true, UTF_8));
    try {
      // The public entry point would exit the JVM.
      Method factory =
          Class.forName("io.bowline.raft.cli.BowlineMain").getDeclaredMethod("commandLine");
      factory.setAccessible(true);
      int exitCode = ((CommandLine) factory.invoke(null)).execute(arguments);
      String answer = "exit " + exitCode + ": " + output.toString(UTF_8).replaceAll("\\R", " ");
      System.err.println(String.join(" ", arguments) + " -> " + answer);
      return answer;
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot create the CLI", e);
    } finally {
      System.setOut(answers);
    }
  }
}
