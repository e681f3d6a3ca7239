package io.bowline.raft.runtime.log;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.exec.Actor;
import io.bowline.raft.runtime.exec.HaltHandler;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.WakeupTimer;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.TimedEvent;
import io.bowline.raft.storage.RaftStorage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Writes a node's log entries, term and vote to storage (the log stage). Queued entries are
/// combined into one batch with a single fsync.
///
/// Writes are issued in the order in which they were queued, one batch at a time, so a term and
/// vote are durable before any later entry is written (durability.md rules O1, O2). Each iteration
/// issues only one batch, so that other writers on the same executor are not starved.
///
/// While the log grows, the writer also lets the storage record its durable end once in each period
/// (durability.md rule D-c).
///
/// The Raft stage queues writes. The log stage owns the write in progress.
public final class LogWriter extends Actor {
  /// The longest time for which the end of a log stays unrecorded, if the disk keeps up.
  public static final long LOG_END_PERIOD_NANOS = 5_000_000_000L;

  private static final long MAX_GROUP_BYTES = 8 << 20;
  private static final long DISK_SPACE_POLL_NANOS = 200_000_000L;

  /// The state of the storage.
  private enum State {
    IDLE,
    WRITING,
    /// A write failed or the storage threw. No further write is issued (durability.md rule D-e).
    FAILED,
    /// The last write has ended, and the storage stays open for [#afterLastWrite].
    DRAINED,
    CLOSED
  }

  /// The progress of closing the writer.
  private enum CloseState {
    OPEN,
    REQUESTED,
    /// The storage has been asked to fail any write that is waiting for disk space.
    STORAGE_NOTIFIED
  }

  /// Receives the results of writes on behalf of the Raft stage.
  public interface Listener {
    /// Called when all writes up to this one are durable.
    void onDurable(long write);

    /// Called when the disk has finished other work that delays the writes. Must not block.
    void onProgress();

    void onWriteFailed(long write, IOException cause);

    void onDiskSpaceChanged(boolean available);

    /// Called after the entries up to this index have been removed from the log.
    void onCompacted(long index);
  }

  /// A queued write: a term and vote, entries, or a log reset after a snapshot.
  private record Write(
      long number,
      @Nullable Ballot ballot,
      @Nullable EntryBatch entries,
      @Nullable SnapshotMeta snapshot) {}

  private final RaftStorage storage;
  private final BooleanSupplier hasIntactSnapshot;
  private final Listener listener;
  private final HaltHandler node;
  private final boolean runsInline;
  private final long slowCallNanos;
  private final NodeEnvironment environment;
  private final NodeMetrics metrics;
  private final WakeupTimer idleTimer;
  private final WakeupTimer diskSpaceTimer;
  private final WakeupTimer logEndTimer;
  private final ConcurrentLinkedQueue<Write> waiting = new ConcurrentLinkedQueue<>();
  private volatile long commitIndex;
  private volatile boolean diskFull;
  private volatile boolean databaseFull;
  private volatile boolean idleCallRequested;

  /// The index up to which to compact the log, or 0 if no compaction is pending.
  private final AtomicLong compactTo = new AtomicLong();

  /// Like [#compactTo], but also served while a write waits for disk space.
  private final AtomicLong releaseTo = new AtomicLong();

  private volatile CloseState closeState = CloseState.OPEN;
  private volatile Runnable whenClosed = () -> {};
  private volatile Future<?> lastAction = CompletableFuture.completedFuture(null);

  /// Completes after the last write, with whether every queued write has succeeded.
  private final CompletableFuture<Boolean> drained = new CompletableFuture<>();

  /// When the write in progress began, or when its progress was last counted.
  private volatile long progressAtNanos;

  /// How often a write has moved up in a shared log. Written only under the lock of that log.
  private volatile long queueAdvances;

  // Written only by the log stage.
  private volatile State state = State.IDLE;
  private volatile boolean isHousekeeping;
  // Numbers the calls to the storage, so that a late completion of an earlier call can be ignored.
  private volatile long callSequence;
  private volatile long lastSaveSequence;
  private long lastNumber;
  private TimedEvent fsync = TimedEvent.NONE;
  private long groupIndex;
  private long groupBytes;

