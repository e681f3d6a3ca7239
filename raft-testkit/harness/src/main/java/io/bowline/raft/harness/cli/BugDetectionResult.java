package io.bowline.raft.harness.cli;

import io.bowline.raft.harness.campaign.SeededBug;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.zip.CRC32;

/// How quickly the simulator detected one deliberately injected bug, stored as a line of the
/// results file. The search is repeated on several blocks (ranges) of seeds.
///
/// @param id the bug's ID
/// @param edit checksum of the bug's patch and seed filter, used to detect outdated results
/// @param check the first check that failed, or empty if the bug was not detected
/// @param seeds number of seeds run in each block
/// @param seconds CPU time used in each block
/// @param slow whether the search stopped early, as it does when the first block takes over a
///   minute, or only one block was requested
/// @param message the first failure's message
/// @param seed the seed that detected the bug in the first block
/// @param aimed whether the search ran only the rare kind of run that the bug names
record BugDetectionResult(
    String id,
    String edit,
    String check,
    List<Long> seeds,
    List<Double> seconds,
    boolean slow,
    String message,
    long seed,
    boolean aimed) {

  /// Returns the state of a search that has not started.
  static BugDetectionResult untried(SeededBug bug) {
    return new BugDetectionResult(
        bug.id(), patchChecksum(bug), "", List.of(), List.of(), true, "", 0, false);
  }

  /// Returns whether a search with this limit of CPU seconds has nothing left to do.
  boolean isFinal(long limitSeconds) {
    return found() || medianSeconds() >= limitSeconds;
  }

  boolean found() {
    return !check.isEmpty();
  }

  long medianSeeds() {
    List<Long> sorted = new ArrayList<>(seeds);
    Collections.sort(sorted);
    return sorted.isEmpty() ? 0 : sorted.get(sorted.size() / 2);
  }

  double medianSeconds() {
    List<Double> sorted = new ArrayList<>(seconds);
    Collections.sort(sorted);
    return sorted.isEmpty() ? 0 : sorted.get(sorted.size() / 2);
  }

  static String patchChecksum(SeededBug bug) {
    CRC32 crc = new CRC32();
    crc.update((bug.edits() + bug.seeds()).getBytes(StandardCharsets.UTF_8));
    return String.format(Locale.ROOT, "%08x", crc.getValue());
  }

  String line() {
    return String.join(
        "\t",
        id,
        edit,
        check,
        joined(seeds),
        joined(seconds),
        Boolean.toString(slow),
        message,
        Long.toString(seed),
        Boolean.toString(aimed));
  }

  private static String joined(List<?> values) {
    return String.join(",", values.stream().map(String::valueOf).toList());
  }

  /// Parses the output of [#line].
  static BugDetectionResult parse(String line) {
    String[] parts = line.split("\t", -1);
    if (parts.length != 9) {
      throw new IllegalArgumentException(
          "the line '" + line + "' is not a valid result of the hunt command");
    }
    return new BugDetectionResult(
        parts[0],
        parts[1],
        parts[2],
        splitList(parts[3]).stream().map(Long::valueOf).toList(),
        splitList(parts[4]).stream().map(Double::valueOf).toList(),
        Boolean.parseBoolean(parts[5]),
        parts[6],
        Long.parseLong(parts[7]),
        Boolean.parseBoolean(parts[8]));
  }

  private static List<String> splitList(String text) {
    return text.isEmpty() ? List.of() : Arrays.asList(text.split(",", -1));
  }

  static final String HEADER =
      "| bug | description | detected by | seeds, median of the blocks | seconds | runs |\n"
          + "|---|---|---|---|---|---|";

  /// Formats this result as a Markdown table row.
  String row(SeededBug bug) {
    String needed =
        found() ? String.format(Locale.ROOT, "%,d", medianSeeds()) : "not in " + medianSeeds();
    return String.format(
        Locale.ROOT,
        "| %s | %s | %s | %s%s | %.1f | %s |",
        id,
        bug.title(),
        found() ? "`" + check + "`" : "nobody",
        needed,
        slow ? " (one block)" : "",
        medianSeconds(),
        aimed ? "only " + bug.seeds() : "campaign");
  }
}
