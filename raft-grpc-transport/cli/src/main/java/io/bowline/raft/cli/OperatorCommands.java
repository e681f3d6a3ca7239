package io.bowline.raft.cli;

import io.bowline.raft.cli.offline.ArchiveCommand;
import io.bowline.raft.cli.offline.BootstrapStateCommand;
import io.bowline.raft.cli.offline.ConfirmCommand;
import io.bowline.raft.cli.offline.DisasterCommand;
import io.bowline.raft.cli.offline.LogCommand;
import io.bowline.raft.cli.offline.MigrateCommand;
import io.bowline.raft.cli.offline.RecoverCommand;
import io.bowline.raft.cli.offline.RenewIncarnationCommand;
import io.bowline.raft.cli.offline.RestoreCommand;
import io.bowline.raft.cli.offline.SalvageCommand;
import io.bowline.raft.cli.offline.SnapshotCommand;
import io.bowline.raft.cli.output.CommandHelp;
import io.bowline.raft.cli.remote.AdminCommand;
import io.bowline.raft.cli.remote.DoctorCommand;
import io.bowline.raft.cli.remote.GroupsCommand;
import io.bowline.raft.cli.remote.MembersCommand;
import io.bowline.raft.cli.remote.StatusCommand;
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
      DisasterCommand.class,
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
