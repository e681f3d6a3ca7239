package io.bowline.raft.cli.offline;

import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.cli.output.ProgressBars;
import io.bowline.raft.cli.output.Table;
import io.bowline.raft.cli.output.UnitConverters;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.directory.archive.Archive.Range;
import io.bowline.raft.storage.directory.archive.ArchiveCheck;
import io.bowline.raft.storage.directory.archive.ArchiveCheck.Problem;
import io.bowline.raft.storage.directory.archive.ArchiveSearch;
import io.bowline.raft.storage.directory.archive.ArchiveVerifier;
import io.bowline.raft.storage.directory.archive.BackupRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import me.tongfei.progressbar.ProgressBar;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// The `archive` command, which inspects the files that `admin archive` writes.
@Command(
    name = "archive",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    description = {
      "Inspects an archive, or requests a backup from its archiver, 'admin archive'.",
      "Exit code: 0 no problem, 1 stale, damaged or without a current backup, 2 not an archive or"
          + " unreadable, 3 only gaps."
    })
public final class ArchiveCommand {
  private static final int PROBLEMS = 1;
  private static final int UNREADABLE = 2;
  private static final int GAPS = 3;
  private static final long REQUEST_POLL_MILLIS = 250;

  static final class Selection {
    @Parameters(paramLabel = "DIR", description = "The archive, or one of its folders.")
    Path directory = Path.of("");

    @Option(
        names = "--group",
        split = ",",
        paramLabel = "ID",
        description = "Use only these groups, and fail if one is missing.")
    Set<String> groups = new TreeSet<>();

    /// Opens the folders of each selected group. A group that is missing has none.
    Map<String, List<Archive>> open() throws IOException {
      FileDisk disk = FileDisk.forReading();
      Map<String, List<Archive>> folders = new TreeMap<>();
      groups.forEach(group -> folders.put(group, List.of()));
      for (GroupId group : Archive.requireGroups(disk, directory)) {
        if (groups.isEmpty() || groups.contains(group.value())) {
          folders.put(group.value(), Archive.find(disk, directory, group));
        }
      }
      return folders;
    }
  }

  static final class Arguments {
    @Mixin Selection selection = new Selection();

    @Option(
        names = "--max-age",
        paramLabel = "TIME",
        converter = UnitConverters.Seconds.class,
        description =
            "Fail if a group's latest restorable time is older than this, if its backups"
                + " are overdue, or if a part of its retention cannot be restored.")
    @Nullable Duration maxAge;

    @Option(
        names = "--since",
        paramLabel = "TIME",
        converter = TimeConverter.class,
        description = "Accept gaps and lost files before this time, such as 2027-01-05T09:29:00Z.")
    Instant since = Instant.EPOCH;
  }

  @Spec CommandSpec spec = CommandSpec.create();

  @Command(
      mixinStandardHelpOptions = true,
      description = "Prints the times and entries that can be restored, and the gaps between them.")
  int list(@Mixin Arguments arguments) {
    return inspect(arguments, false);
  }

  @Command(
      mixinStandardHelpOptions = true,
      description = "Like list, but also reads every file and verifies all checksums.")
  int verify(@Mixin Arguments arguments) {
    return inspect(arguments, true);
  }

  @Command(
      name = "request-backup",
      mixinStandardHelpOptions = true,
      description = "Asks the running archiver for a backup of each group, and waits for them.")
  int requestBackup(
      @Mixin Selection selection,
      @Option(
              names = "--within",
              paramLabel = "TIME",
              defaultValue = "10m",
              converter = UnitConverters.Seconds.class,
              description = "How long to wait. The request stays after that. Default: 10m.")
          Duration timeout)
      throws InterruptedException {
    try {
      List<BackupRequest> requests = new ArrayList<>();
      for (Map.Entry<String, List<Archive>> group : selection.open().entrySet()) {
        List<Archive> folders = group.getValue();
        List<Archive> live =
            folders.stream()
                .filter(folder -> folder.successorIn(folders) == null && !folder.isDestroyed())
                .toList();
        if (live.isEmpty() && selection.groups.contains(group.getKey())) {
          EscapingPrinter.printError(
              spec, "group " + group.getKey() + " is not being archived: check --group");
          return PROBLEMS;
        }
        live.forEach(folder -> requests.add(new BackupRequest(new FileDisk(), folder.folder())));
      }
      for (BackupRequest request : requests) {
        request.submit();
      }
      return awaitBackups(requests, timeout);
    } catch (IOException e) {
      return reportUnreadable(e);
    }
  }

