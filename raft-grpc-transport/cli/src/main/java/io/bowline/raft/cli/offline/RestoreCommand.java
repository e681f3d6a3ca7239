package io.bowline.raft.cli.offline;

import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.cli.output.ProgressBars;
import io.bowline.raft.cli.output.ResultFields;
import io.bowline.raft.cli.output.Table;
import io.bowline.raft.cli.remote.AdminRequestRunner;
import io.bowline.raft.cli.remote.ConnectionOptions;
import io.bowline.raft.cli.remote.RestoreOptions;
import io.bowline.raft.cli.view.LiveView;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.ProgressLines;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.common.MinTerm;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import io.bowline.raft.storage.directory.Restoration;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.directory.archive.ArchiveSearch;
import io.bowline.raft.storage.directory.archive.RestoreSpace;
import io.bowline.raft.storage.directory.inspect.HostLogInspector;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.ObjDoubleConsumer;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// The `restore` command, which creates a new group's first data directory from a backup.
@Command(
    name = "restore",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description = {
      "Restores a backup or an archive as a new single-member group that other nodes can join.",
      "To undo a wrong command, see docs/operations/undo.md.",
      "Exit code: 0 restored, 1 refused (no data is left behind), 2 wrong usage or "
          + "unreadable file."
    })
public final class RestoreCommand implements Callable<Integer> {
  private static final int RESTORED = 0;
  private static final int REFUSED = 1;
  private static final int FAILED = 2;

  static final String ACTIVATION =
      "From feature level 5, calls and dates wait until you have checked the data and run bowline"
          + " admin activate";

  private static final String AFTER_BACKUP =
      "move this group's old databases aside; start this node, and the others without their old"
          + " replicas of this group (see docs/operations/recover.md). Without autopilot, use"
          + " resume here and join on the others, and add them to the group. "
          + ACTIVATION;

  private static final String AFTER_UNDO =
      "for a copy, start only this node, with resume(), and leave the live group unchanged. For a"
          + " rewind, move this group's old databases aside, start this node, and then start the"
          + " others without their old replicas of this group (see docs/operations/undo.md). "
          + ACTIVATION;

  private final FileDisk disk = new FileDisk();

  @Parameters(
      index = "0",
      paramLabel = "BACKUP",
      description =
          "A file written by bowline admin backup or RaftAdmin.backup, or the directory of"
              + " bowline admin archive.")
  Path backup = Path.of("");

  @Parameters(
      index = "1",
      paramLabel = "DIR",
      description = "An empty or missing directory, or the directory of a stopped host.")
  Path directory = Path.of("");

  @CommandLine.Mixin RestoreOptions newGroup = new RestoreOptions();

  @CommandLine.Mixin RestoreTarget target = new RestoreTarget();

  @Option(names = "--group", required = true, description = "ID of the new group.")
  String group = "";

  @Option(names = "--node", required = true, description = "ID of this node.")
  String node = "";

  @Option(
      names = "--address",
      required = true,
      paramLabel = "HOST:PORT",
      description = "Address of this node.")
  String address = "";

  @Option(names = "--json", description = "Print the result as JSON.")
  boolean json;

  @Option(names = "--output", description = "Output format: table, or json (implies --json).")
  ConnectionOptions.Format output = ConnectionOptions.Format.table;

  @Option(
      names = "--host-directory",
      description = "Create DIR as a host directory, which can store many groups.")
  boolean createsHostDirectory;

  @CommandLine.Mixin MinTermOption minTerm = new MinTermOption();

  @Spec CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  @Override
  public Integer call() {
    if (Files.notExists(backup)) {
      EscapingPrinter.printError(spec, backup + " cannot be read: it does not exist");
      return FAILED;
    }
    Restoration.Wish options = options();
    try {
      boolean isArchive = Files.isDirectory(backup);
      List<Archive> folders = isArchive ? RestoreTarget.folders(backup, group) : List.of();
      // All backups and folders of an archived group share one receipt.
      Path source =
          isArchive
              ? folders.getFirst().folder().resolveSibling(folders.getFirst().group().value())
              : backup;
      String duplicateError = newGroup.duplicateRestoreError(source, group);
      if (duplicateError != null && isArchive && isInReadOnlyDirectory(source)) {
        EscapingPrinter.printError(
            spec,
            "warning: "
                + source
                + " was restored as this cluster and group before, but the archive is read-only,"
                + " so its receipt is ignored. Make sure that the earlier group is gone");
      } else if (duplicateError != null) {
        return refuse(duplicateError);
      }
      if (target.isDryRun) {
        dryRun(locate(folders)).print(isJson());
        return RESTORED;
      }
      ResultFields result = isArchive ? restoreArchive(folders, options) : restoreBackup(options);
      newGroup.writeReceipt(
          source, group, node + " at " + address, line -> EscapingPrinter.printError(spec, line));
      result
          .add("next", isArchive || target.log != null ? AFTER_UNDO : AFTER_BACKUP)
          .print(isJson());
      return RESTORED;
    } catch (DirectoryRefusedException | StorageException e) {
      return refuse(String.valueOf(e.getMessage()));
    } catch (IOException e) {
      EscapingPrinter.printError(spec, backup + " cannot be read: " + e);
      return FAILED;
    }
  }

