package io.bowline.raft.cli;

import picocli.CommandLine.Command;

/** A picocli mixin that adds the operator subcommands to a launcher. */
@Command(
    subcommands = {
      AdminCommand.class,
      DoctorCommand.class,
      BootstrapStateCommand.class,
      SnapshotCommand.class,
      LogCommand.class,
      RenewIncarnationCommand.class,
      RecoverCommand.class,
      RestoreCommand.class,
      MigrateCommand.class
    })
public final class OperatorCommands {}
