package io.bowline.raft.cli.offline;

import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.cli.output.ProgressBars;
import io.bowline.raft.cli.output.ResultFields;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import io.bowline.raft.storage.directory.Migration;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import me.tongfei.progressbar.ProgressBar;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Converts a group's directories from format version 1 with [Migration].
@Command(
    name = "migrate",
    mixinStandardHelpOptions = true,
    description = {
      "Converts a group from directory format version 1 (commit 0dfb439).",
      "Stop all members and run this command once per group. The node that uses "
          + "directory NEW becomes the only member; the others must join it.",
      "Exit code: 0 migrated, 1 refused or failed, 2 wrong usage."
    })
public final class MigrateCommand implements Callable<Integer> {
  @Parameters(
      index = "0",
      paramLabel = "NEW",
      description =
          "An empty or missing directory for the converted data. It takes over the "
              + "node ID and address of the first OLD directory.")
  Path target = Path.of("");

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "OLD",
      description = "The directories of a majority of the voters. They are not changed.")
  List<Path> oldDirectories = new ArrayList<>();

  @Option(names = "--json", description = "Print the result as JSON.")
  boolean json;

  @Spec CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  @Override
  public Integer call() {
    try {
      Migration migration =
          Migration.plan(
              oldDirectories, path -> EscapingPrinter.printError(spec, "verifying " + path));
      Identity identity;
      try (ProgressBar bar =
          ProgressBars.builder("migrate", migration.lastEntry().index())
              .setUnit(" entries", 1)
              .build()) {
        identity = migration.writeTo(new FileDisk(), target, new SecureRandom(), bar::stepTo);
      }
      ResultFields.of(identity)
          .add("source", migration.source())
          .add("index", migration.lastEntry().index())
          .add("term", migration.lastEntry().term())
          .add(
              "next",
              "start this node in resume mode; start the other nodes in join mode with "
                  + "empty directories, and add them to the group")
          .print(json);
      return 0;
    } catch (DirectoryRefusedException | StorageException e) {
      EscapingPrinter.printError(spec, e.getMessage());
      return 1;
    }
  }
}
