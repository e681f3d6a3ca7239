package io.bowline.raft.model.internal;

import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Collects configuration errors so that they can be reported together. Each message gives the
/// field, its value and the allowed range. Not thread-safe.
public final class Problems {
  private final String subject;
  private final List<String> found = new ArrayList<>();

  /// Creates a collector for the named configuration, such as `RaftConfig`.
  public Problems(String subject) {
    this.subject = subject;
  }

  /// Records a problem if the condition is false. The message is formatted only in that case.
  @SuppressWarnings("AnnotateFormatMethod") // the annotation would add a dependency
  public void unless(boolean holds, String format, @Nullable Object... values) {
    if (!holds) {
      found.add(String.format(Locale.ROOT, format, values));
    }
  }

  /// Records a problem if the number is outside the inclusive range.
  public void within(String field, long value, long min, long max) {
    unless(value >= min && value <= max, "%s=%d is not within %d to %d", field, value, min, max);
  }

  /// Records a problem if the duration is null or outside the inclusive range. Returns whether it
  /// is valid.
  public boolean within(String field, @Nullable Duration value, Duration min, Duration max) {
    boolean holds = value != null && value.compareTo(min) >= 0 && value.compareTo(max) <= 0;
    unless(holds, "%s=%s is not within %s to %s", field, value, min, max);
    return holds;
  }

  /// Records a problem, with its remedy, if a required value is null.
  public void given(String field, @Nullable Object value, String remedy) {
    unless(value != null, "%s=null is not set: %s", field, remedy);
  }

  /// Records each of a group's settings that is out of range.
  public void check(GroupSettings settings) {
    within(
        "sessionLifetime",
        Duration.ofNanos(settings.sessionLifetimeNanos()),
        Duration.ofSeconds(1),
        Duration.ofDays(365));
    within("maxSessions", settings.maxSessions(), 1, 1_000_000);
    within("maxRepliesPerSession", settings.maxRepliesPerSession(), 1, 1 << 20);
    within("maxReplyBytes", settings.maxReplyBytes(), 1 << 10, 1L << 40);
    within(
        "leaseBound",
        Duration.ofNanos(settings.leaseBoundNanos()),
        Duration.ZERO,
        Duration.ofMinutes(1));
    within("featureLevel", settings.featureLevel(), 1, Membership.FEATURE_LEVEL);
    within("applicationLevel", settings.applicationLevel(), 1, Integer.MAX_VALUE);
  }

  /// Throws a [ConfigException] listing the recorded problems in order, if there are any.
  public void throwIfAny() {
    if (!found.isEmpty()) {
      throw new ConfigException(subject, found);
    }
  }
}
