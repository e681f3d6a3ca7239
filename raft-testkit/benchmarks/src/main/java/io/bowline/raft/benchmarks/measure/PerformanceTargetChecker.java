package io.bowline.raft.benchmarks.measure;

import java.util.Collection;
import java.util.Locale;

/// Checks measurements against their targets and prints each verdict.
public final class PerformanceTargetChecker {
  private boolean missed;

  public void atMost(String description, double value, double max) {
    check(value <= max, description + ": " + format(value) + ", at most " + format(max));
  }

  public void atLeast(String description, double value, double min) {
    check(value >= min, description + ": " + format(value) + ", at least " + format(min));
  }

  public void check(boolean met, String description) {
    System.out.println((met ? "met     " : "MISSED  ") + description);
    missed |= !met;
  }

  /// Returns 1 if any target was missed, otherwise 0.
  public int exitCode() {
    return missed ? 1 : 0;
  }

  /// Returns the median, taking the upper middle value for an even count.
  public static double median(Collection<? extends Number> values) {
    return values.stream().mapToDouble(Number::doubleValue).sorted().toArray()[values.size() / 2];
  }

  private static String format(double value) {
    return String.format(Locale.ROOT, value == Math.rint(value) ? "%,.0f" : "%,.3f", value);
  }
}
