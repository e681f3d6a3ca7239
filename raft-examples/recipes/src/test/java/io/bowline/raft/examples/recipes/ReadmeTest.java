package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks the README's example, and runs it on three processes. */
class ReadmeTest {
  private static final Path SOURCE =
      Path.of("src/main/java/io/bowline/raft/examples/recipes/Bank.java");

  @TempDir Path directory;
  private final List<Process> nodes = new ArrayList<>();

  @AfterEach
  void killNodes() {
    nodes.forEach(node -> node.destroyForcibly().onExit().join());
  }

  @Test
  void readmeShowsTheWholeClassInThirtyLines() throws IOException {
    String source = Files.readString(SOURCE);
    String shown = source.substring(source.indexOf("final class Bank"));

    assertThat(Files.readString(Path.of("../../README.md"))).contains("```java\n" + shown + "```");
    assertThat(shown.lines()).hasSizeLessThanOrEqualTo(30);
  }

  @Test
  @Tag("slow")
  @Timeout(120)
  void threeProcessesFormAGroupAndEachDepositsOnce() throws Exception {
    // Only the ports change, because another program may be using those of the README.
    String source = Files.readString(SOURCE);
    List<String> addresses = freeAddresses();
    for (int i = 0; i < 3; i++) {
      source = source.replace("127.0.0.1:720" + (i + 1), addresses.get(i));
    }
    String file = Files.writeString(directory.resolve("Bank.java"), source).toString();
    String classPath = directory + File.pathSeparator + System.getProperty("java.class.path");
    assertThat(
            ToolProvider.findFirst("javac")
                .orElseThrow()
                .run(
                    System.out,
                    System.err,
                    "-proc:none",
                    "-cp",
                    classPath,
                    "-d",
                    directory.toString(),
                    file))
        .isZero();

    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    for (int i = 0; i < 3; i++) {
      nodes.add(
          new ProcessBuilder(
                  java,
                  "-XX:TieredStopAtLevel=1",
                  "-Djava.io.tmpdir=" + directory,
                  "-cp",
                  classPath,
                  Bank.class.getName(),
                  "n" + (i + 1),
                  addresses.get(i))
              .directory(directory.toFile())
              .redirectErrorStream(true)
              .redirectOutput(
                  ProcessBuilder.Redirect.appendTo(directory.resolve("output").toFile()))
              .start());
    }

    await()
        .atMost(Duration.ofSeconds(90))
        .untilAsserted(
            () ->
                assertThat(directory.resolve("output"))
                    .content()
                    .contains("reply=5]", "reply=10]", "reply=15]"));
  }

  private static List<String> freeAddresses() throws IOException {
    try (ServerSocket a = new ServerSocket(0);
        ServerSocket b = new ServerSocket(0);
        ServerSocket c = new ServerSocket(0)) {
      return Stream.of(a, b, c).map(socket -> "127.0.0.1:" + socket.getLocalPort()).toList();
    }
  }
}
