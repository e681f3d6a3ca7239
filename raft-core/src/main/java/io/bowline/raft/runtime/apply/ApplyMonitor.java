package io.bowline.raft.runtime.apply;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.LogThrottle;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.TimedEvent;
import io.bowline.raft.runtime.request.Proposal;
import org.jspecify.annotations.Nullable;

/**
 * Times each state machine batch, and warns about slow batches and replies that fail to encode.
 *
 * <p>Owned by the apply stage.
 */
public final class ApplyMonitor {
  private static final long SLOW_NANOS = 500_000_000L;
  private static final long TOLD_AGAIN_NANOS = 60_000_000_000L;

  private final NodeMetrics metrics;
  private final UserCodeGuard foreign;
  private final GuardedLogger log;
  private final boolean traces;
  private final LogThrottle slowWarnings = new LogThrottle(TOLD_AGAIN_NANOS);
  private TimedEvent applies = TimedEvent.NONE;
  private long beganNanos;

  public ApplyMonitor(NodeMetrics metrics, GuardedEnvironment world, boolean traces) {
    this.traces = traces;
    this.metrics = metrics;
    this.foreign = world.foreign();
    this.log = world.log(ApplyMonitor.class);
  }

  /** Called just before the state machine receives a batch. */
  void begins(long nowNanos) {
    beganNanos = nowNanos;
    applies = metrics.begin(TimedEvent.Kind.APPLY);
  }

  /** Called after the state machine returns and before the proposals are completed. */
  void ended(
      EntryBatch batch, ApplyCursor cursor, @Nullable Proposal @Nullable [] owners, long nowNanos) {
    applies.end(batch.lastIndex(), batch.count());
    long took = nowNanos - beganNanos;
    metrics.recordApply(took);
    if (took >= SLOW_NANOS) {
      slow(batch, took, nowNanos);
    }
    Throwable threw = cursor.unencodable();
    if (threw != null) {
      foreign.tell("failed to encode a reply; the caller receives the outcome Unknown", threw);
    }
    if (traces && owners != null) {
      for (Proposal owner : owners) {
        if (owner != null && owner.trace != null) {
          owner.trace.applied(beganNanos, nowNanos);
        }
      }
    }
  }

  /** Logs at most once a minute, with the number of suppressed warnings. */
  private void slow(EntryBatch batch, long took, long nowNanos) {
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
            + ", delaying all other requests; see docs/operations/stalled.md",
        "more",
        suppressed == 0 ? null : suppressed);
  }
}
