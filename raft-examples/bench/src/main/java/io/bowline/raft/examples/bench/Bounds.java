package io.bowline.raft.examples.bench;

import java.util.Collection;
import java.util.Locale;

/** Checks measurements against their targets and prints each verdict. */
final class Bounds {
  private boolean missed;

  void atMost(String what, double value, double most) {
    hold(value <= most, what + ": " + text(value) + ", at most " + text(most));
  }

  void atLeast(String what, double value, double least) {
    hold(value >= least, what + ": " + text(value) + ", at least " + text(least));
  }

  void hold(boolean kept, String what) {
    System.out.println((kept ? "met     " : "MISSED  ") + what);
    missed |= !kept;
  }

  /** Returns 1 if any target was missed, otherwise 0. */
  int exitCode() {
    return missed ? 1 : 0;
  }

  /** Returns the median, taking the upper middle value for an even count. */
  static double median(Collection<? extends Number> values) {
    return values.stream().mapToDouble(Number::doubleValue).sorted().toArray()[values.size() / 2];
  }

  private static String text(double value) {
    return String.format(Locale.ROOT, value == Math.rint(value) ? "%,.0f" : "%,.3f", value);
  }
}
