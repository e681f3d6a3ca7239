package io.bowline.raft.testkit.cli.mutation;

import java.util.Locale;

/**
 * The result for one mutant, stored as a line of the results file.
 *
 * @param key the mutant's key
 * @param verdict whether and how the mutant was killed
 * @param killedBy the check or test that killed it
 * @param seconds CPU time spent on simulation
 * @param location the source location, for display
 */
record MutantResult(String key, Verdict verdict, String killedBy, double seconds, String location) {
  /** Whether and how a mutant was killed. The names are stored in the results file. */
  enum Verdict {
    /** The mutant does not compile. */
    NONE,
    /** The mutant was detected, because a check failed during a simulation. */
    SEEN,
    /** The mutant was detected, because a unit test failed. */
    TESTED,
    LIVED
  }

  String line() {
    String took = String.format(Locale.ROOT, "%.1f", seconds);
    return String.join("\t", key, verdict.name(), killedBy, took, location);
  }

  /** Parses the output of {@link #line}. */
  static MutantResult parse(String line) {
    String[] parts = line.split("\t", -1);
    if (parts.length != 5) {
      throw new IllegalArgumentException(
          "'" + line + "' is not a valid mutant result in the mutation testing report");
    }
    return new MutantResult(
        parts[0], Verdict.valueOf(parts[1]), parts[2], Double.parseDouble(parts[3]), parts[4]);
  }
}
