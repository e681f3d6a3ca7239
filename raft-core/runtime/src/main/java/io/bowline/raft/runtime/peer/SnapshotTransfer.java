package io.bowline.raft.runtime.peer;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.Effect;
import io.bowline.raft.core.Input;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotWork.Kind;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/// Sends and receives snapshots. The sender reads one chunk per transfer at a time, and the
/// receiver queues chunks and stores them in order. The sending leader retries after any failure.
///
/// Called by the Raft stage; disk I/O runs on the background and `RESTORE` executors. The lock of
/// [#queue] guards the receiving state, and this object's lock the cleanup timer.
public final class SnapshotTransfer {
  /// Bounds the number of small chunks. The mailbox's limits bound the queued bytes.
  private static final int MAX_QUEUED_CHUNKS = 1_024;

  /// How often reading or writing may fail or stall before a new learner gets the log instead.
  private static final int MAX_FRESH_SNAPSHOT_ATTEMPTS = 3;

  private record QueuedChunk(Effect.StoreSnapshot from, Message.SnapshotChunk chunk) {}

  private final @Nullable SnapshotFiles files;
  private final @Nullable SnapshotSender sender;
  private final NodeEnvironment environment;
  private final Executor background;
  private final Executor restoreExecutor;
  private final SnapshotThrottle throttle;
  private final SnapshotProgress progress;
  private final long maxPinnedLogBytes;
  private final UserCodeGuard guard;
  private final Runnable onReceived;
  private final LongSupplier window;
  private final Consumer<ReplicationIoResult> raftStage;
  private final Consumer<Consumer<CoreStatus>> coreStatus;

  /// Received chunks. While there are any, exactly one background task stores the first.
  private final ArrayDeque<QueuedChunk> queue = new ArrayDeque<>(0);

  private volatile long queuedBytes;

  /// Set while a received snapshot is being verified. The queue is empty meanwhile.
  private volatile boolean isVerifying;

  /// The snapshot being received. Accessed only by the task that stores a chunk.
  private @Nullable SnapshotId incomingId;

  private SnapshotProgress.@Nullable Operation incomingOperation;

  private volatile long storedAt;
  private volatile long failedAt;
  private Runnable cancelCleanup = () -> {};
  private boolean cleanupScheduled;
  private boolean stopped;

  /// Creates the instance. Background threads use `raftStage` to pass results back to the node's
  /// event loop, and `coreStatus` to ask it for its status. `files` is null if the state machine
  /// does not support snapshots. `window` supplies the unacknowledged bytes that a leader may send.
  public SnapshotTransfer(
      NodeId self,
      @Nullable SnapshotFiles files,
      GuardedEnvironment nodeEnvironment,
      RuntimeConfig config,
      SnapshotThrottle throttle,
      SnapshotProgress progress,
      Runnable takeSnapshot,
      Runnable onReceived,
      LongSupplier window,
      Consumer<ReplicationIoResult> raftStage,
      Consumer<Consumer<CoreStatus>> coreStatus) {
    this.environment = nodeEnvironment;
    this.background = nodeEnvironment.executor(NodeEnvironment.Stage.BACKGROUND);
    this.restoreExecutor = nodeEnvironment.executor(NodeEnvironment.Stage.RESTORE);
    this.guard = nodeEnvironment.guard();
    this.throttle = throttle;
    this.progress = progress;
    this.maxPinnedLogBytes = config.maxPinnedLogBytes();
    this.files = files;
    this.sender =
        files == null
            ? null
            : new SnapshotSender(self, files, nodeEnvironment, progress, takeSnapshot);
    this.onReceived = onReceived;
    this.window = window;
    this.raftStage = raftStage;
    this.coreStatus = coreStatus;
    this.failedAt = environment.nanoTime() - SnapshotSender.IDLE_TIMEOUT_NANOS;
  }

  // ---- sending

  /// Reads a chunk in the background, and passes it to the Raft stage when the rate limit allows.
  public void send(Effect.SendSnapshot request) {
    Runnable reading =
        () -> {
          Message.SnapshotChunk chunk = read(request);
          ReplicationIoResult result = new ReplicationIoResult.ChunkRead(request, chunk);
          long pause = chunk == null ? 0 : throttle.pauseNanos(chunk.bytes().length());
          if (pause == 0) {
            raftStage.accept(result);
          } else {
            Runnable _ =
                environment.schedule(
                    environment.nanoTime() + pause, () -> raftStage.accept(result));
          }
          if (chunk == null && request.minSnapshotIndex() > 0 && keepsFailingToProvide()) {
            raftStage.accept(new ReplicationIoResult.CoreInput(new Input.PeerSnapshotFailed()));
          }
        };
    scheduleCleanup();
    try {
      background.execute(reading);
    } catch (RuntimeException e) { // the core retries after a failed send
      guard.reportFailure("the background executor rejected a snapshot read; will retry", e);
      raftStage.accept(new ReplicationIoResult.ChunkRead(request, null));
    }
  }