  public LogWriter(
      RaftStorage storage,
      BooleanSupplier hasIntactSnapshot,
      NodeEnvironment environment,
      Executor executor,
      long idleNanos,
      long electionTimeoutNanos,
      NodeMetrics metrics,
      Listener listener,
      HaltHandler node) {
    super(executor);
    this.storage = storage;
    this.hasIntactSnapshot = hasIntactSnapshot;
    this.runsInline = environment.allowsInlineExecution() && storage.isNonBlocking();
    this.slowCallNanos = electionTimeoutNanos / 10;
    this.environment = environment;
    this.idleTimer = new WakeupTimer(environment, idleNanos, this::startQueuedWrites);
    this.diskSpaceTimer = new WakeupTimer(environment, DISK_SPACE_POLL_NANOS, this::wake);
    // The incarnation is random, so the groups of a host and the replicas of a group take turns.
    long phase = storage.identity().incarnation().low();
    this.logEndTimer = new WakeupTimer(environment, LOG_END_PERIOD_NANOS, phase, this::wake);
    this.metrics = metrics;
    this.listener = listener;
    this.node = node;
  }

  /// Schedules a save of the log's end if one is needed, and subscribes to notifications that the
  /// disk is full or has space again. Call it before the first write. The first notification may
  /// arrive during this call.
  public void start() {
    scheduleLogEndSave(); // recovery may have copied blocks
    storage.onDiskSpace(this::onDiskSpaceChanged);
  }

  private void scheduleLogEndSave() {
    if (closeState == CloseState.OPEN && storage.hasUnsavedLogEnd()) {
      logEndTimer.arm();
    }
  }

  /// Subscribes to failures of a log that this group shares with other groups. If that log has
  /// already failed, the notification may arrive during this call.
  public void watchSharedFailures() {
    storage.onFailure(this::onSharedStorageFailed);
  }

  /// Handles a failure of the log that several groups share, on any thread. If the directory was
  /// fenced (marked as permanently unusable), halts with that reason instead of a write error,
  /// because repairing the disk would not help.
  private void onSharedStorageFailed(IOException cause) {
    String fence = storage.identity().fence();
    if (fence == null) {
      listener.onWriteFailed(0, cause);
    } else {
      node.halt(fence, cause);
    }
  }

  /// Handles a report, on any thread, that the disk is full or has space again. A full disk does
  /// not fail the write; the writer checks periodically until space is freed (durability.md rule
  /// D-e).
  private void onDiskSpaceChanged(@Nullable IOException diskFullCause) {
    diskFull = diskFullCause != null;
    reportDiskSpace();
    scheduleDiskSpaceCheck();
  }

  /// Makes the log accept no entries while the state machine's disk is full. Thread-safe.
  public void onDatabaseSpaceChanged(boolean available) {
    databaseFull = !available;
    reportDiskSpace();
  }

  /// Synchronized, so that the last report reflects the last change of either disk.
  private synchronized void reportDiskSpace() {
    listener.onDiskSpaceChanged(hasSpace());
  }

  private void scheduleDiskSpaceCheck() {
    if (diskFull && closeState == CloseState.OPEN) {
      diskSpaceTimer.arm();
    }
  }

  /// Queues a term and vote. The Raft stage queues writes in sequence order and then calls
  /// [#startQueuedWrites].
  public void saveTermAndVote(long write, Ballot ballot) {
    waiting.add(new Write(write, ballot, null, null));
  }

  public void append(long write, EntryBatch entries) {
    waiting.add(new Write(write, null, entries, null));
  }

  /// Queues a reset that discards the log and restarts it after the snapshot.
  public void resetAfterSnapshot(long write, SnapshotMeta snapshot) {
    waiting.add(new Write(write, null, null, snapshot));
  }

  /// Starts the queued writes. If the storage's write calls never block, they run on the calling
  /// thread. Closing may block, so it always runs on the executor.
  public void startQueuedWrites() {
    if (runsInline && closeState == CloseState.OPEN) {
      wakeOnCallingThread();
    } else {
      wake();
    }
  }

  /// Sets the commit index to record with the next log write or when idle, as a hint for recovery.
  /// It must be locally durable (durability.md rule O5).
  public void setCommitIndex(long index) {
    commitIndex = index;
    if (closeState == CloseState.OPEN) {
      idleTimer.arm();
    }
  }

  /// Requests compaction up to an index that a snapshot covers. Thread-safe.
  public void compact(long upTo) {
    compactTo.accumulateAndGet(upTo, Math::max);
    wake();
  }

  /// Like [#compact], for retained entries whose space a blocked write may need. No queued write
  /// may touch them, so they must be committed and durable in this log. Thread-safe.
  public void release(long upTo) {
    releaseTo.accumulateAndGet(upTo, Math::max);
    compact(upTo);
  }

  /// Whether the log's storage has reported a lack of space. Thread-safe.
  public boolean isDiskFull() {
    return diskFull;
  }

