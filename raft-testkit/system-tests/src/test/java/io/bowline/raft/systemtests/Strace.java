package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Traces all threads of a node's process. The trace ends by itself when that process does.
final class Strace {
  private static final Path PROGRAM = Path.of("/usr/bin/strace");

  private final Process tracer;

  /// Returns after strace has attached.
  Strace(long pid, Path output, String... options) throws IOException {
    List<String> command =
        new ArrayList<>(List.of(PROGRAM.toString(), "-f", "-o", "" + output, "-p", "" + pid));
    command.addAll(List.of(options));
    tracer = new ProcessBuilder(command).redirectErrorStream(true).start();
    // Wait for strace's first line, which reports that it has attached.
    String attached = tracer.inputReader().readLine();
    assumeTrue(
        attached != null && attached.contains("attached"),
        "needs permission to trace: " + attached);
  }

  static boolean isInstalled() {
    return Files.isExecutable(PROGRAM);
  }

  /// Stops strace with SIGINT, which makes it complete its output.
  void detach() throws IOException, InterruptedException {
    new ProcessBuilder("kill", "-INT", Long.toString(tracer.pid())).start().waitFor();
    assertThat(tracer.waitFor(10, TimeUnit.SECONDS)).as("strace has exited").isTrue();
  }
}
