package io.bowline.raft;

import java.time.Duration;
import java.util.Objects;

/// Thrown by the [function of a call][CallPerformer.Body] to name the delay before the next
/// attempt, as HTTP's `Retry-After` does. It counts as a failed attempt, also as the cause of
/// another exception. Below feature level 5, the default back-off applies instead.
///
/// ```java
/// if (response.statusCode() == 429) {
///   throw new RetryAfterException(Duration.ofSeconds(secondsToWait));
/// }
/// ```
public final class RetryAfterException extends Exception {
  private static final long serialVersionUID = 1;

  /// A header's date can be in the past, and an immediate retry would meet the same refusal.
  private static final Duration MIN_DELAY = Duration.ofSeconds(1);

  private static final Duration MAX_DELAY = Duration.ofDays(1);

  /// From a second to a day.
  private final Duration delay;

  /// Creates the exception.
  ///
  /// @param delay the least time until the next attempt. The other system chooses it, so any value
  ///   is accepted: one below a second counts as a second, and one above a day as a day
  public RetryAfterException(Duration delay) {
    super("retry after " + Objects.requireNonNull(delay, "delay"));
    this.delay =
        delay.compareTo(MIN_DELAY) < 0
            ? MIN_DELAY
            : delay.compareTo(MAX_DELAY) > 0 ? MAX_DELAY : delay;
  }

  /// Returns the delay, rounded up.
  int delayMillis() {
    return (int) delay.plusNanos(999_999).toMillis();
  }
}
