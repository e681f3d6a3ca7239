package io.bowline.raft.examples.bench;

import java.util.Collection;
import java.util.Locale;

/** The bounds of a measurement: it says of each whether it is kept. */
final class Bounds {
  private boolean missed;

  void atMost(String what, double value, double most) {
    hold(value <= most, what + ": " + text(value) + ", at most " + text(most));
  }

  void atLeast(String what, double value, double least) {
    hold(value >= least, what + ": " + text(value) + ", at least " + text(least));
  }

  void hold(boolean kept, String what) {
    System.out.println((kept ? "kept    " : "MISSED  ") + what);
    missed |= !kept;
  }

  /** 1 if one was missed. */
  int exitCode() {
    return missed ? 1 : 0;
  }

  /** Of an even number, the higher of the two in the middle. */
  static double median(Collection<? extends Number> values) {
    return values.stream().mapToDouble(Number::doubleValue).sorted().toArray()[values.size() / 2];
  }

  private static String text(double value) {
    return String.format(Locale.ROOT, value == Math.rint(value) ? "%,.0f" : "%,.3f", value);
  }
}
