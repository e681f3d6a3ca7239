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
 * Times the batches of a state machine, and says in the log what its owner should know. Apply
 * stage.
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

  /** The state machine is called. */
  void begins(long nowNanos) {
    beganNanos = nowNanos;
    applies = metrics.begin(TimedEvent.Kind.APPLY);
  }

  /** It has come back; nobody was told yet. */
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
      foreign.tell("a reply does not encode: its caller is told Unknown", threw);
    }
    if (traces && owners != null) {
      for (Proposal owner : owners) {
        if (owner != null && owner.trace != null) {
          owner.trace.applied(beganNanos, nowNanos);
        }
      }
    }
  }

  /** Once, and then once a minute with the number of those between. */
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
            + ": all calls wait behind it; see docs/operations/stalled.md",
        "more",
        suppressed == 0 ? null : suppressed);
  }
}
