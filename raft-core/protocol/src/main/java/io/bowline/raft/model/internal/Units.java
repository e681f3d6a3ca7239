package io.bowline.raft.model.internal;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses durations, sizes and counts as people write them. Case and surrounding spaces are
/// ignored. Every method throws [IllegalArgumentException] for text that is malformed, negative or
/// too large, with a message that quotes the text and gives valid examples.
public final class Units {
  private static final String DECIMAL = "(\\d{1,19}(?:\\.\\d{1,9})?)";
  private static final Pattern DURATION_PART = Pattern.compile(DECIMAL + "\\h*([a-z]+)\\h*");
  private static final String SIZE_PREFIXES = "kmgtp";
  private static final Pattern SCALED_SIZE =
      Pattern.compile(DECIMAL + "\\h*([" + SIZE_PREFIXES + "])i?b?");
  private static final Pattern COUNT = Pattern.compile("\\d+|[1-9]\\d{0,2}([,_]\\d{3}){1,6}");

  private Units() {}

  /// Parses a duration such as `500ms`, `1.5s`, `1m30s` or `PT5S`. The units are ns, us, ms, s, m,
  /// h and d. Only zero may omit the unit.
  public static Duration parseDuration(String text) {
    String value = normalize(text);
    if (value.equals("0")) {
      return Duration.ZERO;
    }
    try {
      if (value.startsWith("p") && !value.contains("-")) {
        return Duration.ofNanos(Duration.parse(value).toNanos());
      }
      BigDecimal nanos = BigDecimal.ZERO;
      Matcher part = DURATION_PART.matcher(value);
      do {
        if (!part.lookingAt()) {
          throw notADuration(text);
        }
        BigDecimal unit = BigDecimal.valueOf(timeUnit(part.group(2), text).toNanos(1));
        nanos = nanos.add(new BigDecimal(part.group(1)).multiply(unit));
        part.region(part.end(), value.length());
      } while (part.regionStart() < value.length());
      return Duration.ofNanos(nanos.toBigInteger().longValueExact());
    } catch (DateTimeParseException | ArithmeticException _) {
      throw notADuration(text);
    }
  }

  private static TimeUnit timeUnit(String name, String text) {
    return switch (name) {
      case "ns" -> TimeUnit.NANOSECONDS;
      case "us" -> TimeUnit.MICROSECONDS;
      case "ms", "millis", "millisecond", "milliseconds" -> TimeUnit.MILLISECONDS;
      case "s", "sec", "second", "seconds" -> TimeUnit.SECONDS;
      case "m", "min", "minute", "minutes" -> TimeUnit.MINUTES;
      case "h", "hour", "hours" -> TimeUnit.HOURS;
      case "d", "day", "days" -> TimeUnit.DAYS;
      default -> throw notADuration(text);
    };
  }

  private static IllegalArgumentException notADuration(String text) {
    return invalid(text, "duration: use a number with a unit, such as 500ms, 1.5s, 10m or PT5S");
  }

  /// Parses a size such as `4096`, `64MiB` or `1.5GiB`, rounded down to whole bytes. As in Spring
  /// and in JVM options, `64MB` and `64m` also mean 64 MiB.
  public static long parseBytes(String text) {
    String value = normalize(text);
    Matcher scaled = SCALED_SIZE.matcher(value);
    try {
      if (!scaled.matches()) {
        return parseCount(value.replaceFirst("b(ytes?)?$", ""));
      }
      long unit = 1024L << (10 * SIZE_PREFIXES.indexOf(scaled.group(2)));
      BigDecimal bytes = new BigDecimal(scaled.group(1)).multiply(BigDecimal.valueOf(unit));
      return bytes.toBigInteger().longValueExact();
    } catch (IllegalArgumentException | ArithmeticException _) {
      throw invalid(text, "size: use bytes or a unit, such as 4096, 256KiB, 64MiB or 1.5GiB");
    }
  }

  /// Parses a whole number such as `65536`, `65,536` or `65_536`.
  public static long parseCount(String text) {
    String value = normalize(text);
    if (!COUNT.matcher(value).matches()) {
      throw invalid(text, "count: use a whole number, such as 65536");
    }
    try {
      return Long.parseLong(value.replaceAll("[,_]", ""));
    } catch (NumberFormatException _) {
      throw invalid(text, "count: the maximum is " + Long.MAX_VALUE);
    }
  }

  private static String normalize(String text) {
    return text.strip().toLowerCase(Locale.ROOT);
  }

  private static IllegalArgumentException invalid(String text, String kindAndRemedy) {
    return new IllegalArgumentException("'" + text + "' is not a valid " + kindAndRemedy);
  }
}
