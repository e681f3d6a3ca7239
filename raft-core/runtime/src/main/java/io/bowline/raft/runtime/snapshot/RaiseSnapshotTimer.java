package io.bowline.raft.runtime.snapshot;

import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Has a snapshot taken after a raise of the application level, so that a restart replays no
/// command of an older level (durability.md rule F9). A state machine that can sync does that
/// instead.
///
/// The members take their snapshots one after another, because copies at one index could fill all
/// disks together. A failed attempt is repeated less and less often. Thread-safe.
final class RaiseSnapshotTimer {
  private static final long MIN_SPACING_NANOS = 5_000_000_000L;
  private static final long MAX_SPACING_NANOS = 3_600_000_000_000L;

  private final SnapshotFiles files;
  private final NodeEnvironment environment;
  private final long bytesPerSecond;
  private final Consumer<Consumer<SnapshotOutcome>> requestSnapshot;

  /// The index that the snapshot must reach.
  private volatile long raiseIndex;

  // Guarded by this.
  private Runnable cancel = () -> {};
  private boolean stopped;

  RaiseSnapshotTimer(
      SnapshotFiles files,
      NodeEnvironment environment,
      long bytesPerSecond,
      Consumer<Consumer<SnapshotOutcome>> requestSnapshot) {
    this.files = files;
    this.environment = environment;
    this.bytesPerSecond = bytesPerSecond;
    this.requestSnapshot = requestSnapshot;
  }

  /// Schedules a snapshot at or after the index. `rank` is the member's position, from 0.
  void onLevelRaised(long index, int rank) {
    double copyNanos = 1e9 * files.newestBytes() / bytesPerSecond;
    long spacing = (long) Math.min(MIN_SPACING_NANOS + copyNanos, MAX_SPACING_NANOS);
    raiseIndex = index;
    // The first member waits too, or a snapshot that the operator requests next would be refused.
    schedule(MIN_SPACING_NANOS + rank * spacing, spacing);
  }

  private synchronized void schedule(long delayNanos, long retryNanos) {
    cancel.run();
    if (!stopped) {
      Executor background = environment.retryingExecutor(NodeEnvironment.Stage.BACKGROUND);
      cancel =
          environment.schedule(
              environment.nanoTime() + delayNanos,
              () -> background.execute(() -> requestIfMissing(retryNanos)));
    }
  }

  private void requestIfMissing(long retryNanos) {
    if (files.keptFull().stream().noneMatch(last -> last.index() >= raiseIndex)) {
      requestSnapshot.accept(outcome -> {
        if (outcome instanceof SnapshotOutcome.NotTaken) {
          schedule(retryNanos, Math.min(2 * retryNanos, MAX_SPACING_NANOS));
        }
      });
    }
  }

  synchronized void stop() {
    stopped = true;
    cancel.run();
  }
}
