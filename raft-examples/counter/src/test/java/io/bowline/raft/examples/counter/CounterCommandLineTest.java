package io.bowline.raft.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.logging.BuildVersion;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks what the counter's process prints after a newcomer's mistakes.
@Tag("slow")
class CounterCommandLineTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final List<Integer> ports = Ports.free(2);
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "serve n1 --data n1, --first",
    "serve n9 --data n9 --first, n9 is not listed in --nodes",
    "serve n1 --data n1 --first --join, use only one of --hosts",
    "get apples --nodes n3=127.0.0.1, is not host:port",
    "demo missing.txt, missing.txt does not exist",
    "demo ., . is a folder"
  })
  void wrongArgumentIsExplained(String arguments, String explanation) throws Exception {
    assertThat(errorOf(arguments)).contains(explanation);
  }

  @Test
  void portInUseNamesTheNodesOption() throws Exception {
    try (ServerSocket taken =
        new ServerSocket(ports.getFirst(), 1, InetAddress.getLoopbackAddress())) {
      assertThat(errorOf("serve n1 --data n1 --first"))
          .contains("cannot listen on 127.0.0.1:" + taken.getLocalPort(), "--nodes");
    }
  }

  @Test
  void unsuitableDirectoryNamesTheDataOption() throws Exception {
    try (NodeProcess n1 = startFirstNode()) {
      assertThat(n1.ask("status", TIMEOUT)).isPresent();
    }

    assertThat(errorOf("serve n2 --data n1")).contains("belongs to node 'n1'", "--data");
    assertThat(errorOf("serve n1 --data n1 --join")).contains("Omit --join", "--data");
    assertThat(errorOf("serve n1 --data n1 --first")).contains("Omit --join and --first");
  }

  @Test
  void callWithoutARunningNodeNamesTheNodesOption() throws Exception {
    assertThat(errorOf("get apples"))
        .contains("had no effect", "--nodes")
        .doesNotContain("TimedOut[");
  }

  @Test
  void statusTellsAWaitingNodeFromOneThatIsDown() throws Exception {
    String waiting =
        "n1 127.0.0.1:%s is not ready: bootstrap not complete: waiting for n2 (not met)"
            .formatted(ports.get(0));
    String down = "n2 127.0.0.1:%s does not answer".formatted(ports.get(1));

    try (NodeProcess n1 = startFirstNode()) {
      assertThat(n1.ask("status", TIMEOUT)).isPresent();

      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> assertThat(run("status", 1)).containsExactly(waiting, down));
    }
  }

  @ParameterizedTest
  @CsvSource({"--version", "serve --version"})
  void versionNamesTheBuild(String arguments) throws Exception {
    assertThat(run(arguments, 0)).containsExactly("counter " + BuildVersion.TEXT);
  }

  private NodeProcess startFirstNode() throws IOException {
    List<String> command =
        command("serve", "n1", "--first", "--child", "--data=" + directory.resolve("n1"));
    return NodeProcess.start(command, directory.resolve("n1.log"));
  }

  /// Returns the last line of a command that fails. A node first logs that it has no TLS.
  private String errorOf(String arguments) throws Exception {
    List<String> output = run(arguments, 1);
    assertThat(output).hasSizeBetween(1, 2);
    return output.getLast();
  }

  private List<String> run(String arguments, int exitCode) throws Exception {
    Path output = directory.resolve("output.log");
    ProcessBuilder builder =
        new ProcessBuilder(command(arguments.split(" "))).directory(directory.toFile());
    Process process = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      assertThat(process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    } finally {
      process.destroyForcibly();
    }
    assertThat(process.exitValue()).as(Files.readString(output)).isEqualTo(exitCode);
    // The JVM prints these lines itself, depending on its version and environment.
    return Files.readAllLines(output).stream()
        .filter(line -> !line.matches("(WARNING:|(NOTE: )?Picked up) .*"))
        .toList();
  }

  private List<String> command(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--nodes=n1=127.0.0.1:%s,n2=127.0.0.1:%s".formatted(ports.get(0), ports.get(1)));
    List<String> flags =
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Dlogback.configurationFile=logback.xml");
    return ProcessCluster.java(flags, CounterMain.class.getName(), all);
  }
}
