package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Runs the CLI of one build in a working directory. Spaces separate a command's arguments.
record CliRunner(String classPath, Path directory) {
  private record Result(int exitCode, String output) {}

  static CliRunner ofThisBuild(Path directory) {
    return new CliRunner(System.getProperty("java.class.path"), directory);
  }

  /// Starts a command that the caller must end.
  Process start(String command, Path log) throws IOException {
    List<String> line = new ArrayList<>(MixedProcesses.java(classPath));
    line.add("io.bowline.raft.cli.BowlineMain");
    line.addAll(List.of(command.split(" ", -1)));
    ProcessBuilder builder = new ProcessBuilder(line).directory(directory.toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("BOWLINE_"));
    return builder
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
        .start();
  }

  private Result run(String command) throws IOException, InterruptedException {
    Path log = Files.createTempFile(directory, "cli", ".log");
    Process process = start(command, log);
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).as("%s ends in time", command).isTrue();
      return new Result(process.exitValue(), Files.readString(log));
    } finally {
      process.destroyForcibly();
    }
  }

  void runOrFail(String command) throws IOException, InterruptedException {
    Result result = run(command);
    assertThat(result.exitCode()).as("%s printed: %s", command, result.output()).isZero();
  }

  /// Repeats a command until it exits with 0, and returns that run's output.
  String repeatUntilSuccess(String command) {
    return repeatUntil(command, result -> result.exitCode() == 0);
  }

  /// Transfers the leadership to a node, unless that node has won the election itself.
  void makeLeader(String node, String options) {
    repeatUntil(
        "admin transfer " + node + options,
        result -> result.exitCode() == 0 || result.output().contains("refused SELF"));
  }

  private String repeatUntil(String command, Predicate<Result> isDone) {
    return await(command)
        .atMost(MixedProcesses.TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(2))
        .until(() -> run(command), isDone)
        .output();
  }
}
