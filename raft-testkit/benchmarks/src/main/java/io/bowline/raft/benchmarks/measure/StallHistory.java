package io.bowline.raft.benchmarks.measure;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The JVM, disk and CPU stalls seen during a run, used to explain term changes. */
public record StallHistory(List<Stall> stalls) {
  /** Shortest stall that can explain an election: half the default election timeout. */
  static final long MIN_ELECTION_STALL_MILLIS = 500;

  private static final Pattern SAFEPOINT =
      Pattern.compile("\\[(\\d+)ms\\] Safepoint .* Total: (\\d+) ns");
  private static final Pattern REPORTED_STALL =
      Pattern.compile("stall (DISK|STANDSTILL) of (\\d+) ms ended at (\\d+)");

  /** The source of a stall. */
  public enum Kind {
    /** A safepoint pause reported in the JVM's log. */
    SAFEPOINT,
    /** A write or an fsync. */
    DISK,
    /** A pause of the whole process, for any reason. */
    STANDSTILL,
    /** CPU time stolen by the hypervisor within about a second, summed over all CPUs. */
    STEAL
  }

  /** A stall of {@code millis} that ended at epoch time {@code endMillis}. */
  public record Stall(Kind kind, long endMillis, long millis) {
    String line() {
      return "stall " + kind + " of " + millis + " ms ended at " + endMillis;
    }
  }

  /** Returns the JVM flag that logs safepoints to the file. */
  public static String safepointFlag(String file) {
    return "-Xlog:safepoint:file=" + file + ":timemillis:filecount=0";
  }

  /** Parses a safepoint log, or the lines that {@link StallMonitor} wrote to a server log. */
  public static List<Stall> read(Stream<String> lines) {
    List<Stall> found = new ArrayList<>();
    lines.forEach(
        line -> {
          Matcher safepoint = SAFEPOINT.matcher(line);
          Matcher reported = REPORTED_STALL.matcher(line);
          if (safepoint.find()) {
            found.add(
                new Stall(
                    Kind.SAFEPOINT,
                    Long.parseLong(safepoint.group(1)),
                    Long.parseLong(safepoint.group(2)) / 1_000_000));
          } else if (reported.find()) {
            found.add(
                new Stall(
                    Kind.valueOf(reported.group(1)),
                    Long.parseLong(reported.group(3)),
                    Long.parseLong(reported.group(2))));
          }
        });
    return found;
  }

  /** Returns the stalls that overlap the interval, given in epoch milliseconds. */
  public StallHistory between(long from, long to) {
    return new StallHistory(
        stalls.stream()
            .filter(one -> one.endMillis >= from && one.endMillis - one.millis <= to)
            .toList());
  }

  long longest(Kind kind) {
    return stalls.stream().filter(one -> one.kind == kind).mapToLong(Stall::millis).max().orElse(0);
  }

  /** Returns the kinds of stall that lasted long enough to explain an election. */
  public List<Kind> causes() {
    return Stream.of(Kind.values())
        .filter(kind -> longest(kind) >= MIN_ELECTION_STALL_MILLIS)
        .toList();
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "longest safepoint %,d ms, write or fsync %s, process pause %s, CPU steal "
            + "per second %,d ms",
        longest(Kind.SAFEPOINT),
        formatLongest(Kind.DISK),
        formatLongest(Kind.STANDSTILL),
        longest(Kind.STEAL));
  }

  private String formatLongest(Kind kind) {
    return longest(kind) == 0
        ? "under " + StallMonitor.MIN_REPORTED_MILLIS + " ms"
        : longest(kind) + " ms";
  }
}
