package io.bowline.raft.harness.cli;

import picocli.CommandLine;
import picocli.CommandLine.Command;

/// Entry point of the harness's commands.
@Command(
    name = "harness",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {SimulateCommand.class, HuntCommand.class},
    description = "Runs simulations, and tests how well they detect seeded bugs.")
public final class HarnessMain {
  private HarnessMain() {}

  public static void main(String[] args) {
    System.exit(commandLine().execute(args));
  }

  public static CommandLine commandLine() {
    return new CommandLine(new HarnessMain());
  }
}
