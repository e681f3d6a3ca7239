package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.fixtures.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// A Markdown page whose code blocks a test runs as a reader would.
record TutorialPage(String text) {
  private static final Pattern PORT = Pattern.compile("(?<=127\\.0\\.0\\.1:)\\d+");

  /// Defines the CLI. On a busy machine, its search for the leader can time out, with no effect.
  private static final String BOWLINE =
      """
      bowline() {
        for attempt in 1 2 3; do
          "$JAVA" $JVM_OPTIONS -cp "$CLI_PATH" io.bowline.raft.cli.BowlineMain "$@" &>cli.log && return
          grep -q 'refused NO_ANSWER' cli.log || break
        done
        echo "failed: $*: $(cat cli.log)"
      }
      """;

  static TutorialPage read(String path) throws IOException {
    return new TutorialPage(Files.readString(ReleasedBuild.PROJECT_ROOT.resolve(path)));
  }

  TutorialPage withFreePorts() {
    Map<String, String> ports = new HashMap<>();
    return new TutorialPage(
        PORT.matcher(text)
            .replaceAll(port -> ports.computeIfAbsent(port.group(), _ -> freePort())));
  }

  private static String freePort() {
    return Ports.free(1).getFirst().toString();
  }

  List<String> blocks(String language) {
    Pattern block = Pattern.compile("```" + language + "\n(.*?)```", Pattern.DOTALL);
    return block.matcher(text).results().map(match -> match.group(1)).toList();
  }

  /// Runs a Bash script until it and its background jobs have ended, and returns its output.
  static List<String> run(String script, String classPath, Path directory) throws Exception {
    Path output = directory.resolve("output.log");
    ProcessBuilder builder = new ProcessBuilder("bash", "-c", BOWLINE + script + "wait\n");
    builder.environment().keySet().removeIf(name -> name.startsWith("BOWLINE_"));
    builder.environment().put("JAVA", System.getProperty("java.home") + "/bin/java");
    builder.environment().put("JVM_OPTIONS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx256m");
    builder.environment().put("CLASSPATH", classPath);
    builder.environment().put("CLI_PATH", System.getProperty("java.class.path"));
    builder.directory(directory.toFile()).redirectErrorStream(true).redirectOutput(output.toFile());
    Process shell = builder.start();
    try {
      assertThat(shell.waitFor(5, TimeUnit.MINUTES)).as("logs are in %s", directory).isTrue();
    } finally {
      shell.descendants().forEach(ProcessHandle::destroyForcibly);
      shell.destroyForcibly();
    }
    return Files.readAllLines(output);
  }
}
