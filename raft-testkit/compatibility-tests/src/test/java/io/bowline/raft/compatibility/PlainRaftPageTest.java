package io.bowline.raft.compatibility;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.lab.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Compiles the program in {@code docs/guide/plain-raft.md}, and runs that page's commands. */
class PlainRaftPageTest {
  private static final Path PAGE = ReleasedBuild.PROJECT_ROOT.resolve("docs/guide/plain-raft.md");
  private static final Path SOURCES =
      ReleasedBuild.PROJECT_ROOT.resolve(
          "raft-examples/recipes/src/main/java/io/bowline/raft/examples/recipes");
  private static final List<String> FILES = List.of("Counter.java", "CounterClient.java");

  /** Matches the class path entries that the page's project does not depend on. */
  private static final Pattern NOT_A_DEPENDENCY =
      Pattern.compile("rocksdb|jackson|spring|micrometer|raft-testkit|raft-examples");

  /** Defines the page's programs. Without {@code exec}, a job's process ID would be a shell's. */
  private static final String PROLOGUE =
      """
      java() {
        if [ "$1" = Counter ]; then exec "$JAVA" $JVM_OPTIONS "$@"; fi
        "$JAVA" $JVM_OPTIONS "$@" 2>>client.log
      }
      bowline() {
        "$JAVA" $JVM_OPTIONS -cp "$CLI_PATH" io.bowline.raft.cli.BowlineMain "$@" || echo "failed: $*"
      }
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void pageShowsEachSourceFileWithoutItsPackage() throws IOException {
    List<String> sources = new ArrayList<>();
    for (String file : FILES) {
      sources.add(Files.readString(SOURCES.resolve(file)).replaceFirst("package .*\n\n", ""));
    }

    assertThat(blocks(Files.readString(PAGE), "java")).startsWith(sources.toArray(String[]::new));
  }

  @Test
  @Tag("slow")
  void commandsPrintTheirTotalsAndReplaceAMember() throws Exception {
    String page = withFreePorts(Files.readString(PAGE));
    String classPath = compile(blocks(page, "java"));
    // The compilation replaces the two lines that build the project.
    String commands =
        String.join("", blocks(page, "sh")).replaceAll("(?m)^(mvn|export CLASSPATH).*\n", "");

    List<String> output = run(commands, classPath);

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

  private static List<String> blocks(String page, String language) {
    Pattern block = Pattern.compile("```" + language + "\n(.*?)```", Pattern.DOTALL);
    return block.matcher(page).results().map(match -> match.group(1)).toList();
  }

  private static String withFreePorts(String page) {
    List<Integer> ports = Ports.free(4);
    return Pattern.compile(":730([1-4])")
        .matcher(page)
        .replaceAll(match -> ":" + ports.get(Integer.parseInt(match.group(1)) - 1));
  }

  /** Returns the class path of the compiled program. */
  private String compile(List<String> sources) throws IOException {
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> !NOT_A_DEPENDENCY.matcher(entry).find())
            .collect(joining(File.pathSeparator, directory + File.pathSeparator, ""));
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-cp", classPath));
    for (int i = 0; i < FILES.size(); i++) {
      arguments.add(Files.writeString(directory.resolve(FILES.get(i)), sources.get(i)).toString());
    }
    ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
    assertThat(javac.run(System.out, System.err, arguments.toArray(String[]::new))).isZero();
    return classPath;
  }

  private List<String> run(String commands, String classPath) throws Exception {
    Path output = directory.resolve("output.log");
    ProcessBuilder builder = new ProcessBuilder("bash", "-c", PROLOGUE + commands + "wait\n");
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