  private static boolean isInReadOnlyDirectory(Path file) {
    return !Files.isWritable(file.toAbsolutePath().resolveSibling("."));
  }

  private Archive.Target locate(List<Archive> folders) throws IOException {
    spec.commandLine().getErr().println("verifying the backup");
    Archive.Target chosen = target.locate(folders);
    ArchiveSearch.requireCluster(folders, chosen, newGroup.cluster);
    if (chosen.archive().hasDiverged()) {
      EscapingPrinter.printError(
          spec,
          "warning: the group continued with another history, which this folder does not hold");
    }
    Optional<Long> skipped = chosen.skippedBackup();
    if (skipped.isPresent()) {
      EscapingPrinter.printError(
          spec,
          "warning: the backup of entry "
              + skipped.get()
              + " is lost or corrupt, so the restore uses that of "
              + chosen.backup().date()
              + ". The data is right only if every release since then applies commands alike");
    }
    return chosen;
  }

  private ResultFields dryRun(Archive.Target chosen) throws IOException {
    RestoreSpace space = new RestoreSpace(chosen.archive(), chosen.backup(), chosen.last().index());
    if (!space.checkRecommended(disk, directory)) {
      EscapingPrinter.printError(
          spec,
          "warning: the volume has less free space than 'needs'. The restore fits, but the node"
              + " may fill the volume if the entries add rows");
    }
    spec.commandLine().getErr().println("verifying the entries");
    return new ResultFields()
        .add("backup", chosen.backup().file())
        .add("index", chosen.last().index())
        .add("date", chosen.date())
        .add("entries", Table.formatBytes(space.readEntryBytes()))
        .add("needs", Table.formatBytes(space.recommendedBytes()))
        .add("next", "nothing was written: repeat the command without --dry-run");
  }

  private ResultFields restoreArchive(List<Archive> folders, Restoration.Wish options)
      throws IOException {
    Archive.Target chosen = locate(folders);
    GroupId archived = chosen.archive().group();
    if (!archived.equals(options.group())) {
      EscapingPrinter.printError(
          spec, "restoring group " + archived + " under the new ID " + options.group());
    }
    Path file = chosen.backup().file();
    return write(
            Restoration.fromArchive(FileDisk.forReading(), backup, file, chosen.last().index()),
            options)
        .add("backup", file)
        .add("date", chosen.date())
        .add("estimated", chosen.estimated());
  }

  private ResultFields restoreBackup(Restoration.Wish options) throws IOException {
    if (target.log != null) {
      spec.commandLine().getErr().println("verifying the backup and the log");
      return write(
          Restoration.fromLog(disk, backup, target.log, target.before(), target.applied), options);
    }
    try (InputStream in = ProgressBars.read("restore", backup)) {
      Restoration.Result done =
          isHostDirectory()
              ? Restoration.restoreIntoHost(in, disk, directory, options, new SecureRandom())
              : Restoration.restore(in, disk, directory, options, new SecureRandom());
      return describe(done, MinTerm.safelyAbove(done.last().term(), options.minTerm()));
    }
  }

  private ResultFields write(Restoration plan, Restoration.Wish options) throws IOException {
    Map<String, ProgressLines> steps = new HashMap<>();
    ObjDoubleConsumer<String> progress =
        (step, fraction) ->
            steps
                .computeIfAbsent(step, _ -> new ProgressLines(spec.commandLine().getErr()::println))
                .update(step, fraction, "");
    try (plan) {
      plan.keepSettings(newGroup::override);
      Restoration.Result done =
          isHostDirectory()
              ? plan.writeToHost(disk, directory, options, new SecureRandom(), progress)
              : plan.writeTo(disk, directory, options, new SecureRandom(), progress);
      ResultFields fields = describe(done, plan.term(options));
      return target.log == null ? fields : fields.add("log", plan);
    }
  }

  private boolean isHostDirectory() {
    return createsHostDirectory || HostLogInspector.isHostDirectory(directory);
  }

  private static ResultFields describe(Restoration.Result done, long term) {
    return ResultFields.of(done.identity())
        .add("founding", String.valueOf(done.identity().founding().id()))
        .add("from", done.from())
        .add("index", done.last().index())
        .add("tokens", "the group leads in terms above " + term);
  }

  private boolean isJson() {
    return json || output == ConnectionOptions.Format.json;
  }

  private int refuse(String why) {
    if (isJson()) {
      EscapingPrinter.println(LiveView.json(AdminRequestRunner.refused("NOT_RESTORED", why)));
    } else {
      EscapingPrinter.printError(spec, why);
    }
    return REFUSED;
  }

  private Restoration.Wish options() {
    try {
      target.validate(Files.isDirectory(backup));
      return new Restoration.Wish(
          ClusterId.of(newGroup.cluster),
          GroupId.of(group),
          NodeId.of(node),
          address,
          newGroup.settings(),
          minTerm.value());
    } catch (IllegalArgumentException e) {
      throw new CommandLine.ParameterException(spec.commandLine(), e.getMessage(), e);
    }
  }
}
