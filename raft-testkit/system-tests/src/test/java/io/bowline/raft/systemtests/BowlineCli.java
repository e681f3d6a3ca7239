package io.bowline.raft.systemtests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.cli.BowlineMain;
import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.ProcessCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;

/// Runs the `bowline` command.
final class BowlineCli {
  record Result(int exitCode, String output) {}

  private BowlineCli() {}

  /// Runs a command in this JVM, because a new one can use up the command's timeouts while it loads
  /// its classes on a busy machine.
  static Result run(String... arguments) {
    PrintStream console = System.out;
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    System.setOut(new PrintStream(output, true, UTF_8));
    try {
      int exitCode = BowlineMain.commandLine().execute(arguments);
      return new Result(exitCode, output.toString(UTF_8));
    } finally {
      System.setOut(console);
    }
  }

  /// Runs a command that must succeed, and prints and returns its output.
  static String bowline(String... arguments) {
    Result result = run(arguments);
    System.out.print(result.output());
    assertThat(result.exitCode()).as("%s: %s", List.of(arguments), result.output()).isZero();
    return result.output();
  }

  /// Starts a command in a process of its own, which the caller must kill.
  static NodeProcess start(List<String> arguments, Path log) throws IOException {
    List<String> flags = List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx64m");
    return NodeProcess.start(
        ProcessCluster.java(flags, BowlineMain.class.getName(), arguments), log);
  }
}
