package io.bowline.raft.cli;

import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Entry point of the {@code bowline} command. */
@Command(
    name = "bowline",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    subcommands = AutoComplete.GenerateCompletion.class,
    description = "Administers running nodes and the data directories of stopped nodes.",
    footer = {
      "To connect without options, set BOWLINE_NODES and either BOWLINE_TLS or BOWLINE_PLAINTEXT=true.",
      "Exit code: 0 success, 1 refused or problems found, 2 wrong usage or unreadable input, "
          + "3 outcome unknown, 4 no node responded. See bowline COMMAND --help for details."
    })
final class BowlineMain {
  @Mixin OperatorCommands commands = new OperatorCommands();

  @Spec CommandSpec spec = CommandSpec.create();

  private BowlineMain() {}

  public static void main(String[] args) {
    // Load the logging configuration from a non-default path. A logback.xml at the root of this
    // jar would also apply to programs that use the jar as a library.
    System.getProperties()
        .putIfAbsent("logback.configurationFile", "io/bowline/raft/cli/logback.xml");
    System.exit(commandLine().execute(args));
  }

  @Command(
      name = "version",
      mixinStandardHelpOptions = true,
      description = "Prints the version of this program.")
  void version() {
    spec.commandLine().printVersionHelp(spec.commandLine().getOut());
  }

  static CommandLine commandLine() {
    return OperatorCommands.commandLine(new BowlineMain());
  }
}
