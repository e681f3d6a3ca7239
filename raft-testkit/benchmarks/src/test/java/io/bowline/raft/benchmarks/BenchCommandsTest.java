package io.bowline.raft.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.fixtures.ProcessCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;

/// Runs each benchmark command briefly, and checks that it reaches the end of its report. The runs
/// are too short to meet performance targets, so a missed target does not fail the test.
class BenchCommandsTest {
  private static final long TIMEOUT_MINUTES = 8;

  /// A short run of one command, and a pattern for one of the last lines that it prints.
  enum ShortRun {
    DATABASE("database --small=2 --large=8 --rate=200 --seconds=1", "scans, large: \\d"),
    OVERLOAD("overload --minutes=0.05 --capacity=100", "charts: "),
    KILLS("kills --kills=1 --rate=200 --warmup=1 --rest=0", "worst gap, ms: \\d"),
    READS(
        "reads --outstanding=1 --spread=2 --seconds=0.2 --rounds=1 --prewarm=1",
        "server CPU per read"),
    WATCHERS(
        "watchers --watchers=500 --seconds=0.2 --rounds=1 --prewarm=0 --samples=20",
        "p50 delay of a watch"),
    GROUPS("groups --parts=DEATH --prewarm=0", "from the restart until leaders are balanced: \\d");

    final String arguments;
    final String endOfReport;

    ShortRun(String arguments, String endOfReport) {
      this.arguments = arguments;
      this.endOfReport = endOfReport;
    }

    List<String> argumentsFor(Path directory) {
      return Stream.concat(
              Stream.of(arguments.split(" ", -1)), Stream.of("--directory=" + directory))
          .toList();
    }
  }

  @Test
  void everyCommandHasAShortRunWithValidArguments() {
    List<String> commands = new ArrayList<>();
    for (ShortRun run : ShortRun.values()) {
      List<CommandLine> parsed =
          new CommandLine(new BenchMain())
              .parseArgs(run.arguments.split(" ", -1))
              .asCommandLineList();
      commands.add(parsed.getLast().getCommandName());
    }

    assertThat(commands).containsAll(new CommandLine(new BenchMain()).getSubcommands().keySet());
  }

  @ParameterizedTest
  @EnumSource
  void commandRefusesADirectoryWithOtherFiles(ShortRun run, @TempDir Path directory)
      throws IOException {
    Path notes = Files.createFile(directory.resolve("notes"));
    StringWriter errors = new StringWriter();

    int exitCode =
        new CommandLine(new BenchMain())
            .setErr(new PrintWriter(errors))
            .execute(run.argumentsFor(directory).toArray(String[]::new));

    assertThat(exitCode).isEqualTo(2);
    assertThat(errors.toString())
        .startsWith("--directory " + directory + " was not created by a benchmark");
    assertThat(directory.toFile().listFiles()).containsExactly(notes.toFile());
  }

  /// Uses a child process, because some benchmarks count their threads or pin them to a CPU.
  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void commandPrintsItsWholeReport(ShortRun run, @TempDir Path directory) throws Exception {
    List<String> arguments = run.argumentsFor(directory.resolve("data"));
    Path log = directory.resolve("output.txt");
    ProcessBuilder builder =
        new ProcessBuilder(
                ProcessCluster.java(List.of("-Xmx1g"), BenchMain.class.getName(), arguments))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    // The servers inherit this. In such short runs, their C2 compilers would take most of the CPU.
    builder.environment().merge("JAVA_TOOL_OPTIONS", " -XX:TieredStopAtLevel=1", String::concat);
    Process process = builder.start();
    try {
      boolean exited = process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES);
      String output = Files.readString(log);

      assertThat(exited).as("the command exited: %s", output).isTrue();
      assertThat(output).containsPattern(run.endOfReport);
      assertThat(process.exitValue()).as("%s", output).isEqualTo(output.contains("MISSED") ? 1 : 0);
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
