package io.bowline.raft.harness.campaign;

import io.bowline.raft.testkit.shrink.CampaignFailure;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The result of a campaign.
///
/// @param firstSeed the first seed of the range
/// @param lastSeed the highest seed that ran
/// @param runs the number of finished runs
/// @param simulatedNanos the total virtual time in nanoseconds
/// @param events the number of checked events
/// @param operations the number of requests, whether made through a client or directly on a node
/// @param faults the number of injections per fault kind
/// @param marks the hits per coverage point; 0 for a required point that was never reached
/// @param hash the combined hash of all runs, independent of the number of workers
/// @param wallNanos the elapsed wall-clock time in nanoseconds
/// @param failure the failure with the lowest seed, or `null` if all checks passed
public record CampaignReport(
    long firstSeed,
    long lastSeed,
    long runs,
    long simulatedNanos,
    long events,
    long operations,
    SortedMap<String, Long> faults,
    SortedMap<String, Long> marks,
    long hash,
    long wallNanos,
    @Nullable CampaignFailure failure) {
  /// A campaign with at least this many runs fails unless every required coverage point (a rare
  /// event that the simulations are meant to provoke) occurred at least once.
  public static final int COVERAGE_FROM_RUNS = 2_000;

  private static final double NANOS_PER_HOUR = 3_600e9;

  /// Copies the maps.
  public CampaignReport {
    faults = Collections.unmodifiableSortedMap(new TreeMap<>(faults));
    marks = Collections.unmodifiableSortedMap(new TreeMap<>(marks));
  }

  /// Returns whether every run passed its checks and the runs together provoked all the rare events
  /// required of them.
  public boolean passed() {
    return failure == null && missing().isEmpty();
  }

  /// Returns the names of the required coverage points (rare events) that no run reached. Always
  /// empty below [#COVERAGE_FROM_RUNS] runs, which are too few to expect every event.
  public List<String> missing() {
    if (runs < COVERAGE_FROM_RUNS) {
      return List.of();
    }
    return unseen();
  }

  private List<String> unseen() {
    return marks.entrySet().stream().filter(m -> m.getValue() == 0).map(Map.Entry::getKey).toList();
  }

  /// Returns the simulation speed, in simulator events processed per wall-clock second.
  public double eventsPerSecond() {
    return events * 1e9 / Math.max(1, wallNanos);
  }

  /// Formats the report as a human-readable table.
  public String format() {
    StringBuilder text = new StringBuilder();
    row(text, "seeds", String.format(Locale.ROOT, "0x%X..0x%X", firstSeed, lastSeed));
    row(text, "runs", number(runs));
    double hours = simulatedNanos / NANOS_PER_HOUR;
    row(text, "simulated hours", String.format(Locale.ROOT, "%.2f", hours));
    row(text, "operations", number(operations));
    row(text, "events", number(events));
    row(text, "wall seconds", String.format(Locale.ROOT, "%.1f", wallNanos / 1e9));
    row(text, "events/s", number((long) eventsPerSecond()));
    double perMinute = hours * 60e9 / Math.max(1, wallNanos);
    row(text, "simulated hours/min", String.format(Locale.ROOT, "%.2f", perMinute));
    row(text, "hash of hashes", String.format(Locale.ROOT, "%016x", hash));
    row(text, "faults", number(faults.values().stream().mapToLong(Long::longValue).sum()));
    faults.forEach((kind, count) -> row(text, "  " + kind, number(count)));
    row(text, "rare events seen", marks.size() - unseen().size() + " of " + marks.size());
    missing().forEach(mark -> row(text, "  missing", mark));
    return text.toString();
  }

  private static void row(StringBuilder text, String name, String value) {
    text.append(String.format(Locale.ROOT, "%-26s %18s%n", name, value));
  }

  private static String number(long value) {
    return String.format(Locale.ROOT, "%,d", value);
  }
}
