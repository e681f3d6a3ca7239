package io.bowline.raft.runtime;

import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Limits how long a caller waits for a snapshot. Only the wait ends; the snapshot continues.
///
/// No fixed default suits every size of state. Without an explicit timeout, the call therefore
/// waits as long as the node writes or restores some snapshot bytes in every minute.
///
/// Thread-safe.
final class SnapshotCall {
  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);
  private static final long MAX_TIMEOUT_NANOS = TimeUnit.DAYS.toNanos(365);

  private final NodeEnvironment environment;
  private final SnapshotProgress snapshots;
  private final boolean extendsOnProgress;
  private final long timeoutNanos;
  private final Consumer<SnapshotOutcome> receiver;

  // Guarded by this.
  private Runnable cancelTimer = () -> {};
  private boolean completed;

  SnapshotCall(
      NodeEnvironment environment,
      SnapshotProgress snapshots,
      @Nullable Duration timeout,
      Consumer<SnapshotOutcome> receiver) {
    this.environment = environment;
    this.snapshots = snapshots;
    this.extendsOnProgress = timeout == null;
    this.timeoutNanos =
        Math.min(
            TimeUnit.NANOSECONDS.convert(timeout == null ? STALL_TIMEOUT : timeout),
            MAX_TIMEOUT_NANOS);
    this.receiver = receiver;
  }

  /// Starts the wait, and returns the receiver for the snapshot's outcome.
  Consumer<SnapshotOutcome> start() {
    scheduleTimeout();
    return this::complete;
  }

  private synchronized void scheduleTimeout() {
    if (!completed) {
      List<SnapshotWork> before = localProgress();
      cancelTimer =
          environment.schedule(environment.nanoTime() + timeoutNanos, () -> onTimeout(before));
    }
  }

  private List<SnapshotWork> localProgress() {
    return snapshots.inProgress().stream().filter(work -> work.peer() == null).toList();
  }

  private void onTimeout(List<SnapshotWork> before) {
    List<SnapshotWork> now = localProgress();
    if (extendsOnProgress && !now.equals(before)) {
      scheduleTimeout();
      return;
    }
    String period = TimeUnit.NANOSECONDS.toMillis(timeoutNanos) + " ms";
    String detail =
        now.equals(before)
            ? "the snapshot made no progress for "
                + period
                + ": check whether the state machine or the disk is stuck"
            : "the snapshot did not finish within "
                + period
                + " and continues in the background: the node's status shows its progress";
    environment
        .executor(NodeEnvironment.Stage.CALLBACK)
        .execute(
            () -> complete(new SnapshotOutcome.NotTaken(SnapshotOutcome.Reason.TIMED_OUT, detail)));
  }

  private void complete(SnapshotOutcome outcome) {
    synchronized (this) {
      if (completed) {
        return;
      }
      completed = true;
      cancelTimer.run();
    }
    receiver.accept(outcome);
  }
}
