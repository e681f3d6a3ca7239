package io.bowline.raft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.cli.output.CommandHelp;
import io.bowline.raft.cli.output.ProgressBars;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import me.tongfei.progressbar.ProgressBar;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/// Tests the help, and the forms in which options accept their values.
class CommandLineTest {
  private static CommandSpec parse(String... arguments) {
    ParseResult result = BowlineMain.commandLine().parseArgs(arguments);
    while (result.hasSubcommand()) {
      result = result.subcommand();
    }
    return result.commandSpec();
  }

  private static Object valueOf(String command, String option, String text) {
    return parse("admin", command, option, text).findOption(option).getValue();
  }

  private static Stream<CommandLine> withSubcommands(CommandLine command) {
    return Stream.concat(
        Stream.of(command),
        command.getSubcommands().values().stream().flatMap(CommandLineTest::withSubcommands));
  }

  @Test
  void everyCommandHasAnExampleAndDescribesItsArguments() {
    assertThat(withSubcommands(BowlineMain.commandLine()))
        .filteredOn(command -> !command.getCommandName().equals("generate-completion"))
        .allSatisfy(command -> {
          CommandSpec spec = command.getCommandSpec();
          assertThat(spec.optionsMap()).as(spec.qualifiedName()).containsKey("--help");
          assertThat(command.getUsageMessage())
              .as(spec.qualifiedName())
              .containsOnlyOnce("Examples:")
              .contains("  " + spec.qualifiedName());
          assertThat(spec.args())
              .as(spec.qualifiedName())
              .allMatch(argument -> argument.description().length > 0);
        });
  }

  @Test
  void everyExampleParses() {
    assertThat(CommandHelp.examples())
        .allSatisfy(example ->
            assertThat("bowline " + example).startsWith(parse(example.split(" ")).qualifiedName()));
  }

  @Test
  void everyCommandLineOfTheRunbooksParses() throws IOException {
    Pattern commandLine = Pattern.compile("(?m)^ *bowline ([^#|>\\n]+)");
    List<String> commands = new ArrayList<>();
    try (Stream<Path> files = Files.list(Path.of("../../docs/operations"))) {
      for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        commandLine
            .matcher(Files.readString(page))
            .results()
            .forEach(match -> commands.add(expandVariables(match.group(1))));
      }
    }

    assertThat(commands)
        .isNotEmpty()
        .allSatisfy(command ->
            assertThat("bowline " + command)
                .startsWith(parse(command.split(" +")).qualifiedName()));
  }

  /// Gives each shell variable of the runbooks a value of the right type.
  private static String expandVariables(String command) {
    return command
        .replace("$SELECT", "--group orders")
        .replace("$ADDRESS", "host1:7000")
        .replace("$APPLIED", "42")
        .replaceAll("[$\"]", "");
  }

  @Test
  void acceptsDurationsAndSizesWithOrWithoutUnit() {
    for (String text : List.of("5", "5s", "5000ms", "PT5S", " 5 S")) {
      assertThat(valueOf("cancel", "--within", text)).isEqualTo(Duration.ofSeconds(5));
    }
    assertThat(valueOf("status", "--watch", "1m")).isEqualTo(Duration.ofMinutes(1));
    assertThat(valueOf("set", "--lease-millis", "500"))
        .isEqualTo(Optional.of(Duration.ofMillis(500)));
    assertThat(valueOf("set", "--session-seconds", "10m"))
        .isEqualTo(Optional.of(Duration.ofMinutes(10)));
    assertThat(valueOf("set", "--within-bytes", "64MiB")).isEqualTo(64L << 20);
    assertThat(valueOf("status", "--output", "JSON")).hasToString("json");
  }

  @Test
  void usageErrorNamesTheValueAndTheRemedy() {
    assertUsageError("admin cancel --within soon", "--within", "'soon'", "10m");
    assertUsageError("status --plaintext --nodes localhost", "--nodes", "localhost", "port");
    assertUsageError("admin add n4", "write n4 HOST:PORT");
    assertUsageError("transfer n2", "Did you mean: bowline admin transfer?");
  }

  private static void assertUsageError(String command, String... fragments) {
    CommandOutput output = CommandOutput.of(command.split(" "));
    assertThat(output.exit()).isEqualTo(2);
    assertThat(output.err()).contains(fragments).doesNotContain("Exception", "Usage:");
  }

  @Test
  void progressWithoutTerminalIsAFewPlainLines() {
    ByteArrayOutputStream captured = new ByteArrayOutputStream();
    PrintStream original = System.err;
    System.setErr(new PrintStream(captured, true, UTF_8));
    try (ProgressBar bar = ProgressBars.builder("copy", 100).build()) {
      for (int i = 0; i < 100; i++) {
        bar.step().refresh();
      }
    } finally {
      System.setErr(original);
    }

    assertThat(captured.toString(UTF_8).lines())
        .hasSizeBetween(2, 6)
        .allMatch(line -> line.matches("copy: \\d+%"))
        .endsWith("copy: 100%");
  }
}
