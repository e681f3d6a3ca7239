package io.bowline.raft.runtime.observe;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.model.SnapshotWork.Kind;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Tracks a node's newest snapshot and its snapshot operations in progress, for status queries.
/// Logs the progress of long operations every ten seconds. Thread-safe.
public final class SnapshotProgress {

  private static final long LOG_INTERVAL_NANOS = 10_000_000_000L;

  /// Describes the node's newest snapshot. `tookNanos` is how long it took to create, or 0 if this
  /// process did not create it.
  public record Newest(long index, long bytes, long atNanos, long tookNanos) {}

  /// One snapshot operation, which is listed as in progress until [#end].
  public final class Operation {
    private final Kind kind;
    private final @Nullable NodeId peer;
    private final long index;
    private volatile long total;
    private volatile long done; // written by one thread at a time
    private long lastLoggedBytes;

    /// Whether the shared timer was already running at the start, and so first fires too early.
    private volatile boolean skipsNextLog;

    private volatile boolean isStalled;

    Operation(Kind kind, @Nullable NodeId peer, long index, long total) {
      this.kind = kind;
      this.peer = peer;
      this.index = index;
      this.total = total;
    }

    /// Wraps an I/O throttle so that the bytes passing through it count as this operation's
    /// progress.
    public SnapshotPace tracking(SnapshotPace next) {
      return bytes -> {
        long sum = done + bytes;
        done = sum;
        next.moved(bytes);
      };
    }

    /// Counts from zero again, for a second pass over a file whose size is now known.
    public void restart(long totalBytes) {
      done = 0;
      total = totalBytes;
    }

    /// Sets the number of bytes transferred. The operation ends when it reaches the total.
    public void setTransferredBytes(long bytes) {
      done = bytes;
      if (bytes < total) {
        operations.add(this);
        scheduleLog();
      } else {
        end();
      }
    }

    /// The file's size if it is known, and otherwise the bytes so far.
    public long size() {
      return total == 0 ? done : total;
    }

    public void end() {
      operations.remove(this);
    }

    private SnapshotWork status() {
      long size = total;
      return new SnapshotWork(kind, peer, index, size == 0 ? done : Math.min(done, size), size);
    }

    private void logProgress() {
      if (skipsNextLog) {
        skipsNextLog = false;
        return;
      }
      long now = done;
      isStalled = false;
      String what = "snapshot: " + kind.name().toLowerCase(Locale.ROOT);
      if (now == lastLoggedBytes && peer != null) {
        end(); // Remove the stalled operation from the status. It is listed again if it resumes.
      } else if (now == lastLoggedBytes) {
        String stall = what + " has made no progress for 10 s";
        log.warn(null, stall, "index", index, "done", now);
        failures.record(Work.SNAPSHOT_PROGRESS, stall);
        isStalled = true;
      } else {
        log.info(what, "index", index, "peer", peer, "done", now, "total", total);
      }
      lastLoggedBytes = now;
    }
  }

  private final NodeEnvironment environment;
  private final FailureTracker failures;
  private final GuardedLogger log;
  private final NodeEventListener events;
  private final BiConsumer<RaftEvent.Kind, String> feed;
  private final CopyOnWriteArraySet<Operation> operations = new CopyOnWriteArraySet<>();
  private volatile @Nullable Newest newest;
  private volatile long lastPauseNanos;
  private volatile OptionalLong databaseBytes = OptionalLong.empty();
  private Runnable cancel = () -> {};
  private boolean logScheduled;
  private boolean stopped;

  public SnapshotProgress(
      NodeEnvironment environment,
      FailureTracker failures,
      NodeEventListener events,
      BiConsumer<RaftEvent.Kind, String> feed) {
    this.feed = feed;
    this.failures = failures;
    this.environment = environment;
    this.log = environment.log(SnapshotProgress.class);
    this.events = events;
  }

  /// Starts tracking an operation. `total` is its size in bytes, or 0 if unknown.
  public synchronized Operation begin(Kind kind, @Nullable NodeId peer, long index, long total) {
    Operation begun = new Operation(kind, peer, index, total);
    begun.skipsNextLog = logScheduled;
    operations.add(begun);
    scheduleLog();
    return begun;
  }

  /// Whether a snapshot is being written.
  public boolean isTaking() {
    return operations.stream().anyMatch(operation -> operation.kind == Kind.TAKING);
  }

  /// The size so far of the snapshot that is being written, or 0.
  public long takingBytes() {
    return operations.stream()
        .filter(operation -> operation.kind == Kind.TAKING)
        .mapToLong(Operation::size)
        .sum();
  }

  private synchronized void scheduleLog() {
    if (!logScheduled && !stopped && !operations.isEmpty()) {
      logScheduled = true;
      cancel =
          environment.schedule(
              environment.nanoTime() + LOG_INTERVAL_NANOS,
              () ->
                  environment
                      .retryingExecutor(NodeEnvironment.Stage.BACKGROUND)
                      .execute(this::logProgress));
    }
  }

  private void logProgress() {
    operations.forEach(Operation::logProgress);
    if (operations.stream().noneMatch(operation -> operation.isStalled)) {
      failures.clear(Work.SNAPSHOT_PROGRESS);
    }
    synchronized (this) {
      logScheduled = false;
    }
    scheduleLog();
  }

  /// Records the newest usable snapshot on disk. An index of 0 means that there is none.
  public synchronized void setNewest(long index, long bytes) {
    Newest known = newest;
    if (index == 0) {
      newest = null;
    } else if (known == null || known.index() != index || known.bytes() != bytes) {
      newest = new Newest(index, bytes, environment.nanoTime(), 0);
    }
  }

  public void onTaken(long index, long bytes, long tookNanos) {
    synchronized (this) {
      Newest known = newest;
      if (known == null || known.index() <= index) {
        newest = new Newest(index, bytes, environment.nanoTime(), tookNanos);
      }
    }
    events.snapshotTaken(index, bytes);
    feed.accept(RaftEvent.Kind.SNAPSHOT, "taken at index " + index + ", " + bytes + " bytes");
  }

  public void onRestored(long index, long bytes) {
    events.stateRestored(index);
    feed.accept(RaftEvent.Kind.SNAPSHOT, "restored at index " + index + ", " + bytes + " bytes");
  }

  /// The newest snapshot; null if there is none.
  public @Nullable Newest newest() {
    return newest;
  }

  /// Records how long the apply stage wrote the latest snapshot, or 0 for an isolated view.
  public void setLastPauseNanos(long nanos) {
    lastPauseNanos = nanos;
  }

  public long lastPauseNanos() {
    return lastPauseNanos;
  }

  /// Records the estimated size of a full snapshot of a state machine that can sync.
  public void setDatabaseBytes(long bytes) {
    databaseBytes = OptionalLong.of(bytes);
  }

  /// The last value given to [#setDatabaseBytes], if any.
  public OptionalLong databaseBytes() {
    return databaseBytes;
  }

  /// The operations in progress.
  public List<SnapshotWork> inProgress() {
    return operations.stream().map(Operation::status).toList();
  }

  /// Stops logging progress.
  public synchronized void stop() {
    stopped = true;
    cancel.run();
  }
}
