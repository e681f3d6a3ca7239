package io.bowline.raft.examples.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The standstills of a machine: by them a change of term is explained, or is not. */
record Evidence(List<Stall> stalls) {
  /**
   * Half of the default election timeout. No shorter stall costs an election unless something else
   * is wrong.
   */
  static final long EXPLAINS_MILLIS = 500;

  private static final Pattern SAFEPOINT =
      Pattern.compile("\\[(\\d+)ms\\] Safepoint .* Total: (\\d+) ns");
  private static final Pattern TOLD =
      Pattern.compile("stall (DISK|STANDSTILL) of (\\d+) ms ended at (\\d+)");

  /** The kinds of standstill. */
  enum Kind {
    /** A JVM, by its own log. */
    SAFEPOINT,
    /** A write or an fsync. */
    DISK,
    /** A process, for whatever reason. */
    STANDSTILL,
    /** The processors: what the host took of all of them within about a second. */
    STEAL
  }

  /** It ended at {@code endMillis} since 1970. */
  record Stall(Kind kind, long endMillis, long millis) {
    String line() {
      return "stall " + kind + " of " + millis + " ms ended at " + endMillis;
    }
  }

  /** What makes a JVM write its safepoints to that file. */
  static String safepointFlag(String file) {
    return "-Xlog:safepoint:file=" + file + ":timemillis:filecount=0";
  }

  /** Of the lines of a safepoint log, or of a server's log with those of {@link Stalls}. */
  static List<Stall> read(Stream<String> lines) {
    List<Stall> found = new ArrayList<>();
    lines.forEach(
        line -> {
          Matcher safepoint = SAFEPOINT.matcher(line);
          Matcher told = TOLD.matcher(line);
          if (safepoint.find()) {
            found.add(
                new Stall(
                    Kind.SAFEPOINT,
                    Long.parseLong(safepoint.group(1)),
                    Long.parseLong(safepoint.group(2)) / 1_000_000));
          } else if (told.find()) {
            found.add(
                new Stall(
                    Kind.valueOf(told.group(1)),
                    Long.parseLong(told.group(3)),
                    Long.parseLong(told.group(2))));
          }
        });
    return found;
  }

  /** Those of which a part lies between two instants, ms since 1970. */
  Evidence between(long from, long to) {
    return new Evidence(
        stalls.stream()
            .filter(one -> one.endMillis >= from && one.endMillis - one.millis <= to)
            .toList());
  }

  long longest(Kind kind) {
    return stalls.stream().filter(one -> one.kind == kind).mapToLong(Stall::millis).max().orElse(0);
  }

  /** The kinds of which one stall is long enough; empty if nothing explains an election. */
  List<Kind> causes() {
    return Stream.of(Kind.values()).filter(kind -> longest(kind) >= EXPLAINS_MILLIS).toList();
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "longest safepoint %,d ms, write or fsync %s, standstill %s, steal in a second %,d ms",
        longest(Kind.SAFEPOINT),
        told(Kind.DISK),
        told(Kind.STANDSTILL),
        longest(Kind.STEAL));
  }

  private String told(Kind kind) {
    return longest(kind) == 0 ? "under " + Stalls.TOLD_MILLIS + " ms" : longest(kind) + " ms";
  }
}
