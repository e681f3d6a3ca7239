package io.bowline.raft.cli;

import io.bowline.raft.cli.offline.ArchiveCommand;
import io.bowline.raft.cli.offline.BootstrapStateCommand;
import io.bowline.raft.cli.offline.ConfirmCommand;
import io.bowline.raft.cli.offline.DisasterCommand;
import io.bowline.raft.cli.offline.LogCommand;
import io.bowline.raft.cli.offline.MigrateCommand;
import io.bowline.raft.cli.offline.RenewIncarnationCommand;
import io.bowline.raft.cli.offline.RestoreCommand;
import io.bowline.raft.cli.offline.SnapshotCommand;
import io.bowline.raft.cli.output.CommandHelp;
import io.bowline.raft.cli.remote.AdminCommand;
import io.bowline.raft.cli.remote.DoctorCommand;
import io.bowline.raft.cli.remote.GroupsCommand;
import io.bowline.raft.cli.remote.MembersCommand;
import io.bowline.raft.cli.remote.StatusCommand;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/// Entry point of the `bowline` command.
@Command(
    name = "bowline",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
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
      RestoreCommand.class,
      MigrateCommand.class,
      AutoComplete.GenerateCompletion.class
    },
    description = "Administers running nodes and the data directories of stopped nodes.",
    footer = {
      "To connect without options, set BOWLINE_NODES and either BOWLINE_TLS or BOWLINE_PLAINTEXT=true.",
      "Exit code: 0 success, 1 refused or problems found, 2 wrong usage or unreadable input, "
          + "3 outcome unknown, 4 no node responded. See bowline COMMAND --help for details."
    })
public final class BowlineMain {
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

  /// Returns the parser, with the version and the examples in its help.
  public static CommandLine commandLine() {
    CommandLine root = new CommandLine(new BowlineMain()).setCaseInsensitiveEnumValuesAllowed(true);
    CommandHelp.install(root);
    return root;
  }
}
