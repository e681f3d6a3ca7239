package io.bowline.raft.testkit.cli;

import picocli.CommandLine.Command;

/** A picocli mixin that adds the testkit subcommands to a launcher. */
@Command(
    subcommands = {
      SimulateCommand.class,
      HuntCommand.class
    })
public final class TestkitCommands {}
