package io.bowline.raft.harness.cli;

import io.bowline.raft.harness.campaign.SeededBug;
import io.bowline.raft.harness.run.RunCatalog;
import io.bowline.raft.testkit.cluster.settings.HostSettings;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/// Interprets a seeded bug's `seeds` line, which names the kind of run that detects the bug
/// soonest. A filter only skips seeds, so each run is exactly as in a campaign.
///
/// @param selects whether a campaign's seed makes that kind of run
/// @param isAimed whether that is a rare kind, such as one scripted case
record SeedFilter(LongPredicate selects, boolean isAimed) {
  static final SeedFilter ALL = new SeedFilter(_ -> true, false);

  private static final Map<String, SeedFilter> BY_NAME = filters();

  private static Map<String, SeedFilter> filters() {
    Map<String, SeedFilter> all = new LinkedHashMap<>(Map.of("all", ALL));
    for (String name : RunCatalog.names()) {
      boolean isAimed = !name.equals(RunCatalog.MAIN);
      all.put(name, new SeedFilter(seed -> RunCatalog.nameOf(seed).equals(name), isAimed));
    }
    LongPredicate rebuilds = HostSettings::rebuildsIn;
    all.put(
        "corruption",
        new SeedFilter(
            rebuilds.and(seed -> RunCatalog.nameOf(seed).equals(RunCatalog.MAIN)), true));
    all.put("archive", new SeedFilter(RunCatalog::archivesIn, true));
    return all;
  }

  /// Returns the bug's filter.
  ///
  /// @throws IllegalArgumentException if there is no such filter
  static SeedFilter of(SeededBug bug) {
    SeedFilter filter = BY_NAME.get(bug.seeds());
    if (filter == null) {
      throw new IllegalArgumentException(
          bug.id() + ": 'seeds " + bug.seeds() + "' is invalid; choose from " + BY_NAME.keySet());
    }
    return filter;
  }

  /// Returns the selected seeds of a block, in order.
  LongStream seedsOf(int block) {
    return LongStream.iterate(SeededBugRunner.firstSeedOf(block), seed -> seed + 1).filter(selects);
  }
}