  /// Whether neither the log nor the state machine's database lacks space. Thread-safe.
  public boolean hasSpace() {
    return !diskFull && !databaseFull;
  }

  /// Calls [RaftStorage#idle] before the next write, so that even a busy storage can repair its
  /// files. Thread-safe.
  public void requestIdleCall() {
    idleCallRequested = true;
    wake();
  }

  /// Whether a write is in progress. Thread-safe.
  public boolean isWriting() {
    return state == State.WRITING;
  }

  /// Handles a report, on any thread, that the write in progress has moved up in the queue of a
  /// shared log. That queue can be seconds long, and a write has not stalled while it moves.
  public void onQueueAdvanced() {
    if (reportProgressIfSlow()) {
      long advances = queueAdvances + 1;
      queueAdvances = advances;
    }
  }

  /// Reports that the disk has finished other work, or the core would take the wait of its own
  /// writes for a stall. The core is told only if such a write waits, because the report would wake
  /// a quiescent group. Returns false, and does nothing, if the wait was too short to matter.
  private boolean reportProgressIfSlow() {
    long now = environment.nanoTime();
    if (now - progressAtNanos < slowCallNanos) {
      return false;
    }
    progressAtNanos = now;
    if (!isHousekeeping || !waiting.isEmpty()) {
      listener.onProgress();
    }
    return true;
  }

  /// A number that rises with each storage call, and while a call moves up. Thread-safe.
  public long progress() {
    return callSequence + queueAdvances;
  }

  /// Whether the latest storage call is a save of the log's end. Thread-safe.
  public boolean isSavingLogEnd() {
    return callSequence == lastSaveSequence;
  }

  /// Closes the storage after the queued writes, and then runs `whenClosed`.
  public void close(Runnable whenClosed) {
    this.whenClosed = whenClosed;
    closeState = CloseState.REQUESTED;
    wake();
  }

  /// Runs the action after the last write of a closing log, and tells it whether all have
  /// succeeded. A storage that is still open stays so, and keeps its lock, until the action has
  /// ended. Thread-safe.
  public CompletableFuture<?> afterLastWrite(Consumer<Boolean> action, Executor executor) {
    CompletableFuture<?> ended = drained.thenAcceptAsync(action, executor);
    lastAction = ended;
    return ended.whenComplete((_, _) -> wake());
  }

  @Override
  public boolean hasWork() {
    return switch (state) {
      case CLOSED -> false; // ignore timers that fire after the close
      case DRAINED -> lastAction.isDone();
      case WRITING -> diskSpaceTimer.isDue() || closeState == CloseState.REQUESTED;
      case IDLE, FAILED ->
          !waiting.isEmpty()
              || diskSpaceTimer.isDue()
              || idleTimer.isDue()
              || logEndTimer.isDue()
              || idleCallRequested
              || compactTo.get() > 0
              || closeState != CloseState.OPEN;
    };
  }

  @Override
  public void runIteration() {
    if (diskSpaceTimer.resetIfDue() && closeState == CloseState.OPEN) {
      long upTo = releaseTo.getAndSet(0);
      if (upTo > 0 && diskFull && state == State.WRITING) {
        compactStorage(upTo);
      }
      storage.retryAllocation();
      // No notification arrives if the disk is still full.
      scheduleDiskSpaceCheck(); // the storage reports only changes, so keep polling
    }
    if (closeState == CloseState.REQUESTED) {
      closeState = CloseState.STORAGE_NOTIFIED;
      storage.stopWaitingForSpace();
    }
    if (state == State.IDLE || state == State.FAILED) {
      startNextOperation();
    }
    if (state == State.DRAINED && lastAction.isDone()) {
      closeStorage();
    }
  }

  private void startNextOperation() {
    if (state == State.FAILED) {
      waiting.clear();
    }
    if (idleCallRequested) {
      idleCallRequested = false;
      if (state == State.IDLE && closeState == CloseState.OPEN) {
        issueHousekeeping(done -> storage.idle(commitIndex, done));
        return;
      }
    }
    // The save overtakes queued writes, because the queue of a busy log is never empty.
    if (logEndTimer.resetIfDue() && state == State.IDLE && closeState == CloseState.OPEN) {
      lastSaveSequence = callSequence + 1;
      issueHousekeeping(storage::saveLogEnd);
      return;
    }
    Write first = waiting.poll();
    if (first != null) {
      write(first);
    } else if (closeState != CloseState.OPEN) {
      drained.complete(state == State.IDLE);
      state = State.DRAINED;
    } else if (compactTo.get() > 0) {
      compact();
    } else if (idleTimer.resetIfDue() && state == State.IDLE) {
      // When idle, append a small marker block. If crash recovery finds it, the previous block
      // must have been durable, so damage there is corruption and not an interrupted write
      // (durability.md rule D-c).
      issueHousekeeping(done -> storage.idle(commitIndex, done));
    }
  }

