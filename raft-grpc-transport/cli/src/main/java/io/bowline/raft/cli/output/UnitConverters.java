package io.bowline.raft.cli.output;

import io.bowline.raft.model.internal.Units;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Converts option values that may have a unit, such as `5s` or `64MiB`.
public final class UnitConverters {
  private UnitConverters() {}

  /// A duration, in seconds if it has no unit.
  public static final class Seconds implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return duration(text.strip(), TimeUnit.SECONDS);
    }
  }

  /// A duration, in milliseconds if it has no unit.
  public static final class Millis implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return duration(text.strip(), TimeUnit.MILLISECONDS);
    }
  }

  /// At least a second, with a unit, because a bare 7 for "7d" would discard a week of data.
  public static final class LongPeriod implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      Duration period = duration(text.strip(), TimeUnit.SECONDS);
      if (text.strip().matches("[-+]?\\d+") || period.toSeconds() < 1) {
        throw new TypeConversionException(
            "'" + text + "': give at least one second, with a unit, such as 24h or 7d");
      }
      return period;
    }
  }

  /// A size, in bytes if it has no unit.
  public static final class Bytes implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      try {
        return Units.parseBytes(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(e.getMessage());
      }
    }
  }

  private static Duration duration(String text, TimeUnit defaultUnit) {
    try {
      return text.matches("[-+]?\\d+")
          ? Duration.ofNanos(defaultUnit.toNanos(Long.parseLong(text)))
          : Units.parseDuration(text);
    } catch (NumberFormatException _) {
      throw new TypeConversionException("'" + text + "' is too large: use a duration such as 10m");
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(e.getMessage());
    }
  }
}
