package io.bowline.raft.cli.offline;

import java.time.Instant;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/// The options of `log dump` that select an archive's entries by date. Both ends count.
final class PeriodOptions {
  @Option(
      names = "--since",
      paramLabel = "TIME",
      converter = TimeConverter.class,
      description = "In an archive: the first date to print, such as 2027-01-05T09:00:00Z.")
  Instant since = Instant.MIN;

  @Option(
      names = "--until",
      paramLabel = "TIME",
      converter = TimeConverter.class,
      description = "In an archive: the last date to print.")
  Instant until = Instant.MAX;

  void validate(CommandLine command, boolean isArchive) {
    if (!isArchive && !(contains(Instant.MIN) && contains(Instant.MAX))) {
      throw new CommandLine.ParameterException(
          command,
          "--since and --until need an archive, because a log has no dates: use --from and --to");
    } else if (since.isAfter(until)) {
      throw new CommandLine.ParameterException(
          command, "--since " + since + " is after --until " + until + ": swap them");
    }
  }

  boolean contains(Instant date) {
    return !date.isBefore(since) && !date.isAfter(until);
  }
}
