package io.bowline.raft.testkit.cli;

import io.bowline.raft.testkit.cli.mutation.MutantsCommand;
import picocli.CommandLine.Command;

/** A picocli mixin that adds the testkit subcommands to a launcher. */
@Command(
    subcommands = {
      SimulateCommand.class,
      HuntCommand.class,
      MutantsCommand.class,
      SimulatorSpeedCommand.class
    })
public final class TestkitCommands {}
