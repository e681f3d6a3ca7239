package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Checks the README's examples, and runs its bank on three processes.
class ReadmeTest {
  private static final Path ROOT = Path.of("../..");
  private static final Pattern LINK_OR_BLOCK =
      Pattern.compile("]\\((?<link>[^)]+\\.java)\\)|```java\n(?<block>.*?)```", Pattern.DOTALL);
  private static final Path SOURCE =
      Path.of("src/main/java/io/bowline/raft/examples/recipes/Bank.java");

  @TempDir Path directory;

  @Test
  void everyJavaBlockQuotesConsecutiveLinesOfTheProgramLinkedAboveIt() throws IOException {
    Matcher part = LINK_OR_BLOCK.matcher(Files.readString(ROOT.resolve("README.md")));
    String program = "";
    int blocks = 0;

    while (part.find()) {
      if (part.group("link") != null) {
        program = Files.readString(ROOT.resolve(part.group("link")));
      } else {
        assertThat(strippedLines(program)).containsSequence(strippedLines(part.group("block")));
        blocks++;
      }
    }

    assertThat(blocks).isEqualTo(2);
  }

  private static List<String> strippedLines(String text) {
    return text.lines().map(String::strip).toList();
  }

  @Test
  @Tag("slow")
  @Timeout(120)
  void demoFormsAGroupOfThreeProcessesAndEachDepositsOnce() throws Exception {
    List<String> addresses = freeAddresses();
    String classPath = directory + File.pathSeparator + System.getProperty("java.class.path");
    String[] arguments = {
      "-proc:none",
      "-cp",
      classPath,
      "-d",
      directory.toString(),
      copyWithAddresses(SOURCE, addresses),
      copyWithAddresses(SOURCE.resolveSibling("BankDemo.java"), addresses)
    };
    assertThat(ToolProvider.findFirst("javac").orElseThrow().run(System.out, System.err, arguments))
        .isZero();

    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Path output = directory.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder(java, "-cp", classPath, BankDemo.class.getName())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().put("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1");
    Process demo = builder.start();
    try {
      await().atMost(Duration.ofSeconds(90)).untilAsserted(() -> assertThreeDeposits(output));
    } finally {
      demo.destroy();
      demo.waitFor();
    }
  }

  /// A node's read may also see the deposits of the others, so only the highest one is known.
  private static void assertThreeDeposits(Path output) throws IOException {
    assertThat(Files.readAllLines(output))
        .filteredOn(line -> line.startsWith("balance: "))
        .hasSize(3)
        .contains("balance: 15")
        .isSubsetOf("balance: 5", "balance: 10", "balance: 15");
  }

  /// Changes only the ports, because another program may be using those of the README.
  private String copyWithAddresses(Path file, List<String> addresses) throws IOException {
    String source = Files.readString(file);
    for (int i = 0; i < 3; i++) {
      source = source.replace("127.0.0.1:720" + (i + 1), addresses.get(i));
    }
    return Files.writeString(directory.resolve(file.getFileName()), source).toString();
  }

  private static List<String> freeAddresses() throws IOException {
    try (ServerSocket a = new ServerSocket(0);
        ServerSocket b = new ServerSocket(0);
        ServerSocket c = new ServerSocket(0)) {
      return Stream.of(a, b, c).map(socket -> "127.0.0.1:" + socket.getLocalPort()).toList();
    }
  }
}
