package io.bowline.raft.testkit.junit;

import io.bowline.raft.testkit.StateCalls;
import java.util.Locale;

/** Sums the {@link StateCalls} of all runs of one {@link SimTest} method. Thread-safe. */
final class StateCallTotals {
  private long runs;
  private long snapshots;
  private long restores;
  private long stores;
  private long recoveries;
  private long roundTrips;

  synchronized void add(StateCalls calls) {
    runs++;
    snapshots += calls.snapshots();
    restores += calls.restores();
    stores += calls.stores();
    recoveries += calls.recoveries();
    roundTrips += calls.roundTrips();
  }

  /**
   * Prints the totals for the named test. Uses standard output, because build tools do not show
   * JUnit's report entries.
   */
  synchronized void print(String test) {
    if (runs > 0) {
      System.out.printf(
          Locale.ROOT,
          "%s: runs=%d snapshots=%d restores=%d stores=%d recoveries=%d roundTrips=%d%n",
          test,
          runs,
          snapshots,
          restores,
          stores,
          recoveries,
          roundTrips);
    }
  }
}
