package io.bowline.raft.harness.cli;

import io.bowline.raft.testkit.shrink.CampaignFailure;
import java.io.PrintStream;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;

/// Lists the failures of `simulate --keep-going`. Not thread-safe.
final class FailingSeeds {
  private final PrintStream out;
  private final SortedMap<Long, String> lines = new TreeMap<>();

  FailingSeeds(PrintStream out) {
    this.out = out;
  }

  /// Prints the failure at once, so that an interrupted campaign loses none.
  void add(CampaignFailure failure) {
    String line = describe(failure);
    lines.put(failure.plan().seed(), line);
    out.println("failed: " + line);
    out.flush();
  }

  static String describe(CampaignFailure failure) {
    String summary = failure.message().lines().findFirst().orElse("");
    return String.format(
        Locale.ROOT, "0x%X %s: %s", failure.plan().seed(), failure.check(), summary);
  }

  /// Prints all failures in the order of their seeds.
  void printAll() {
    if (!lines.isEmpty()) {
      out.println("failing seeds: " + lines.size());
      lines.values().forEach(line -> out.println("  " + line));
    }
  }
}
