package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.condition.OS;

/// Runs git, Maven and JDK tools for a test, and writes the latest output to a log file.
record BuildCommands(Path log) {
  /// Returns the executable of the Maven installation that runs the tests.
  static String maven() {
    String maven = OS.WINDOWS.isCurrentOs() ? "mvn.cmd" : "mvn";
    String home = System.getProperty("maven.home");
    return home == null ? maven : Path.of(home, "bin", maven).toString();
  }

  /// Returns whether git is installed and this project's history contains the commit.
  boolean hasCommit(String commit) throws InterruptedException {
    try {
      return run(ReleasedBuild.PROJECT_ROOT, List.of("git", "cat-file", "-e", commit)) == 0;
    } catch (IOException _) {
      // Git is not installed.
      return false;
    }
  }

  void runOrFail(Path directory, List<String> command) throws IOException, InterruptedException {
    int status = run(directory, command);
    assertThat(status).as("exit status of %s:%n%s", command, Files.readString(log)).isZero();
  }

  private int run(Path directory, List<String> command) throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().merge("MAVEN_OPTS", " -XX:TieredStopAtLevel=1", String::concat);
    Process process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(process.waitFor(10, TimeUnit.MINUTES)).as("%s ends in time", command).isTrue();
      return process.exitValue();
    } finally {
      process.destroyForcibly();
    }
  }
}
