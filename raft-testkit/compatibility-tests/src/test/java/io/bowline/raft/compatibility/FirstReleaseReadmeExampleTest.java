package io.bowline.raft.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.examples.lab.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the README example of the first release (commit 0dfb439) still compiles and runs,
 * although it selects neither TLS nor plaintext.
 */
@Tag("slow")
class FirstReleaseReadmeExampleTest {
  @TempDir Path directory;
  private final List<Process> nodes = new ArrayList<>();

  @AfterEach
  void killNodes() {
    nodes.forEach(node -> node.destroyForcibly().onExit().join());
  }

  @Test
  void readmeExampleOfFirstReleaseStillCommitsOnThreeProcesses() throws IOException {
    // Run the example unchanged except for its hard-coded ports, which another program may be
    // using.
    String ports = Ports.free(3).stream().map(String::valueOf).collect(joining(", "));
    String source =
        Files.readString(Path.of("src/test/resources/0dfb439/GuestBook.java.txt"))
            .replace("720\" + i", "\" + new int[] {" + ports + "}[i]");
    Path file = Files.writeString(directory.resolve("GuestBook.java"), source);
    String classPath = directory + File.pathSeparator + System.getProperty("java.class.path");
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                null,
                null,
                "-proc:none",
                "-cp",
                classPath,
                "-d",
                directory.toString(),
                file.toString());
    assertThat(status).isZero();

    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Path output = directory.resolve("output.log");
    for (String id : List.of("0", "1", "2")) {
      nodes.add(
          new ProcessBuilder(
                  java,
                  "-XX:TieredStopAtLevel=1",
                  "-cp",
                  classPath,
                  "io.bowline.raft.examples.counter.GuestBook",
                  id)
              .directory(directory.toFile())
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()))
              .start());
    }

    await()
        .atMost(Duration.ofSeconds(90))
        .untilAsserted(
            () -> {
              for (Process node : nodes) {
                assertThat(node.isAlive()).as("node runs:%n%s", Files.readString(output)).isTrue();
                node.outputWriter(UTF_8).append("Ada\n").flush();
              }
              assertThat(Files.readString(output))
                  .contains("neither TLS nor plaintext")
                  .containsPattern("\\bCommitted\\[.*reply=2]");
            });
  }
}
