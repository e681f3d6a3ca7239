package io.bowline.raft.runtime.date;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Payload;
import io.bowline.raft.runtime.exec.BuiltInCommand;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Maps replicated time to the calendar, as of the latest correction. It is part of the replicated
/// state, so its rules and texts must never change. Dates are in milliseconds since 1970.
///
/// @param term the term of the correction. Replicated time stops between leaders, so the offset is
///   stale in every later term
/// @param offsetMillis the date at replicated time zero
/// @param floorMillis the date at the correction. The date stands still until it passes this value
public record GroupDate(long term, long offsetMillis, long floorMillis) {
  /// The stored form: the three components, as big-endian numbers.
  public static final Codec<GroupDate> CODEC =
      Codec.of(
          date ->
              ByteBuffer.allocate(3 * Long.BYTES)
                  .putLong(date.term)
                  .putLong(date.offsetMillis)
                  .putLong(date.floorMillis)
                  .array(),
          bytes -> new GroupDate(bytes.getLong(), bytes.getLong(), bytes.getLong()));

  /// The reason for rejecting a command that needs the date in a term without a correction.
  public static final String NOT_AGREED =
      "the date is unknown, because no majority of the voters' clocks has agreed since the last"
          + " election. Run bowline doctor, and check that the service calls usingDates()";

  /// The reason for rejecting a command that needs the date below feature level 4.
  public static final String LEVEL_TOO_LOW =
      "dates need feature level 4: upgrade all members, and run bowline admin"
          + " raise-feature-level 4";

  /// A date that is further ahead steps back, because standing still would be the worse error.
  private static final long MAX_STANDSTILL_MILLIS = 60_000;

  /// Returns the command after which the date is replicated time plus this offset.
  public static BuiltInCommand correction(long offsetMillis) {
    return new BuiltInCommand(
        BuiltInCommand.Kind.DATE_CORRECTION, Payload.of(Codec.int64().encode(offsetMillis)));
  }

  /// Applies a correction, whose entry has the given term and replicated time.
  public static GroupDate after(
      @Nullable GroupDate before, BuiltInCommand correction, long term, long timeNanos) {
    long offset = Codec.int64().decode(correction.payload().view());
    long agreed = offset + toMillis(timeNanos);
    long shown = before == null ? agreed : before.millisAt(timeNanos);
    boolean standsStill = shown > agreed && shown - agreed <= MAX_STANDSTILL_MILLIS;
    return new GroupDate(term, offset, standsStill ? shown : agreed);
  }

  /// Rounds a replicated or monotonic time down.
  public static long toMillis(long nanos) {
    return Math.floorDiv(nanos, 1_000_000);
  }

  /// Returns the date at a replicated time.
  public long millisAt(long timeNanos) {
    return Math.max(floorMillis, offsetMillis + toMillis(timeNanos));
  }

  /// Returns the replicated time from which [#millisAt] is at least the given date. For a date that
  /// the correction has already reached, it is at most zero, and keeps the order of the dates.
  public long timeNanosOf(long dateMillis) {
    long origin = dateMillis <= floorMillis ? floorMillis : offsetMillis;
    // The clamp prevents an overflow, and is far beyond the range of replicated time.
    return MILLISECONDS.toNanos(Math.clamp(dateMillis, -(1L << 62), 1L << 62) - origin);
  }
}
