package io.bowline.raft.harness.campaign;

import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.shrink.CampaignFailure;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Accumulates run results, independently of their order. Guarded by the [Campaign]'s monitor.
final class CampaignTotals {
  private final long first;
  private final SortedMap<String, Long> faults = new TreeMap<>();
  private final SortedMap<String, Long> coverage = new TreeMap<>();
  private long runs;
  private long highest;
  private long simulatedNanos;
  private long events;
  private long operations;
  private long faultCount;
  private long hash;

  /// Creates empty totals. Each rare event in `required` starts with a count of zero, so that it
  /// appears in the report even if no run reaches it.
  CampaignTotals(long first, Set<String> required) {
    required.forEach(name -> coverage.put(name, 0L));
    this.first = first;
    this.highest = first;
  }

  void add(RunReport report) {
    runs++;
    highest = Math.max(highest, report.seed());
    simulatedNanos += report.simulatedNanos();
    events += report.events();
    operations += report.operations();
    sum(faults, report.faults());
    sum(coverage, report.marks());
    faultCount += report.faults().values().stream().mapToLong(Long::longValue).sum();
    // Combine the runs' trace hashes by addition, so that the result does not depend on the order
    // in which runs finish.
    hash += mix(report.hash() ^ mix(report.seed()));
  }

  private static void sum(SortedMap<String, Long> into, Map<String, Long> more) {
    more.forEach((name, count) -> into.merge(name, count, Long::sum));
  }

  private static long mix(long value) {
    long z = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }

  CampaignProgress progress(long from, long to, long wallNanos) {
    long of = to == Long.MAX_VALUE ? 0 : to - from + 1;
    return new CampaignProgress(
        runs, of, simulatedNanos, faultCount, operations, events, wallNanos);
  }

  CampaignReport report(long wallNanos, @Nullable CampaignFailure failure) {
    return new CampaignReport(
        first,
        highest,
        runs,
        simulatedNanos,
        events,
        operations,
        faults,
        coverage,
        hash,
        wallNanos,
        failure);
  }
}
