package io.bowline.raft.storage.directory.archive;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The schedule and the retention that an operator has asked for.
///
/// @param backupAfterBytes a backup is also due once this many bytes of entries follow the last one
/// @param keep how far back a restore must be possible; null to leave each folder's retention as it
///   is
/// @param confirmed whether `keep` may shorten a retention to under an hour
public record ArchivePolicy(
    Duration backupEvery, long backupAfterBytes, @Nullable Duration keep, boolean confirmed) {
  static final Duration DEFAULT_KEEP = Duration.ofDays(7);

  /// A shorter retention is probably a slip, such as `1M` for a month.
  private static final Duration MIN_UNCONFIRMED_KEEP = Duration.ofHours(1);

  private static final Duration MAX_PRUNING_DELAY = Duration.ofMinutes(2);

  /// Creates a policy that takes backups only by time.
  public ArchivePolicy(Duration backupEvery, @Nullable Duration keep) {
    this(backupEvery, Long.MAX_VALUE, keep, false);
  }

  /// Returns the retention for a folder.
  ///
  /// @param stored the folder's own or inherited retention, if any
  Duration chooseKeep(@Nullable Duration stored, Archive folder, Instant now) {
    List<ArchivedBackup> backups = folder.backups();
    if (keep != null) {
      // Without a stored value, the files show the retention: at most one backup was older than
      // it when the previous archiver last pruned.
      Instant pruned = folder.lastDate().minus(MAX_PRUNING_DELAY);
      boolean shortens =
          stored != null
              ? keep.compareTo(stored) < 0
              : backups.size() > 1 && backups.get(1).date().isBefore(pruned.minus(keep));
      if (!shortens || confirmed || keep.compareTo(MIN_UNCONFIRMED_KEEP) >= 0) {
        return keep;
      }
    }
    if (stored != null) {
      return stored;
    }
    long days = backups.isEmpty() ? 0 : Duration.between(backups.get(0).date(), now).toDays() + 1;
    return Duration.ofDays(Math.max(days, DEFAULT_KEEP.toDays()));
  }

  /// Describes this policy for a folder with the given retention.
  String describe(Duration chosen) {
    String text =
        "keeping " + withRemedy(chosen) + ", with a backup every " + withRemedy(backupEvery);
    if (backupAfterBytes < Long.MAX_VALUE) {
      text += " or after " + backupAfterBytes + " bytes of entries";
    }
    return keep == null || keep.equals(chosen)
        ? text
        : text
            + ". Warning: --keep is ignored, because it would shorten the retention to "
            + withRemedy(keep)
            + ". Add --confirm to apply it, or write a month as 30d";
  }

  static String withRemedy(Duration period) {
    TimeUnit unit =
        Stream.of(TimeUnit.DAYS, TimeUnit.HOURS, TimeUnit.MINUTES)
            .filter(each -> period.toSeconds() % each.toSeconds(1) == 0)
            .findFirst()
            .orElse(TimeUnit.SECONDS);
    long count = unit.convert(period);
    String plural = count + " " + unit.name().toLowerCase(Locale.ROOT);
    return count == 1 ? plural.substring(0, plural.length() - 1) : plural;
  }
}
