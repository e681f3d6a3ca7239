package io.bowline.raft.testkit.cli;

import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Entry point of the {@code bowline-testkit} command. */
@Command(
    name = "bowline-testkit",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    subcommands = AutoComplete.GenerateCompletion.class,
    description =
        "Runs simulations, and tests how well they detect injected bugs.")
final class TestkitMain {
  @Mixin TestkitCommands commands = new TestkitCommands();

  private TestkitMain() {}

  public static void main(String[] args) {
    System.exit(commandLine().execute(args));
  }

  static CommandLine commandLine() {
    return new CommandLine(new TestkitMain());
  }
}
