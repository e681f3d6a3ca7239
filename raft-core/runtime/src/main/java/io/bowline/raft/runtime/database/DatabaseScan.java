package io.bowline.raft.runtime.database;

import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.state.Applier;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// One pass of the scrubber over a database, which makes the database verify its own checksums.
///
/// 1. The apply stage reads Bowline's records, and obtains the scrubbing view.
/// 2. The `STATE` executor writes that view to nowhere, at the scrubber's rate.
///
/// A storage error goes to [DatabaseDamage]. The view may hold resources of the database, so a
/// restore or a close first calls [#abandon]. Thread-safe.
public final class DatabaseScan {
  /// The scan pauses after this many bytes, and notices there that it was abandoned.
  private static final int STEP_BYTES = 16 << 10;

  private final GuardedEnvironment environment;
  private final DatabaseDamage damage;
  private final SnapshotThrottle throttle;

  /// The reading of the open view, until a thread takes it.
  private final AtomicReference<@Nullable Runnable> queuedTask = new AtomicReference<>();

  /// Completes when the scan has ended, and its view is closed.
  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

  /// Whether the scan has begun or was abandoned before. Written under the lock.
  private volatile boolean claimed;

  private volatile long bytesRead;

  DatabaseScan(GuardedEnvironment environment, DatabaseDamage damage, long bytesPerSecond) {
    this.environment = environment;
    this.damage = damage;
    this.throttle = new SnapshotThrottle(environment, bytesPerSecond, () -> true);
  }

  public boolean hasEnded() {
    return ended.isDone();
  }

  public long bytesRead() {
    return bytesRead;
  }

  /// Whether the scan waits for the apply stage to call [#begin].
  boolean isWaiting() {
    return !claimed;
  }

  boolean hasOpenView() {
    return claimed && !hasEnded();
  }

  private synchronized boolean tryClaim() {
    boolean wasWaiting = !claimed;
    claimed = true;
    return wasWaiting;
  }

  /// Starts the scan if it is waiting. Called by the apply stage, between batches.
  void begin(Applier applier, Applier.Durable database) {
    if (claimed || !tryClaim()) {
      return;
    }
    Applier.Captured view;
    try {
      var _ = database.stored();
      view = applier.scrubbingView();
    } catch (Exception | Error e) {
      onFailure(e);
      ended.complete(null);
      return;
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's scrubbingView");
    }
    queuedTask.set(() -> read(view));
    environment.executor(Stage.STATE).execute(this::runQueuedTask);
  }

  private void runQueuedTask() {
    Runnable task = queuedTask.getAndSet(null);
    if (task != null) {
      task.run();
    }
  }

  private void read(Applier.Captured view) {
    try (view) {
      throttle.requireRunning();
      view.writeTo(new PacedSink());
    } catch (Throwable e) {
      onFailure(e);
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's scrubbing view");
      ended.complete(null);
    }
  }

  private void onFailure(Throwable cause) {
    if (!throttle.isStopped() && !damage.onReadFailed(cause)) {
      environment.guard().reportException("the scrubbing of the database", cause);
    }
  }

  /// Ends the scan early, and runs the action once its view is closed.
  public void abandon(Runnable then) {
    throttle.stop();
    if (tryClaim()) {
      ended.complete(null);
    } else if (queuedTask.get() != null) {
      // The task now fails at once, so it need not wait for the snapshots of other groups.
      environment.executor(Stage.APPLY).execute(this::runQueuedTask);
    }
    var _ = ended.thenRun(then);
  }

  /// Discards the bytes, and pauses to keep the rate.
  private final class PacedSink extends OutputStream {
    private long unpaced;

    @Override
    public void write(int value) throws IOException {
      count(1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      count(length);
    }

    private void count(int bytes) throws IOException {
      for (unpaced += bytes; unpaced >= STEP_BYTES; unpaced -= STEP_BYTES) {
        throttle.moved(STEP_BYTES);
        long total = bytesRead + STEP_BYTES;
        bytesRead = total;
      }
    }
  }
}