  /// The core cannot tell an unreadable snapshot or a hung writer from a long write.
  private boolean keepsFailingToProvide() {
    return guard.failures().current().stream()
        .filter(failure -> failure.attempts() >= MAX_FRESH_SNAPSHOT_ATTEMPTS)
        .map(FailureTracker.Failure::work)
        .anyMatch(work -> work == Work.SNAPSHOT_SEND || work == Work.SNAPSHOT_PROGRESS);
  }

  private Message.@Nullable SnapshotChunk read(Effect.SendSnapshot request) {
    SnapshotSender from = sender;
    if (from == null || throttle.isStopped()) {
      return null;
    }
    try {
      return from.nextChunk(request);
    } catch (IOException | RuntimeException | Error e) { // the core awaits a result in every case
      onFailure(
          Work.SNAPSHOT_SEND,
          "failed to read a snapshot for " + request.to().id() + "; will retry",
          e);
      return null;
    }
  }

  // ---- receiving

  /// Returns the size of the chunks that wait to be stored. Thread-safe.
  public long queuedBytes() {
    return queuedBytes;
  }

  /// Queues a received chunk. If it has to be dropped, the leader resends it.
  public void store(Effect.StoreSnapshot from, Message.SnapshotChunk chunk) {
    SnapshotFiles into = files;
    if (into == null) {
      onFailure(
          Work.SNAPSHOT_RECEIVE,
          "the leader sent a snapshot, but the state machine cannot be restored: "
              + "implement Snapshottable",
          new IOException("dropped"));
      return;
    }
    boolean isFirst;
    synchronized (queue) {
      if (isVerifying || queue.size() >= MAX_QUEUED_CHUNKS) {
        return;
      }
      isFirst = queue.isEmpty();
      queue.add(new QueuedChunk(from, chunk));
      queuedBytes += chunk.bytes().length();
    }
    storedAt = environment.nanoTime();
    scheduleCleanup();
    if (isFirst) {
      scheduleStore(into, new QueuedChunk(from, chunk));
    }
  }

  private void scheduleStore(SnapshotFiles into, QueuedChunk first) {
    try {
      background.execute(() -> storeFirst(into, first.from(), first.chunk()));
    } catch (RuntimeException e) {
      clearQueue();
      guard.reportFailure(
          "the background executor rejected a snapshot chunk; the leader will resend it", e);
    }
  }

  /// Stores one chunk per task, so that the host's other groups get their turn at the executor.
  private void storeFirst(
      SnapshotFiles into, Effect.StoreSnapshot from, Message.SnapshotChunk chunk) {
    long offset;
    try {
      offset = into.store(chunk, throttle.forRecovery());
      recordProgress(from, chunk, offset);
    } catch (IOException | RuntimeException | Error e) { // the queue must not stay blocked
      clearQueue();
      onFailure(
          Work.SNAPSHOT_RECEIVE,
          "failed to store a snapshot chunk; the leader will resend it, and the old state stays"
              + " until the whole snapshot is verified",
          e);
      return;
    }
    boolean isComplete = offset == chunk.size();
    QueuedChunk next = removeFirst(isComplete);
    // The reply comes after the removal, because it makes the Raft stage release the chunk's bytes.
    raftStage.accept(
        new ReplicationIoResult.CoreInput(
            new Input.SnapshotStored(
                from.from(),
                from.term(),
                from.replication(),
                chunk.id(),
                offset,
                window.getAsLong())));
    if (isComplete) {
      restoreExecutor.execute(() -> complete(into, from, chunk));
    } else if (next != null) {
      scheduleStore(into, next);
    }
  }

  /// Removes the stored chunk from the queue, and returns the next one to store, or null.
  private @Nullable QueuedChunk removeFirst(boolean isComplete) {
    synchronized (queue) {
      queuedBytes -= queue.remove().chunk().bytes().length();
      isVerifying = isComplete;
      if (isComplete) {
        clearQueue();
      }
      return queue.peek();
    }
  }

  private void clearQueue() {
    synchronized (queue) {
      queue.clear();
      queuedBytes = 0;
    }
  }

  private void recordProgress(Effect.StoreSnapshot from, Message.SnapshotChunk chunk, long offset) {
    SnapshotProgress.Operation known = incomingOperation;
    if (known == null || !chunk.id().equals(incomingId)) {
      if (known != null) {
        known.end();
      }
      incomingId = chunk.id();
      known = progress.begin(Kind.RECEIVING, from.from().id(), chunk.last().index(), chunk.size());
      incomingOperation = known;
    }
    known.setTransferredBytes(offset);
  }

