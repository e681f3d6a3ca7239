package io.bowline.raft.testkit.junit;

import io.bowline.raft.testkit.report.ReportLines;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Notices a [SimTest] method whose runs end before a timer is due. That is only a warning, because
/// a recurring timer is always pending. Thread-safe.
final class PendingTimerTracker {
  /// The least time until a deadline at the end of any run, or null if no timer was pending.
  private @Nullable Duration earliest;

  synchronized void onPendingTimer(Duration untilDeadline) {
    if (earliest == null || untilDeadline.compareTo(earliest) < 0) {
      earliest = untilDeadline;
    }
  }

  synchronized void warnIfAnyPending(String test) {
    if (earliest != null) {
      System.err.println(ReportLines.pendingTimerWarning(test, earliest));
    }
  }
}
