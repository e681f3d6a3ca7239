package io.bowline.raft.testkit.cli;

import java.util.Locale;

/**
 * The fate of a mutant, as a line of the results file.
 *
 * @param key of the mutant
 * @param verdict how it ended
 * @param by the check or the test that killed it
 * @param seconds of the processor's time that it took
 * @param where it stands, for readers
 */
record MutantResult(String key, Verdict verdict, String by, double seconds, String where) {
  /** How a mutant ends. */
  enum Verdict {
    /** It does not compile. */
    NONE,
    /** A check of the simulator saw it. */
    SEEN,
    /** A unit test failed. */
    TESTED,
    LIVED
  }

  String line() {
    String took = String.format(Locale.ROOT, "%.1f", seconds);
    return String.join("\t", key, verdict.name(), by, took, where);
  }

  /** Reads {@link #line}. */
  static MutantResult parse(String line) {
    String[] parts = line.split("\t", -1);
    if (parts.length != 5) {
      throw new IllegalArgumentException("'" + line + "' is no line of mutants' results");
    }
    return new MutantResult(
        parts[0], Verdict.valueOf(parts[1]), parts[2], Double.parseDouble(parts[3]), parts[4]);
  }
}
