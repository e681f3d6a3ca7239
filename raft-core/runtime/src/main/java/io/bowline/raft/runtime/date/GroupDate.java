package io.bowline.raft.runtime.date;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.runtime.service.BuiltInCommand;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Maps replicated time to the calendar, as of the latest correction. It is part of the replicated
/// state, so its rules and texts must never change. Dates are in milliseconds since 1970.
///
/// @param term the term of the correction. Replicated time stops between leaders, so the offset is
///   stale in every later term. It is -1 while the date is [suspended][#isSuspended]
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

  /// The reason for rejecting a command that needs the date in a term without a correction, at
  /// feature level 4. `Refusal.ofRejection` recognizes it, and the next two reasons.
  public static final String NOT_AGREED =
      "the date is unknown, because no majority of the voters' clocks has agreed since the last"
          + " election. Run bowline doctor, and check that the service calls usingDates()";

  /// Replaces [#NOT_AGREED] for commands from feature level 5 on.
  public static final String UNKNOWN =
      "the date is unknown, because the group waits for bowline admin activate, or its clocks are"
          + " in doubt. Run bowline doctor, and check that the service calls usingDates()";

  /// The reason for rejecting a command that needs the date below feature level 4.
  public static final String LEVEL_TOO_LOW =
      "dates need feature level 4: upgrade all members, and run bowline admin"
          + " raise-feature-level 4";

  /// The reason for rejecting a correction that has suspended the date.
  public static final String CLOCK_BEHIND = "the clock is over a minute behind the stored date";

  /// A date that is further ahead steps back or is suspended, because standing still would be the
  /// worse error.
  static final long MAX_STANDSTILL_MILLIS = 60_000;

  private static final long NO_TERM = -1;

  /// The position of the last byte of a correction from feature level 5.
  private static final int SOLE_VOTER_POSITION = 3 * Long.BYTES;

  /// Returns whether a rejection says that the current term has no date.
  public static boolean isUnknown(@Nullable String reason) {
    return NOT_AGREED.equals(reason) || UNKNOWN.equals(reason);
  }

  /// Returns the command after which the date is replicated time plus this offset, in the form of
  /// feature level 4.
  public static BuiltInCommand correction(long offsetMillis) {
    return new BuiltInCommand(
        BuiltInCommand.Kind.DATE_CORRECTION, Payload.of(Codec.int64().encode(offsetMillis)));
  }

  /// Like [#correction(long)], in the form of feature level 5.
  ///
  /// @param bootstrapId the ID of the leader's group
  /// @param isSoleVoter whether the offset comes from only one clock
  public static BuiltInCommand correction(
      long offsetMillis, FoundingId bootstrapId, boolean isSoleVoter) {
    ByteBuffer out = ByteBuffer.allocate(SOLE_VOTER_POSITION + 1).putLong(offsetMillis);
    out.putLong(bootstrapId.high()).putLong(bootstrapId.low()).put((byte) (isSoleVoter ? 1 : 0));
    return new BuiltInCommand(BuiltInCommand.Kind.DATE_CORRECTION, Payload.of(out.array()));
  }

  /// Returns null if the correction has the form of feature level 4.
  public static @Nullable FoundingId bootstrapIdOf(BuiltInCommand correction) {
    ByteBuffer in = correction.payload().view().slice().position(Long.BYTES);
    return in.hasRemaining() ? new FoundingId(in.getLong(), in.getLong()) : null;
  }

  /// Applies a correction, whose entry has the given term and replicated time.
  public static GroupDate after(
      @Nullable GroupDate before, BuiltInCommand correction, long term, long timeNanos) {
    ByteBuffer in = correction.payload().view().slice();
    long offset = in.getLong();
    boolean isSoleVoter = in.hasRemaining() && in.get(SOLE_VOTER_POSITION) != 0;
    long agreed = offset + toMillis(timeNanos);
    long shown = before == null ? agreed : before.millisAt(timeNanos);
    if (before != null && isSoleVoter && shown - agreed > MAX_STANDSTILL_MILLIS) {
      // Either the clock or the date is wrong, and no second clock can tell which.
      return new GroupDate(NO_TERM, before.offsetMillis, before.floorMillis);
    }
    boolean standsStill = shown > agreed && shown - agreed <= MAX_STANDSTILL_MILLIS;
    return new GroupDate(term, offset, standsStill ? shown : agreed);
  }

  /// Whether the latest correction came from a sole voter whose clock was too far behind. No term
  /// then has a date, but the offset stays for checking later corrections.
  public boolean isSuspended() {
    return term == NO_TERM;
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
