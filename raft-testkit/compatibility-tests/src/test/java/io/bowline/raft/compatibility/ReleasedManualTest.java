package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.ReleasedBuild.PROJECT_ROOT;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftSettings;
import io.bowline.raft.cli.BowlineMain;
import io.bowline.raft.harness.cli.HarnessMain;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.ParseResult;

/// Checks that the manual and the examples of the last release work on this build.
///
/// An intended break needs a step in the changelog, and a file in [#UPGRADE_STEPS] that takes this
/// step in the release's sources or pages.
@Tag("slow")
class ReleasedManualTest {
  private static final Path UPGRADE_STEPS = Path.of("src/test/resources/upgrade-steps");

  /// The sources that the manual quotes or links as programs to copy.
  private static final List<String> EXAMPLES =
      List.of(
          "raft-examples/counter/src/main/java",
          "raft-examples/counter/src/test/java/com/example",
          "raft-examples/plugins/src/main/java/io/bowline/raft/examples/plugins/transport",
          "raft-examples/recipes/src",
          "raft-examples/shards/src/main/java",
          "raft-examples/spring-boot-service/src/main/java/io/bowline/raft/examples/seats/Seats.java",
          "raft-examples/spring-boot-service/src/main/java/io/bowline/raft/examples/seats/SeatsApi.java",
          "raft-grpc-transport/src/test/java/io/bowline/raft/grpc/Stock.java",
          "raft-testkit/compatibility-tests/src/test/java/com/example/bank",
          "raft-testkit/compatibility-tests/src/test/java/com/example/wallet/declared",
          "raft-testkit/compatibility-tests/src/test/java/io/bowline/raft/compatibility/ExistingService.java");

  /// These tests check pages, or the texts of messages, which no release promises to keep.
  private static final String TESTS_OF_TEXTS =
      ".*\\.(Cookbook|CodecWarning|FailureReport|ReadmeReport)Test";

  /// The runbooks also name these flags of the `java` launcher.
  private static final List<String> JVM_FLAGS =
      List.of(
          "--enable-native-access", "--illegal-native-access", "--sun-misc-unsafe-memory-access");

  private static final String MANIFESTS = "raft-examples/spring-boot-service/kubernetes";

  @TempDir static Path release;
  @TempDir static Path classes;

  /// The examples' sources before the upgrade steps, because the pages quote those.
  private static final List<String> examples = new ArrayList<>();

  /// This build's libraries, and the release's examples in place of this build's.
  private static String classPath;

