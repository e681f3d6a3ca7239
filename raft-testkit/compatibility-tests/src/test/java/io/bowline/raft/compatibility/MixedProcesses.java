package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.fixtures.NodeProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Runs test classes as processes, on the last release or on this build, and kills them when
/// closed. A process must answer its requests with [CounterProcess#serve].
final class MixedProcesses implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  enum Version {
    RELEASED,
    CURRENT
  }

  private final String releasedClassPath;
  private final Path logs;
  private final List<NodeProcess> started = new ArrayList<>();

  MixedProcesses(Path logs) throws IOException, InterruptedException {
    this.releasedClassPath = ReleasedBuild.classPath();
    this.logs = logs;
  }

  /// The arguments are any system properties, the main class, and its arguments.
  NodeProcess start(Version version, String name, String... arguments) throws IOException {
    boolean released = version == Version.RELEASED;
    List<String> command = new ArrayList<>(java(classPath(version)));
    command.addAll(List.of(arguments));
    NodeProcess process = NodeProcess.start(command, logs.resolve(name + ".log"));
    started.add(process);
    Path library = Path.of(URI.create(ask(process, "library")));
    assertThat(ReleasedBuild.contains(library))
        .as("%s is the released build", library)
        .isEqualTo(released);
    return process;
  }

  CliRunner cli(Version version) {
    return new CliRunner(classPath(version), logs);
  }

  private String classPath(Version version) {
    return version == Version.RELEASED ? releasedClassPath : System.getProperty("java.class.path");
  }

  /// Returns the start of a command that runs a small JVM.
  static List<String> java(String classPath) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    return List.of(
        java,
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-Xmx256m",
        "--enable-native-access=ALL-UNNAMED",
        "-cp",
        classPath);
  }

  String ask(NodeProcess process, String request) {
    return process
        .ask(request, TIMEOUT)
        .orElseThrow(
            () -> new AssertionError("no answer to '" + request + "'; logs are in " + logs));
  }

  @Override
  public void close() {
    started.forEach(NodeProcess::kill);
  }
}
