package io.bowline.raft.cli.remote;

import io.bowline.raft.cli.archive.ArchiveRunner;
import io.bowline.raft.cli.output.UnitConverters;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.archive.Archiver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments of {@code admin archive}, from which it starts an {@link ArchiveRunner}. */
final class ArchiverOptions {
  @Parameters(
      paramLabel = "DIR",
      description = "The archive. It gets a folder for each group and bootstrap ID.")
  Path directory = Path.of("");

  @Option(
      names = "--backup-every",
      paramLabel = "TIME",
      converter = UnitConverters.LongPeriod.class,
      description = "Time between backups. Default: 24h.")
  Duration backupEvery = Duration.ofHours(24);

  @Option(
      names = "--keep",
      paramLabel = "TIME",
      converter = UnitConverters.LongPeriod.class,
      description = "How far back a restore must be possible. Default: 7d.")
  Duration keep = Duration.ofDays(7);

  int run(ConnectionOptions remote, Duration startTimeout)
      throws IOException, InterruptedException {
    List<GroupId> groups = groups(remote);
    List<String> unused = remote.nodes();
    try (ArchiveRunner runner = new ArchiveRunner(remote::connect, remote::printProgress)) {
      for (GroupId group : groups) {
        runner.add(
            group,
            new Archiver(new FileDisk(), directory, group, backupEvery, keep),
            (admin, known) -> remote.survey(admin, group.value(), known));
      }
      runner.run(startTimeout);
    }
    return remote.printOutcome(
        AdminRequestRunner.refused(
            "NOT_ARCHIVED",
            "nothing was archived within "
                + startTimeout.toSeconds()
                + " s: correct the problem above, or wait longer with --within"));
  }

  private static List<GroupId> groups(ConnectionOptions remote) {
    if (remote.group.isEmpty()) {
      throw remote.usageError("--group is required: name the groups, such as --group orders,users");
    }
    try {
      return Stream.of(remote.group.split(",", -1))
          .map(name -> GroupId.of(name.strip()))
          .distinct()
          .toList();
    } catch (IllegalArgumentException e) {
      throw remote.usageError("--group " + remote.group + ": " + e.getMessage());
    }
  }
}
