package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.lab.Ports;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compiles a whole program against a release, runs it there, and then runs the same class files on
 * this build with the same data directory. It finds changes of behavior, which {@link
 * ReleasedApiTest} cannot see.
 *
 * <p>A program takes three free addresses as its arguments, checks its own results, prints how
 * often it has run, and must then exit by itself. Do not edit a program to make this test pass.
 */
@Tag("slow")
class ReleasedProgramsTest {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @ParameterizedTest
  @ValueSource(strings = "LostMajority")
  void programOfTheLatestReleaseKeepsWorking(String program) throws Exception {
    assertWorksWithoutRecompilation(ReleasedBuild.LATEST, program);
  }

  @ParameterizedTest
  @CsvSource({
    "88447292, InMemoryTwin",
    "9c87c000, ManyConnections",
    "3b50ae62, PublishedPort",
    "712cc152, WrappedStorage",
    "4eb4bbc8, Attachments",
    "4eb4bbc8, ImportedHost",
    "848ca5ec, Readings",
    "848ca5ec, WireBytes",
    "8074054a, Agenda",
    "8074054a, TimeBytes",
    "bf041975, Lending",
    "bf041975, StableBytes",
    "fd01f100, Warehouse",
    "fd01f100, TypedStartup",
    "33adec5a, Reminders",
    "33adec5a, ElectionLog",
    "459a0d35, Glossary",
    "459a0d35, StartupJob"
  })
  @Tag("long")
  void programOfAnOlderReleaseKeepsWorking(String commit, String program) throws Exception {
    assertWorksWithoutRecompilation(commit, program);
  }

  private void assertWorksWithoutRecompilation(String commit, String program) throws Exception {
    String released = new ReleasedBuild(commit).classPath();
    Path source = directory.resolve(program + ".java");
    Files.copy(Path.of("src/test/resources", commit, program + ".java.txt"), source);
    run("javac", "-proc:none", "-cp", released, "-d", "classes", source.toString());
    List<String> addresses = Ports.free(3).stream().map(port -> "127.0.0.1:" + port).toList();

    assertThat(runProgram(program, released, addresses)).contains("completed run 1");
    assertThat(runProgram(program, System.getProperty("java.class.path"), addresses))
        .contains("completed run 2");
  }

  private List<String> runProgram(String program, String libraries, List<String> addresses)
      throws Exception {
    String classPath = "classes" + File.pathSeparator + libraries;
    List<String> arguments = new ArrayList<>(List.of("-cp", classPath, "programs." + program));
    arguments.addAll(addresses);
    return run("java", arguments.toArray(String[]::new));
  }

  private List<String> run(String tool, String... arguments) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", tool).toString());
    for (String option : List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")) {
      command.add(tool.equals("java") ? option : "-J" + option);
    }
    command.addAll(List.of(arguments));
    Path log = directory.resolve("output.log");
    new BuildCommands(log).runOrFail(directory, command);
    return Files.readAllLines(log);
  }
}
