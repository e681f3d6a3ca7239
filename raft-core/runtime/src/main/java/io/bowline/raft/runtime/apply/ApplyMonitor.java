package io.bowline.raft.runtime.apply;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.LogThrottle;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.TimedEvent;
import io.bowline.raft.runtime.request.Proposal;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Times each state machine batch, and warns about slow batches and replies that fail to encode.
///
/// Owned by the apply stage.
public final class ApplyMonitor {
  private static final long SLOW_NANOS = 500_000_000L;
  private static final long WARNING_INTERVAL_NANOS = 60_000_000_000L;

  private final NodeMetrics metrics;
  private final UserCodeGuard guard;
  private final GuardedLogger log;
  private final boolean tracing;
  private final LogThrottle slowWarnings = new LogThrottle(WARNING_INTERVAL_NANOS);
  private TimedEvent applyEvent = TimedEvent.NONE;
  private long beganNanos;

  public ApplyMonitor(NodeMetrics metrics, GuardedEnvironment environment, boolean tracing) {
    this.tracing = tracing;
    this.metrics = metrics;
    this.guard = environment.guard();
    this.log = environment.log(ApplyMonitor.class);
  }

  /// Called just before the state machine receives a batch.
  void onBatchStarted(long nowNanos) {
    beganNanos = nowNanos;
    applyEvent = metrics.begin(TimedEvent.Kind.APPLY);
  }

  /// Called after the state machine returns and before the proposals are completed.
  void onBatchApplied(
      EntryBatch batch,
      ApplyCursor cursor,
      @Nullable Proposal @Nullable [] proposals,
      long nowNanos) {
    applyEvent.end(batch.lastIndex(), batch.count());
    long took = nowNanos - beganNanos;
    metrics.recordApply(took);
    if (took >= SLOW_NANOS) {
      warnSlowBatch(batch, took, nowNanos);
    }
    Throwable failure = cursor.encodingFailure();
    if (failure != null) {
      guard.reportFailure(
          "failed to encode a reply; the caller receives the outcome Unknown", failure);
    }
    if (tracing && proposals != null) {
      for (Proposal proposal : Arrays.copyOf(proposals, batch.count())) {
        if (proposal != null && proposal.trace != null) {
          proposal.trace.onApplied(beganNanos, nowNanos);
        }
      }
    }
  }

  /// Warns that the state machine was slow to apply a batch. Logs at most once a minute, and
  /// includes the number of warnings suppressed in between.
  private void warnSlowBatch(EntryBatch batch, long took, long nowNanos) {
    long suppressed = slowWarnings.acquire(nowNanos);
    if (suppressed == LogThrottle.SUPPRESSED) {
      return;
    }
    log.warn(
        null,
        "apply took "
            + took / 1_000_000
            + " ms for the entries "
            + batch.firstIndex()
            + " to "
            + batch.lastIndex()
            + ", delaying all other requests; see docs/operations/health.md#stalled-node",
        "more",
        suppressed == 0 ? null : suppressed);
  }
}
