package io.bowline.raft.cli.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.logging.BuildVersion;
import io.bowline.raft.logging.ControlCharacters;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/// Adds the version and examples to the help of every command, and reports usage errors.
public final class CommandHelp {
  private static final int MAX_EXAMPLES = 3;

  private CommandHelp() {}

  /// Applies to the command and all its subcommands.
  public static void install(CommandLine root) {
    String prefix = root.getCommandName() + " ";
    decorate(root.getCommandSpec(), examples().stream().map(prefix::concat).toList());
    root.setParameterExceptionHandler((error, _) -> printUsageError(error));
  }

  /// Returns the arguments of each example, most important first.
  public static List<String> examples() {
    try (InputStream in = CommandHelp.class.getResourceAsStream("examples.txt")) {
      return new String(Objects.requireNonNull(in).readAllBytes(), UTF_8).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void decorate(CommandSpec command, List<String> examples) {
    String prefix = command.qualifiedName() + " ";
    List<String> own = examples.stream().filter(line -> (line + " ").startsWith(prefix)).toList();
    command.subcommands().values().forEach(child -> decorate(child.getCommandSpec(), own));
    command.versionProvider(() -> new String[] {"bowline " + BuildVersion.TEXT});
    if (own.isEmpty()) {
      return;
    }
    List<String> footer = new ArrayList<>(List.of("", "Examples:"));
    own.stream().limit(MAX_EXAMPLES).forEach(line -> footer.add("  " + line));
    Stream.of(command.usageMessage().footer()).forEach(line -> footer.add("%n" + line));
    command
        .usageMessage()
        .footer(footer.toArray(String[]::new))
        .width(100)
        .longOptionsMaxWidth(26)
        .abbreviateSynopsis(true)
        .sortOptions(false);
  }

  /// Prints the error without the full help, which would scroll it off the screen.
  private static int printUsageError(ParameterException error) {
    CommandLine command = error.getCommandLine();
    PrintWriter err = command.getErr();
    String message = String.valueOf(error.getMessage());
    message.lines().map(ControlCharacters::escape).forEach(err::println);
    if (error instanceof UnmatchedArgumentException unmatched) {
      printSuggestion(unmatched, err);
    }
    if (message.startsWith("Missing required subcommand")) {
      command.usage(err);
    } else {
      err.println("See '" + command.getCommandSpec().qualifiedName() + " --help'.");
    }
    return command.getCommandSpec().exitCodeOnInvalidInput();
  }

  private static void printSuggestion(UnmatchedArgumentException error, PrintWriter err) {
    CommandLine admin = error.getCommandLine().getSubcommands().get("admin");
    String word = error.getUnmatched().stream().findFirst().orElse("");
    if (admin != null && admin.getSubcommands().containsKey(word)) {
      err.println("Did you mean: " + admin.getCommandSpec().qualifiedName() + " " + word + "?");
    } else {
      error.printSuggestions(err);
    }
  }
}
