package io.bowline.raft.cli;

import picocli.CommandLine;
import picocli.CommandLine.Command;

/** A picocli mixin that adds the operator subcommands to a launcher. */
@Command(
    subcommands = {
      StatusCommand.class,
      MembersCommand.class,
      GroupsCommand.class,
      DoctorCommand.class,
      AdminCommand.class,
      BootstrapStateCommand.class,
      SnapshotCommand.class,
      ArchiveCommand.class,
      LogCommand.class,
      RenewIncarnationCommand.class,
      ConfirmCommand.class,
      RecoverCommand.class,
      SalvageCommand.class,
      RestoreCommand.class,
      MigrateCommand.class
    })
public final class OperatorCommands {
  /** Returns the parser for a launcher that has this mixin, with version and examples. */
  public static CommandLine commandLine(Object launcher) {
    CommandLine root = new CommandLine(launcher).setCaseInsensitiveEnumValuesAllowed(true);
    CommandHelp.install(root);
    return root;
  }
}