  /// Verifies a fully received snapshot, which can be slow, and then reports it to the core.
  private void complete(
      SnapshotFiles into, Effect.StoreSnapshot from, Message.SnapshotChunk chunk) {
    SnapshotProgress.Operation work =
        progress.begin(Kind.RECEIVING, from.from().id(), chunk.last().index(), chunk.size());
    try {
      SnapshotMeta verified;
      try {
        verified = into.complete(chunk.id(), work.tracking(throttle.forRecovery()));
      } finally {
        work.end();
      }
      if (verified == null) {
        recordFailure(
            Work.SNAPSHOT_RECEIVE, "discarded the leader's snapshot; the log has the cause");
      } else {
        guard.failures().clear(Work.SNAPSHOT_RECEIVE);
        raftStage.accept(
            new ReplicationIoResult.CoreInput(
                new Input.SnapshotReceived(
                    from.from(), from.term(), from.replication(), verified)));
        onReceived.run();
      }
    } finally {
      isVerifying = false;
    }
  }

  // ---- failures

  private void onFailure(Work work, String message, Throwable cause) {
    if (cause instanceof IOException && throttle.isStopped()) {
      return; // A stopping node aborts its snapshot I/O and closes the files.
    }
    recordFailure(work, message + ": " + FailureTracker.describe(cause));
    guard.reportFailure(message, cause);
  }

  /// Nothing announces that a retry is no longer needed, so the last cleanup clears the failure.
  private void recordFailure(Work work, String error) {
    failedAt = environment.nanoTime();
    guard.failures().record(work, error);
    scheduleCleanup();
  }

  // ---- cleanup

  /// Schedules a cleanup, so that finished or abandoned snapshot transfers release their files and
  /// memory and no longer hold back log compaction.
  private synchronized void scheduleCleanup() {
    if (!cleanupScheduled && !stopped) {
      cleanupScheduled = true;
      cancelCleanup =
          environment.schedule(
              environment.nanoTime() + SnapshotSender.IDLE_TIMEOUT_NANOS,
              () -> background.execute(this::cleanUp));
    }
  }

  private void cleanUp() {
    SnapshotSender from = sender;
    if (from == null || !from.keepsNeededTransfers()) {
      closeIdleTransfers();
      return;
    }
    coreStatus.accept(status ->
        background.execute(() -> {
          from.onReplicationStatus(status.peers());
          closeIdleTransfers();
        }));
  }

  private void closeIdleTransfers() {
    SnapshotSender from = sender;
    boolean active = from != null && from.closeIdleTransfers();
    if (environment.nanoTime() - storedAt < SnapshotSender.IDLE_TIMEOUT_NANOS) {
      active = true;
    } else if (files != null) {
      files.suspendReceiving();
    }
    synchronized (this) {
      cleanupScheduled = false;
    }
    if (active || environment.nanoTime() - failedAt < SnapshotSender.IDLE_TIMEOUT_NANOS) {
      scheduleCleanup();
    } else {
      guard.failures().clear(Work.SNAPSHOT_SEND);
      guard.failures().clear(Work.SNAPSHOT_RECEIVE);
    }
  }

  // ---- log retention

  /// Returns the index up to which the log may be compacted. A transfer pins the entries after its
  /// snapshot, because the receiver would otherwise need another snapshot immediately. Transfers
  /// that pin too much are aborted. The log after the older retained snapshot does not count,
  /// because an abort would not free it.
  public long compactableIndex(SnapshotFiles files, LongUnaryOperator logBytesAfter) {
    SnapshotSender open = sender;
    if (open != null) {
      var _ = open.closeIdleTransfers();
    }
    // The pinned log grows with the time that a transfer takes, and so with the state. A fixed
    // limit would therefore allow a large state no pinned log at all.
    List<EntryId> full = files.keptFull();
    long limit =
        Math.max(maxPinnedLogBytes, full.isEmpty() ? 0 : 2 * files.bytesOf(full.getFirst()));
    long retained = files.retainedFrom();
    long needed = files.neededFrom();
    while (open != null
        && needed < retained
        && logBytesAfter.applyAsLong(needed) - logBytesAfter.applyAsLong(retained) > limit) {
      NodeId abortedPeer = open.abortTransfer(needed);
      if (abortedPeer == null) {
        break;
      }
      onFailure(
          Work.SNAPSHOT_SEND,
          "a snapshot transfer pinned more than "
              + limit
              + " bytes of log (maxPinnedLogBytes, or twice the snapshot's size) and was aborted; "
              + abortedPeer
              + " will be sent another snapshot later",
          new IOException("snapshot transfer aborted"));
      needed = files.neededFrom();
    }
    return needed;
  }

  /// Cancels the cleanup timer and closes the outgoing transfers.
  public void stop() {
    synchronized (this) {
      stopped = true;
      cancelCleanup.run();
    }
    SnapshotSender open = sender;
    if (open != null) {
      background.execute(open::close);
    }
  }
}
