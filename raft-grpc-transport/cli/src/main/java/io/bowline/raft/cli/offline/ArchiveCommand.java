package io.bowline.raft.cli.offline;

import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.cli.output.ProgressBars;
import io.bowline.raft.cli.output.Table;
import io.bowline.raft.cli.output.UnitConverters;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.archive.Archive;
import io.bowline.raft.storage.archive.Archive.Range;
import io.bowline.raft.storage.archive.ArchiveVerifier;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import me.tongfei.progressbar.ProgressBar;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code archive} command, which inspects the files that {@code admin archive} writes. */
@Command(
    name = "archive",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    description = {
      "Inspects an archive without changing it. The archiver, 'admin archive', may be running.",
      "Exit code: 0 no problem, 1 stale, corrupt or without a backup, 2 not an archive or unreadable."
    })
public final class ArchiveCommand {
  private static final int PROBLEMS = 1;
  private static final int UNREADABLE = 2;

  static final class Arguments {
    @Parameters(paramLabel = "DIR", description = "The archive, or one of its folders.")
    Path directory = Path.of("");

    @Option(
        names = "--group",
        split = ",",
        paramLabel = "ID",
        description = "Check only these groups, and fail if one is missing.")
    Set<String> groups = new TreeSet<>();

    @Option(
        names = "--max-age",
        paramLabel = "TIME",
        converter = UnitConverters.Seconds.class,
        description = "Fail if a group's latest restorable time is older than this.")
    @Nullable Duration maxAge;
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

  private int inspect(Arguments arguments, boolean verifies) {
    List<String> problems = new ArrayList<>();
    try {
      List<Archive> archives =
          new ArrayList<>(Archive.find(FileDisk.forReading(), arguments.directory));
      if (!arguments.groups.isEmpty()) {
        archives.removeIf(archive -> !arguments.groups.contains(archive.group().value()));
      }
      problems.addAll(findStaleGroups(archives, arguments));
      printRanges(archives);
      for (Archive archive : verifies ? archives : List.<Archive>of()) {
        problems.addAll(verifyFiles(archive));
      }
    } catch (IOException e) {
      EscapingPrinter.printError(spec, e instanceof StorageException ? e.getMessage() : "" + e);
      return UNREADABLE;
    }
    problems.forEach(problem -> EscapingPrinter.println("problem: " + problem));
    if (verifies && problems.isEmpty()) {
      EscapingPrinter.println("all files are intact");
    }
    return problems.isEmpty() ? 0 : PROBLEMS;
  }

  /** Checks each group's newest folder. The others ended with a restore or a recovery. */
  private static List<String> findStaleGroups(List<Archive> archives, Arguments arguments) {
    Map<String, List<Range>> newest = new TreeMap<>();
    arguments.groups.forEach(group -> newest.put(group, List.of()));
    archives.forEach(archive -> newest.put(archive.group().value(), archive.ranges()));
    List<String> problems = new ArrayList<>();
    newest.forEach(
        (group, ranges) -> {
          if (ranges.isEmpty()) {
            problems.add("group " + group + " has no backup yet: check the archiver's output");
            return;
          }
          Instant until = ranges.get(ranges.size() - 1).until();
          // A date in the future would hide a stopped archiver.
          Duration age = Duration.between(until, Instant.now()).abs();
          if (arguments.maxAge != null && age.compareTo(arguments.maxAge) > 0) {
            problems.add(
                "group %s is stale: its archive ends at %s, %d s from now. Check the archiver's output"
                    .formatted(group, until, age.toSeconds()));
          }
        });
    return problems;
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

  private static List<String> verifyFiles(Archive archive) throws IOException {
    try (ProgressBar bar = ProgressBars.builder("verify " + archive.group(), 100).build()) {
      return new ArchiveVerifier(archive).verify(fraction -> bar.stepTo((long) (100 * fraction)));
    }
  }
}