  /// Issues a write that the core has not requested. Its end counts as progress.
  private void issueHousekeeping(Consumer<Completion> write) {
    progressAtNanos = environment.nanoTime();
    isHousekeeping = true;
    issue(write, this::reportProgressIfSlow);
  }

  /// Compacts the log. Called only when no write is queued.
  private void compact() {
    long upTo = compactTo.getAndSet(0);
    releaseTo.updateAndGet(index -> index <= upTo ? 0 : index);
    if (state == State.IDLE) {
      compactStorage(upTo);
    }
  }

  /// Drops a request whose snapshots were all found corrupt while it waited, because the log may
  /// now be the only copy of its entries. The next snapshot makes a new request.
  private void compactStorage(long upTo) {
    if (hasIntactSnapshot.getAsBoolean()) {
      storage.compact(upTo);
      listener.onCompacted(storage.compactedIndex());
    }
  }

  private void closeStorage() {
    state = State.CLOSED;
    idleTimer.cancel();
    diskSpaceTimer.cancel();
    logEndTimer.cancel();
    try {
      storage.close();
    } finally {
      whenClosed.run();
    }
  }

  /// Issues a write. Consecutive appends are combined; other writes are issued alone.
  private void write(Write first) {
    long started = environment.nanoTime();
    progressAtNanos = started;
    isHousekeeping = false;
    lastNumber = first.number();
    fsync = metrics.begin(TimedEvent.Kind.FSYNC);
    groupIndex = 0;
    groupBytes = 0;
    Ballot ballot = first.ballot();
    if (ballot != null) {
      issue(done -> storage.saveBallot(ballot, done), () -> onWritten(started));
      return;
    }
    SnapshotMeta snapshot = first.snapshot();
    if (snapshot != null) {
      issue(done -> storage.resetAfter(snapshot, done), () -> onWritten(started));
      return;
    }
    List<EntryBatch> group = new ArrayList<>();
    long bytes = 0;
    for (EntryBatch next = first.entries(); next != null; next = pollAppendIfFits(bytes)) {
      bytes += next.byteLength();
      group.add(next);
      groupIndex = next.isEmpty() ? groupIndex : next.lastIndex();
    }

    groupBytes = bytes;
    metrics.countWrittenBytes(bytes);
    issue(done -> storage.append(group, commitIndex, done), () -> onWritten(started));
  }

  /// Dequeues the next append if it still fits into the combined disk write, which holds `bytes` so
  /// far. Otherwise returns null.
  private @Nullable EntryBatch pollAppendIfFits(long bytes) {
    Write next = waiting.peek();
    EntryBatch entries = next == null ? null : next.entries();
    if (next == null || entries == null || bytes + entries.byteLength() > MAX_GROUP_BYTES) {
      return null;
    }
    waiting.remove();
    lastNumber = next.number();
    return entries;
  }

  private void onWritten(long started) {
    fsync.end(groupIndex, groupBytes);
    metrics.recordFsync(environment.nanoTime() - started);
    metrics.setLogBytes(storage.logBytes());
    if (closeState == CloseState.OPEN) {
      // If the timer fired during this write, the log was not idle.
      idleTimer.resetIfDue();
      idleTimer.arm();
    }
    listener.onDurable(lastNumber);
  }

  /// Starts a write to the storage, and runs `durable` when it succeeds. The storage must either
  /// throw or report completion exactly once. It reports on the log stage, during this call or in a
  /// later task.
  private void issue(Consumer<Completion> write, Runnable durable) {
    long issued = nextCall();
    state = State.WRITING;
    write.accept(failure -> {
      if (issued != callSequence) {
        return;
      }
      if (failure == null) {
        durable.run();
        scheduleLogEndSave();
      } else {
        listener.onWriteFailed(lastNumber, failure);
      }
      state = failure == null ? State.IDLE : State.FAILED;
      if (hasWork()) {
        startQueuedWrites();
      }
    });
  }

  private long nextCall() {
    long next = callSequence + 1;
    callSequence = next;
    return next;
  }

  /// Halts the node and ignores any late completion of the write in progress.
  @Override
  public void onFailure(Throwable cause) {
    nextCall();
    state = state == State.CLOSED ? State.CLOSED : State.FAILED;
    node.halt(
        "the log stage threw "
            + cause
            + ": the files keep their last durable state; restart the process",
        cause);
  }
}