  @BeforeAll
  static void upgradeAndCompileTheExamples() throws Exception {
    ReleasedBuild.extractSources(release);
    for (String example : EXAMPLES) {
      DocSamplesTest.addSources(release.resolve(example), examples);
    }
    for (Path patch : filesIn(UPGRADE_STEPS.toAbsolutePath(), ".*\\.patch")) {
      run(release, List.of("git", "apply", patch.toString()));
    }

    List<Path> sources = new ArrayList<>();
    for (String example : EXAMPLES) {
      sources.addAll(filesIn(release.resolve(example), ".*\\.java"));
    }
    classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> !entry.matches(".*(raft-examples|compatibility-tests).*"))
            .collect(joining(File.pathSeparator, classes + File.pathSeparator, ""));
    assertThat(DocSamplesTest.compile(sources, classPath, classes)).isEmpty();
  }

  @Test
  void samplesCompile(@TempDir Path directory) throws IOException {
    // A sample that quotes a source of this build has been compiled with it.
    List<String> compiled = new ArrayList<>(DocSamplesTest.sourcesOf(PROJECT_ROOT));
    compiled.addAll(examples);
    StringBuilder errors = new StringBuilder();
    for (Path page : pages()) {
      for (String sample : DocSamplesTest.samples(page)) {
        if (!DocSamplesTest.isQuoteOf(compiled, sample)) {
          Path file = DocSamplesTest.writeInTemplate(sample, directory);
          String output = DocSamplesTest.compile(List.of(file), classPath, directory);
          errors.append(output.isEmpty() ? "" : release.relativize(page) + ": " + output);
        }
      }
    }

    assertThat(errors).isEmpty();
  }

  @Test
  void fastTestsOfTheExamplesPass() throws Exception {
    runTestsOfTheExamples("!slow & !long");
  }

  @Test
  @Tag("long")
  void slowTestsOfTheExamplesPass() throws Exception {
    runTestsOfTheExamples("slow & !long");
  }

  private static void runTestsOfTheExamples(String tags) throws Exception {
    List<String> command = new ArrayList<>(MixedProcesses.java(classPath));
    command.addAll(List.of("-Xmx1g", "-Dbowline.failOnBug=true"));
    command.add(
        "-Dlogback.configurationFile="
            + Path.of("src/test/resources/logback-test.xml").toAbsolutePath());
    command.addAll(List.of("org.junit.platform.console.ConsoleLauncher", "execute"));
    command.addAll(List.of("--scan-classpath=" + classes, "--include-tag=" + tags));
    command.addAll(List.of("--exclude-classname=" + TESTS_OF_TEXTS, "--fail-if-no-tests"));
    command.addAll(List.of("--details=summary", "--disable-ansi-colors"));
    run(release.resolve("raft-examples/recipes"), command);
  }

  @Test
  void commandLinesOfThePagesAndManifestsParse() throws IOException {
    List<String> commands = find("(?m)^ *bowline ([^#|>\\n]+)", pages());
    List<Path> manifests = filesIn(release.resolve("raft-examples"), ".*\\.yaml");
    commands.addAll(find("(?:tools\\.jar,?|args: \\[) ([^|\\]\\n]+)", manifests));

    assertThat(commands)
        .isNotEmpty()
        .allSatisfy(command -> {
          String words =
              command
                  .replace("$SELECT", "--group orders")
                  .replace("$ADDRESS", "host1:7000")
                  .replace("$APPLIED", "42")
                  .replace(", ", " ")
                  .replaceAll("[$\"]", "");
          ParseResult result = commandLine().parseArgs(words.split(" +"));
          assertThat(result.hasSubcommand()).as(command).isTrue();
        });
  }

  /// Tables and sentences name many flags that no whole command line has.
  @Test
  void flagsThatTheRunbooksNameExist() throws IOException {
    List<Path> runbooks = filesIn(release.resolve("docs/operations"), ".*\\.md");
    List<String> named = find("`(?:(?:bowline|admin) [a-z -]*?)?(--[a-z-]+)", runbooks);
    List<String> known =
        find("\\[(--[a-z-]+)", List.of(PROJECT_ROOT.resolve(MANIFESTS + "/rollout.sh")));
    flagsOf(commandLine()).forEach(known::add);
    known.addAll(JVM_FLAGS);
    List<Path> counter = filesIn(PROJECT_ROOT.resolve(EXAMPLES.getFirst()), "StartOptions.java");
    known.addAll(find("names = \"(--[a-z-]+)", counter));

    assertThat(named).isNotEmpty().filteredOn(flag -> !known.contains(flag)).isEmpty();
  }

  private static Stream<String> flagsOf(CommandLine command) {
    return Stream.concat(
        command.getCommandSpec().optionsMap().keySet().stream(),
        command.getSubcommands().values().stream().flatMap(ReleasedManualTest::flagsOf));
  }

  private static CommandLine commandLine() {
    CommandLine simulate = HarnessMain.commandLine().getSubcommands().get("simulate");
    return BowlineMain.commandLine().addSubcommand(simulate);
  }

  @Test
  void propertiesOfThePagesAndManifestsAreKnown() throws Exception {
    List<String> keys = new ArrayList<>(RaftSettings.keys());
    Method starterKeys =
        Class.forName("io.bowline.raft.spring.SettingsBinder").getDeclaredMethod("starterKeys");
    starterKeys.setAccessible(true);
    ((List<?>) starterKeys.invoke(null)).forEach(key -> keys.add(key.toString()));
    List<Path> pages =
        List.of(
            release.resolve("docs/spring-boot.md"),
            release.resolve("docs/operations/configuration.md"));
    List<Path> manifests = filesIn(release.resolve(MANIFESTS), ".*\\.yaml");

    // A page also names families of keys, such as bowline.tls.
    assertThat(find("(?m)(?:`|^)(bowline(?:\\.[a-z-]+)+)[`=]", pages))
        .isNotEmpty()
        .allMatch(name -> keys.stream().anyMatch(key -> (key + ".").startsWith(name + ".")));
    // The CLI, and not a node, reads BOWLINE_NODES and BOWLINE_TLS.
    assertThat(find("name: (BOWLINE_(?!NODES,|TLS,)\\w+)", manifests))
        .isNotEmpty()
        .isSubsetOf(
            keys.stream().map(key -> key.toUpperCase(Locale.ROOT).replaceAll("\\W", "_")).toList());
  }

  /// `MetricsPageTest` checks that this build emits the metrics of its own page.
  @Test
  void metricsKeepTheirNamesAndTypes() throws IOException {
    String page = "docs/operations/metrics.md";
    String row = "(?m)^\\| (`bowline\\.[a-z.]+` \\| \\w+)";

    assertThat(find(row, List.of(release.resolve(page))))
        .isNotEmpty()
        .isSubsetOf(find(row, List.of(PROJECT_ROOT.resolve(page))));
  }

  private static List<Path> pages() throws IOException {
    List<Path> pages = new ArrayList<>(filesIn(release.resolve("docs"), ".*\\.md"));
    pages.add(release.resolve("README.md"));
    return pages;
  }

  private static List<Path> filesIn(Path directory, String nameRegex) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files
          .filter(file -> file.getFileName().toString().matches(nameRegex))
          .sorted()
          .toList();
    }
  }

  /// Returns the first group of each match in the files.
  private static List<String> find(String regex, List<Path> files) throws IOException {
    Pattern pattern = Pattern.compile(regex);
    List<String> found = new ArrayList<>();
    for (Path file : files) {
      pattern.matcher(Files.readString(file)).results().forEach(match -> found.add(match.group(1)));
    }
    return found;
  }

  private static void run(Path directory, List<String> command) throws Exception {
    new BuildCommands(release.resolve("output.log")).runOrFail(directory, command);
  }
}
