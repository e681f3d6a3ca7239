package io.bowline.raft.compatibility;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Compiles the program in `docs/guide/plain-raft.md`, and runs that page's commands. [InstallTest]
/// builds its POM.
class PlainRaftPageTest {
  static final String PAGE = "docs/guide/plain-raft.md";

  /// The files that the page's Java blocks become in the reader's project, in the page's order.
  static final List<Path> FILES =
      List.of(
          Path.of("src/main/java/Counter.java"),
          Path.of("src/main/java/CounterClient.java"),
          Path.of("src/test/java/CounterSimTest.java"));

  private static final Path RECIPES = ReleasedBuild.PROJECT_ROOT.resolve("raft-examples/recipes");

  /// Matches the class path entries that the page's project does not depend on.
  private static final Pattern NOT_A_DEPENDENCY =
      Pattern.compile("rocksdb|jackson|spring|micrometer|raft-testkit|raft-examples");

  /// Defines the page's programs. Without `exec`, a job's process ID would be a shell's.
  private static final String PROLOGUE =
      """
      java() {
        if [ "$1" = Counter ]; then exec "$JAVA" $JVM_OPTIONS "$@"; fi
        "$JAVA" $JVM_OPTIONS "$@" 2>>client.log
      }
      """;

  /// Continues the page's commands with the two start methods that it only describes.
  private static final String RESUME_AND_JOIN =
      """
      ```sh
      kill -9 $n1; wait $n1
      java CounterClient 10     # total 15
      java Counter resume n1 127.0.0.1:7301 >>n1.log 2>&1 & n1=$!
      java Counter join n4 127.0.0.1:7304 >n4.log 2>&1 & n4=$!
      export BOWLINE_NODES=127.0.0.1:7301,127.0.0.1:7302,127.0.0.1:7303 BOWLINE_PLAINTEXT=true
      bowline admin replace n3 n4 127.0.0.1:7304
      kill $n3
      java CounterClient 1      # total 16
      kill $n1 $n2 $n4
      ```
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void pageShowsEachSourceFileWithoutItsPackage() throws IOException {
    List<String> sources = new ArrayList<>();
    for (Path file : FILES) {
      Path folder = RECIPES.resolve(file).resolveSibling("io/bowline/raft/examples/recipes");
      sources.add(
          Files.readString(folder.resolve(file.getFileName())).replaceFirst("package .*\n\n", ""));
    }

    assertThat(TutorialPage.read(PAGE).blocks("java")).isEqualTo(sources);
  }

  @Test
  @Tag("slow")
  void commandsPrintTheirTotalsAndReplaceAMember() throws Exception {
    TutorialPage page =
        new TutorialPage(TutorialPage.read(PAGE).text() + RESUME_AND_JOIN).withFreePorts();
    String classPath = compile(page.blocks("java").subList(0, 2));
    // The compilation replaces the lines that build the project.
    String commands =
        String.join("", page.blocks("sh")).replaceAll("(?m)^(mvn|export CLASSPATH).*\n", "");

    List<String> output = TutorialPage.run(PROLOGUE + commands, classPath, directory);

    List<String> totals =
        Pattern.compile("# (total \\d+)").matcher(commands).results().map(m -> m.group(1)).toList();
    assertThat(totals).isNotEmpty();
    assertThat(output)
        .as("logs are in %s", directory)
        .noneMatch(line -> line.startsWith("failed: "))
        .filteredOn(line -> line.startsWith("total "))
        .isEqualTo(totals);
    for (String log : List.of("n1.log", "n2.log", "n3.log", "n4.log")) {
      assertThat(directory.resolve(log)).content().doesNotContain("Exception in thread");
    }
  }

  /// Returns the class path of the compiled program.
  private String compile(List<String> sources) throws IOException {
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> !NOT_A_DEPENDENCY.matcher(entry).find())
            .collect(joining(File.pathSeparator, directory + File.pathSeparator, ""));
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-cp", classPath));
    for (int i = 0; i < sources.size(); i++) {
      Path file = directory.resolve(FILES.get(i).getFileName());
      arguments.add(Files.writeString(file, sources.get(i)).toString());
    }
    ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
    assertThat(javac.run(System.out, System.err, arguments.toArray(String[]::new))).isZero();
    return classPath;
  }
}
