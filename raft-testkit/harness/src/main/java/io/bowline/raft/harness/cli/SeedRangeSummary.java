package io.bowline.raft.harness.cli;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonParseException;
import io.bowline.raft.harness.campaign.CampaignReport;
import io.bowline.raft.testkit.shrink.CampaignFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Locale;
import java.util.Objects;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The results of one part of a campaign (a range of simulation seeds) that was split across
/// processes, stored as JSON.
///
/// @param first first seed of the entire campaign
/// @param last last seed of the entire campaign
/// @param part index of this part, from 0
/// @param options other options that affect the runs, equal in all parts of a campaign
/// @param failure the failure message and replay command, or null if no check failed
record SeedRangeSummary(
    long first,
    long last,
    int part,
    int parts,
    String options,
    long runs,
    long simulatedNanos,
    long events,
    long operations,
    SortedMap<String, Long> faults,
    SortedMap<String, Long> marks,
    String hash,
    long wallNanos,
    @Nullable String failure) {
  private static final Gson GSON =
      new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create();

  /// Splits the seeds from `first` to `last` into ranges whose sizes differ by at most one, and
  /// returns the first seed of range number `part`.
  static long firstSeedOf(long first, long last, int part, int parts) {
    long seeds = last - first + 1;
    return first + seeds / parts * part + Math.min(part, seeds % parts);
  }

  static SeedRangeSummary of(
      long first, long last, int part, int parts, String options, CampaignReport report) {
    CampaignFailure seen = report.failure();
    String failure =
        seen == null
            ? null
            : String.format(
                Locale.ROOT,
                "%s%nreplay   simulate --replay 0x%X%s",
                seen.message(),
                seen.plan().seed(),
                options);
    return new SeedRangeSummary(
        first,
        last,
        part,
        parts,
        options,
        report.runs(),
        report.simulatedNanos(),
        report.events(),
        report.operations(),
        report.faults(),
        report.marks(),
        Long.toHexString(report.hash()),
        report.wallNanos(),
        failure);
  }

  /// Returns whether `other` is a part of the same batch of simulations, so that the two can be
  /// merged.
  boolean isSameCampaign(SeedRangeSummary other) {
    return first == other.first
        && last == other.last
        && parts == other.parts
        && options.equals(other.options);
  }

  /// Atomically writes `part-N.json`, replacing the file of any earlier run.
  void write(Path directory) throws IOException {
    Files.createDirectories(directory);
    Path temp =
        Files.writeString(directory.resolve("part-" + part + ".tmp"), GSON.toJson(this) + "\n");
    Files.move(temp, directory.resolve("part-" + part + ".json"), StandardCopyOption.ATOMIC_MOVE);
  }

  static SeedRangeSummary read(Path file) throws IOException {
    try {
      SeedRangeSummary read = GSON.fromJson(Files.readString(file), SeedRangeSummary.class);
      if (read != null
          && Stream.of(read.options, read.faults, read.marks, read.hash).allMatch(Objects::nonNull)
          && read.hash.matches("[0-9a-f]{1,16}")
          && read.part >= 0
          && read.part < read.parts) {
        return read;
      }
    } catch (JsonParseException _) {
      // A file that cannot be parsed gets the same error below as any other invalid summary.
    }
    throw new IOException(file + " is not a summary written by `simulate --summary`");
  }
}
