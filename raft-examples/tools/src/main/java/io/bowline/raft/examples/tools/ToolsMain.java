package io.bowline.raft.examples.tools;

import io.bowline.raft.cli.OperatorCommands;
import io.bowline.raft.testkit.cli.TestkitCommands;
import java.util.regex.Pattern;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Launches any operator or testkit command. */
@Command(
    name = "tools",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    subcommands = AutoComplete.GenerateCompletion.class,
    description = "Administers nodes and data directories, and runs the simulator.")
final class ToolsMain {
  private static final Pattern QUOTED = Pattern.compile("\"([^\"]*)\"|'([^']*)'");
  private static final Pattern ARGUMENT = Pattern.compile("(?:" + QUOTED.pattern() + "|\\S)++");

  @Mixin OperatorCommands operatorCommands = new OperatorCommands();
  @Mixin TestkitCommands testkitCommands = new TestkitCommands();

  private ToolsMain() {}

  public static void main(String[] args) {
    System.exit(commandLine().execute(splitArguments(args)));
  }

  static CommandLine commandLine() {
    return OperatorCommands.commandLine(new ToolsMain());
  }

  /**
   * Returns the arguments as the shell passed them, unless the whole command line is one argument,
   * as with Maven's {@code -Dtools="simulate --minutes 10"}. That argument is split at whitespace
   * outside quotes.
   */
  static String[] splitArguments(String[] args) {
    if (args.length != 1) {
      return args;
    }
    return ARGUMENT
        .matcher(args[0])
        .results()
        .map(word -> QUOTED.matcher(word.group()).replaceAll("$1$2"))
        .toArray(String[]::new);
  }
}
