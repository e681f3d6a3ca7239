package io.bowline.raft.cli.remote;

import io.bowline.raft.cli.archive.ArchiveRunner;
import io.bowline.raft.cli.output.UnitConverters;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.directory.archive.ArchivePolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The arguments of `admin archive`, from which it starts an [ArchiveRunner].
final class ArchiverOptions {
  private static final long MIN_BACKUP_AFTER_BYTES = 1 << 20;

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
      description =
          "How far back a restore must be possible, such as 30d. Default: the value stored in the archive, or else at least 7d.")
  @Nullable Duration keep;

  @Option(names = "--confirm", description = "Let --keep shorten the retention to under an hour.")
  boolean confirmed;

  @Option(
      names = "--backup-after",
      paramLabel = "SIZE",
      converter = UnitConverters.Bytes.class,
      description =
          "Also take a backup after this volume of entries, such as 512MiB. It limits the space and time that a restore needs.")
  long backupAfterBytes = Long.MAX_VALUE;

  @Option(names = "--all", description = "Archive every group, including those created later.")
  boolean all;

  int run(ConnectionOptions remote, Duration startTimeout, boolean isTimeoutGiven)
      throws IOException, InterruptedException {
    List<GroupId> groups = groups(remote);
    var _ = remote.nodes();
    if (backupAfterBytes < MIN_BACKUP_AFTER_BYTES) {
      throw remote.usageError(
          "--backup-after is " + backupAfterBytes + " bytes: give at least 1MiB");
    }
    ArchivePolicy policy = new ArchivePolicy(backupEvery, backupAfterBytes, keep, confirmed);
    String surveyed = groups.size() == 1 ? groups.getFirst().value() : "";
    BackgroundProgress progress = new BackgroundProgress(remote);
    try (GrpcAdmin admin = remote.connect();
        ArchiveRunner runner =
            new ArchiveRunner(
                new FileDisk(),
                directory,
                policy,
                groups,
                admin,
                known -> remote.survey(admin, surveyed, known),
                progress::print)) {
      try {
        runner.run(startTimeout, !isTimeoutGiven);
      } finally {
        progress.stop();
      }
    }
    return remote.printOutcome(
        AdminRequestRunner.refused(
            "NOT_ARCHIVED",
            "nothing was archived within "
                + startTimeout.toSeconds()
                + " s: correct the problem above, or wait longer with --within"));
  }

  private List<GroupId> groups(ConnectionOptions remote) {
    if (all && !remote.group.isEmpty()) {
      throw remote.usageError("give either --all or --group");
    } else if (all) {
      return List.of();
    } else if (remote.group.isEmpty()) {
      throw remote.usageError(
          "--group is required: name the groups, such as --group orders,users, or give --all");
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
