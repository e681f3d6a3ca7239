package io.bowline.raft.storage.common;

import java.time.Duration;
import java.time.Instant;

/// Chooses the term above which a restored or recovered group must lead.
public final class MinTerm {
  /// A node that joins with an empty directory rejects terms above 2^32 (protocol.md rule 16). Half
  /// of that range is left for later elections.
  public static final long MAX = 1L << 31;

  /// Covers the elections that a restore's source has missed.
  private static final long MARGIN = 1_000_000;

  private static final Instant EPOCH = Instant.parse("2026-01-01T00:00:00Z");

  /// A wrong clock must not use up the terms of all later restores.
  private static final long MAX_FROM_CLOCK = 1L << 30;

  private MinTerm() {}

  /// Returns the default lower bound, which is the seconds since 2026. A group holds far fewer than
  /// one election a second, so a second restore of the same files has higher terms than the first.
  ///
  /// @throws IllegalArgumentException if the clock is decades ahead
  public static long at(Instant now) {
    long seconds = Duration.between(EPOCH, now).toSeconds();
    if (seconds > MAX_FROM_CLOCK) {
      throw new IllegalArgumentException(
          "the clock shows "
              + now
              + ", which gives a term above "
              + MAX_FROM_CLOCK
              + ": correct it, or give --min-term");
    }
    return Math.max(0, seconds);
  }

  /// Returns the term from which a new group continues, so that its fencing tokens do not repeat.
  ///
  /// @param highest the highest term that the old group's files show
  /// @param minTerm the operator's lower bound, or 0
  public static long safelyAbove(long highest, long minTerm) {
    return Math.max(Math.min(highest + MARGIN, MAX), Math.max(highest + 1, minTerm));
  }

  public static boolean isValid(long minTerm) {
    return minTerm >= 0 && minTerm <= MAX;
  }

  public static String describeInvalid(long minTerm) {
    return "minTerm="
        + minTerm
        + " is invalid: give the old group's highest term, from 0 to "
        + MAX;
  }
}