  private int awaitBackups(List<BackupRequest> requests, Duration timeout)
      throws IOException, InterruptedException {
    long begin = System.nanoTime();
    for (BackupRequest request : requests) {
      EscapingPrinter.printError(spec, "waiting for a backup in " + request.folder());
      while (request.isPending()) {
        if (System.nanoTime() - begin >= timeout.toNanos()) {
          EscapingPrinter.printError(
              spec,
              "no backup within "
                  + timeout.toSeconds()
                  + " s, but the request stays. Check the archiver's output");
          return PROBLEMS;
        }
        Thread.sleep(REQUEST_POLL_MILLIS);
      }
      EscapingPrinter.println("archived a backup in " + request.folder());
    }
    return 0;
  }

  private int inspect(Arguments arguments, boolean verifies) {
    if (arguments.since.isAfter(Instant.now())) {
      throw new CommandLine.ParameterException(
          spec.commandLine(),
          "--since " + arguments.since + " is in the future: give the time at which the gap ended");
    }
    Set<Problem> problems = new LinkedHashSet<>();
    try {
      Map<String, List<Archive>> groups = arguments.selection.open();
      Instant now = Instant.now();
      List<Archive> archives = groups.values().stream().flatMap(List::stream).toList();
      printRanges(archives);
      for (Map.Entry<String, List<Archive>> group : groups.entrySet()) {
        problems.addAll(check(group.getKey(), group.getValue(), arguments, now));
        if (verifies) {
          problems.addAll(ArchiveCheck.findLostEnds(group.getValue(), arguments.since, now));
        }
      }
      for (Archive archive : verifies ? archives : List.<Archive>of()) {
        verifyFiles(archive, arguments.since)
            .forEach(text -> problems.add(new Problem(false, text)));
      }
    } catch (IOException e) {
      return reportUnreadable(e);
    }
    problems.forEach(problem -> EscapingPrinter.println("problem: " + problem.text()));
    if (!problems.stream().allMatch(Problem::isGap)) {
      return PROBLEMS;
    }
    if (verifies) {
      EscapingPrinter.println("all files are intact");
    }
    return problems.isEmpty() ? 0 : GAPS;
  }

  private static List<Problem> check(
      String group, List<Archive> folders, Arguments arguments, Instant now) throws IOException {
    if (folders.isEmpty()) {
      return List.of(
          new Problem(false, "group " + group + " has no backup yet: check the archiver's output"));
    }
    if (folders.getLast().isDestroyed()) {
      if (arguments.maxAge != null && arguments.selection.groups.contains(group)) {
        return List.of(
            new Problem(false, "group " + group + " is destroyed: remove it from --group"));
      }
      EscapingPrinter.println("note: group " + group + " is destroyed");
    }
    try {
      ArchiveSearch.currentHistory(folders);
    } catch (StorageException severalHistories) {
      EscapingPrinter.println("note: " + severalHistories.getMessage());
    }
    ArchiveCheck.noteShortHistory(folders, now)
        .ifPresent(note -> EscapingPrinter.println("note: " + note));
    return ArchiveCheck.run(folders, arguments.maxAge, arguments.since, now);
  }

  private int reportUnreadable(IOException e) {
    EscapingPrinter.printError(spec, e instanceof StorageException ? e.getMessage() : "" + e);
    return UNREADABLE;
  }

  private static void printRanges(List<Archive> archives) {
    Table table = new Table("GROUP BOOTSTRAP_ID FROM UNTIL ENTRIES BACKUPS");
    for (Archive archive : archives) {
      Range before = null;
      for (Range range : archive.ranges()) {
        if (before != null && before.lastIndex() + 1 < range.firstIndex()) {
          String missing = (before.lastIndex() + 1) + ".." + (range.firstIndex() - 1);
          table.add(archive.group(), "(gap)", before.until(), range.from(), missing, "");
        }
        table.add(
            archive.group(),
            archive.bootstrapId(),
            range.from(),
            range.until(),
            range.firstIndex() + ".." + range.lastIndex(),
            archive.backups().stream()
                .map(backup -> backup.last().index())
                .filter(index -> range.firstIndex() <= index && index <= range.lastIndex())
                .count());
        before = range;
      }
    }
    table.print();
  }

  private static List<String> verifyFiles(Archive archive, Instant since) throws IOException {
    try (ProgressBar bar = ProgressBars.builder("verify " + archive.group(), 100).build()) {
      return new ArchiveVerifier(archive, since)
          .verify(fraction -> bar.stepTo((long) (100 * fraction)));
    }
  }
}
