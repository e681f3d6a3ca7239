package io.bowline.raft.harness.run;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.util.Locale;

/// The child process of [DeterminismTest]. Runs seeds and prints their trace hashes.
final class TraceHashPrinter {
  private TraceHashPrinter() {}

  /// Prints one line per seed. The arguments are the first seed and the number of seeds.
  public static void main(String[] args) {
    long first = Long.decode(args[0]);
    for (long seed = first; seed < first + Long.parseLong(args[1]); seed++) {
      System.out.println(line(seed));
    }
  }

  static String line(long seed) {
    RunReport report = new CampaignRun(RunPlan.of(seed), RunObserver.NONE).run();
    return String.format(
        Locale.ROOT,
        "HASH 0x%X %016x %d events %d ns %d operations %s",
        seed,
        report.hash(),
        report.events(),
        report.simulatedNanos(),
        report.operations(),
        report.passed());
  }
}
