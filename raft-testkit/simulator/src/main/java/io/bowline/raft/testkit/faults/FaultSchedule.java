package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.internal.Units;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;

/// A list of timed faults, which one run can record and another can replay. Regression tests should
/// store a schedule, because any change in the use of random numbers changes the faults that a seed
/// generates.
///
/// @param strikes the fault injections in time order
public record FaultSchedule(List<Strike> strikes) {
  /// One fault injection.
  ///
  /// @param atNanos the injection time, in virtual nanoseconds since the run started
  /// @param fault the fault to inject
  /// @param lengthNanos the nanoseconds until the fault is undone, unless the cluster is healed
  ///   first
  public record Strike(long atNanos, Fault fault, long lengthNanos) {
    /// Validates the times.
    ///
    /// @throws IllegalArgumentException if either time is negative
    public Strike {
      if (atNanos < 0 || lengthNanos < 0) {
        throw new IllegalArgumentException(
            "times must not be negative: atNanos=" + atNanos + ", lengthNanos=" + lengthNanos);
      }
    }

    /// Returns this injection as a line of [FaultSchedule#format].
    @Override
    public String toString() {
      return seconds(atNanos) + " for " + seconds(lengthNanos) + " " + FaultTextCodec.format(fault);
    }
  }

  /// Copies the list.
  public FaultSchedule {
    strikes = List.copyOf(strikes);
  }

  /// Returns an empty schedule.
  public static FaultSchedule none() {
    return new FaultSchedule(List.of());
  }

  /// Formats one line per fault, such as `12.345678s for 2.5s Partition side=n1,n2 out=true
  /// in=false`.
  public String format() {
    StringBuilder text = new StringBuilder();
    for (Strike strike : strikes) {
      text.append(strike).append('\n');
    }
    return text.toString();
  }

  /// Parses the output of [#format], ignoring a byte order mark, blank lines, extra spaces and
  /// comments from `#` to the end of a line. Times may have any unit, such as `500ms`.
  ///
  /// @throws IllegalArgumentException if a line is malformed; the message quotes the line
  public static FaultSchedule parse(String text) {
    List<Strike> strikes = new ArrayList<>();
    for (String line : text.replaceFirst("^\\uFEFF", "").lines().toList()) {
      String trimmed = line.replaceFirst("#.*", "").replaceAll("\\h+", " ").trim();
      if (trimmed.isEmpty()) {
        continue;
      }
      try {
        strikes.add(parseLine(trimmed));
      } catch (IllegalArgumentException | ArithmeticException e) {
        throw new IllegalArgumentException("'" + trimmed + "': " + e.getMessage(), e);
      }
    }
    return new FaultSchedule(strikes);
  }

  private static Strike parseLine(String line) {
    String[] parts = line.replaceAll(" ?, ?", ",").split(" ", 4);
    if (parts.length < 4 || !parts[1].equals("for")) {
      throw new IllegalArgumentException("expected the form '1.5s for 2s Fault name=value ...'");
    }
    return new Strike(nanos(parts[0]), FaultTextCodec.parse(parts[3]), nanos(parts[2]));
  }

  private static String seconds(long nanos) {
    return BigDecimal.valueOf(nanos, 9).stripTrailingZeros().toPlainString() + "s";
  }

  private static long nanos(String time) {
    if (!time.matches("[-+]?\\d*\\.?\\d+([eE][-+]?\\d+)?s")) {
      return Units.parseDuration(time).toNanos();
    }
    return new BigDecimal(time.substring(0, time.length() - 1)).movePointRight(9).longValueExact();
  }
}
