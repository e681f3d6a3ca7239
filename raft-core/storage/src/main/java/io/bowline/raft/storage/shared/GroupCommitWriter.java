package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.storage.shared.format.BlockBuilder;
import io.bowline.raft.storage.shared.format.BlockHeader;
import io.bowline.raft.threads.DeferredWakeups;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Combines the pending writes of all Raft groups that share a log into one block with one fsync.
/// Only one block is written at a time, so a slow disk occupies only one thread.
///
/// Each block's header records which earlier blocks were fsynced. A block is called *proven* once
/// such a header is itself durable. If a proven block is damaged, recovery reports corruption
/// instead of dropping it as an interrupted write.
///
/// Writes are performed in FIFO order, with two exceptions. A vote [goes
/// first][PendingWrite#goingFirst]. On a full disk, ordinary writes wait, while those that may [use
/// the reserve][PendingWrite#usingReserve] go ahead.
///
/// Thread-safe. Callers' threads never touch the segment file, because interrupting one of them
/// would close the file for all groups.
public final class GroupCommitWriter {
  /// The size up to which queued writes are combined into one block. It limits how long one group
  /// waits for the data of others. A single write may be larger.
  private static final int MAX_BLOCK_BYTES = 4 << 20;

  /// Receives events that affect all groups. Must not block.
  interface Listener {
    void onFreeSpaceChanged(@Nullable IOException spaceShortage);

    void failed(IOException cause);

    /// A block has been fsynced.
    void onDurable();

    /// The log has grown.
    void written();
  }

  private final ActiveSegment segment;
  private final Executor executor;
  private final Executor blockingExecutor;
  private final Listener listener;
  private final Runnable flush = this::flush;

  /// Serializes writes to the log. It stays held during a blocking fsync, because the kernel would
  /// report a write error to only one of two concurrent fsyncs.
  private final ReentrantLock lock = new ReentrantLock(true);

  private final AtomicBoolean flushScheduled = new AtomicBoolean();
  private final Deque<PendingWrite> waiting = new ConcurrentLinkedDeque<>();
  private final Queue<PendingWrite> completed = new ConcurrentLinkedQueue<>();
  private final Set<Incarnation> closingReplicas = ConcurrentHashMap.newKeySet();
  private volatile boolean needsProofBlock;

  /// Whether a flush may achieve something although the disk is full.
  private volatile boolean flushDespiteShortage;

  /// The approximate space that writes of replicas have taken. Written only under the lock.
  private volatile long replicaBytes;

  /// The highest block whose fsync has returned. Written only under the lock.
  private volatile long durableBlock;

  private volatile long provenBlock;
  private volatile @Nullable IOException spaceShortage;
  private volatile @Nullable IOException failure;

  // Guarded by the lock.
  private final List<PendingWrite> written = new ArrayList<>();
  private final List<PendingWrite> batch = new ArrayList<>();
  private boolean fsyncInFlight;

  GroupCommitWriter(
      ActiveSegment segment, Executor executor, Executor blockingExecutor, Listener listener) {
    this.segment = segment;
    this.executor = executor;
    this.blockingExecutor = blockingExecutor;
    this.listener = listener;
    this.durableBlock = segment.lastBlock();
    // Normally a later block must record that a block was fsynced. At startup, the manifest file
    // already records that for all existing blocks.
    this.provenBlock = durableBlock;
  }

  long durableBlock() {
    return durableBlock;
  }

  boolean isProven(long block) {
    return provenBlock >= block;
  }

  /// Returns how far the log has grown since the start, not counting the cleaner's copies.
  long replicaBytes() {
    return replicaBytes;
  }

  @Nullable IOException spaceShortage() {
    return spaceShortage;
  }

  /// Returns the error that stopped all writes, or null.
  @Nullable IOException failure() {
    return failure;
  }

  // ---- Asynchronous writes

  /// Queues a write without blocking.
  void writeAsync(PendingWrite write) {
    if (write.goesFirst) {
      waiting.addFirst(write);
    } else {
      waiting.add(write);
    }
    if (write.usesReserve || write.failsWhenFull) {
      flushDespiteShortage = true;
    }
    scheduleFlush();
  }

  /// Schedules the task that writes and fsyncs queued records. The task runs even if the queue is
  /// empty, so that it can notice when a full disk has space again.
  void scheduleFlush() {
    if (flushScheduled.compareAndSet(false, true)) {
      try {
        executor.execute(flush);
      } catch (RuntimeException | Error refused) {
        // Clear the flag, so that the next write schedules the flush again.
        flushScheduled.set(false);
        throw refused;
      }
    }
  }

  private void flush() {
    boolean completesLater = false;
    flushDespiteShortage = false;
    lock.lock();
    try {
      BlockHeader block =
          waiting.isEmpty() && !needsProofBlock && spaceShortage == null ? null : writeBlock();
      fsyncInFlight = block != null;
      if (block != null) {
        segment.file().force(error -> onFsyncDone(block, error));
      }
      completesLater = fsyncInFlight;
    } catch (RuntimeException | Error e) {
      onUnexpectedException(e);
    } finally {
      lock.unlock();
      if (!completesLater) {
        finishFlush();
      }
    }
  }

  private void onFsyncDone(BlockHeader block, @Nullable IOException error) {
    boolean isWithinFlush = lock.isHeldByCurrentThread();
    locked(() -> {
      fsyncInFlight = false;
      applyFsyncResult(block, error);
    });
    if (!isWithinFlush) {
      finishFlush();
    }
  }

  /// Runs the callbacks of finished writes, and only then schedules the next flush. Any writes that
  /// the callbacks submit are thus combined into the next block, on the same thread.
  private void finishFlush() {
    try {
      runCompletions();
      listener.written();
    } finally {
      flushScheduled.set(false);
      if (!completed.isEmpty()
          || ((spaceShortage == null || flushDespiteShortage)
              && (needsProofBlock || !waiting.isEmpty()))) {
        scheduleFlush();
      }
    }
  }

  private void runCompletions() {
    DeferredWakeups.run(this::drainCompletions);
  }

  private void drainCompletions() {
    for (PendingWrite write = completed.poll(); write != null; write = completed.poll()) {
      write.done.completed(write.failure);
    }
  }

  /// Makes this replica's writes fail instead of waiting for disk space.
  void stopWaitingForSpace(Incarnation owner) {
    closingReplicas.add(owner);
    if (spaceShortage != null) {
      locked(this::failClosingWrites);
      runCompletions();
    }
  }

  void onReplicaClosed(Incarnation owner) {
    closingReplicas.remove(owner);
  }

  private void failClosingWrites() {
    completeIf(
        write -> !write.usesReserve && write.owner != null && closingReplicas.contains(write.owner),
        new StorageException("the storage was closed while waiting for disk space"));
  }

  /// Returns whether this replica may have unfinished writes.
  boolean isWriting(Incarnation owner) {
    return waiting.stream().anyMatch(write -> owner.equals(write.owner)) || needsProofBlock;
  }

  /// Waits until the data at a log position has been written to the file. The in-memory indexes are
  /// updated while a block is assembled, so a reader can find a position that is not written yet.
  void awaitWritten(long place) {
    if (place >= segment.end()) {
      locked(() -> {});
    }
  }

  /// Returns the number of the block being built. Call only while adding records to it.
  long blockBeingBuilt() {
    return segment.lastBlock() + 1;
  }

  // ---- Blocking writes

  /// Performs this write and earlier queued ones, and waits for the result. Concurrent calls share
  /// their fsyncs. Fails if the disk is full. An interrupt does not end the wait, and stays set.
  public void writeBlocking(PendingWrite write) throws StorageException {
    CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
    write.waiter = ended;
    waiting.add(write.failingWhenFull());
    try {
      // Do not rely on the flush task: its callbacks may need a lock that the caller holds.
      blockingExecutor.execute(() -> writeUntilDone(write));
    } catch (RejectedExecutionException e) {
      locked(() -> completeIf(write::equals, new StorageException("the host is closed", e)));
    }
    ended.join();
    if (write.failure != null) {
      throw StorageException.of("cannot write to the shared log", write.failure);
    }
  }

  /// Like [#writeBlocking], for a replica that is not open, and using the reserve if necessary.
  /// Earlier writes of the replica that wait for space fail, so none of them can follow this one.
  void writeForClosedReplica(Incarnation owner, PendingWrite write) throws StorageException {
    closingReplicas.add(owner);
    try {
      writeBlocking(write.usingReserve());
    } finally {
      closingReplicas.remove(owner);
    }
  }

  private void writeUntilDone(PendingWrite write) {
    locked(() -> {
      while (!write.isDone) {
        BlockHeader block = writeBlock();
        if (block != null) {
          fsyncBlocking(block);
        }
      }
    });
    if (!completed.isEmpty() || needsProofBlock || (spaceShortage == null && !waiting.isEmpty())) {
      scheduleFlush();
    }
  }

  private void fsyncBlocking(BlockHeader block) {
    Completion forced = error -> applyFsyncResult(block, error);
    forced.after(segment.file()::force);
  }

  /// Fails all pending and future writes, because the log can no longer be trusted (durability.md
  /// rule D-e).
  void failAll(IOException cause) {
    locked(() -> fail(cause));
    runCompletions();
  }

  /// Stops all writes. Returns the number of the last durable block, or 0 after a failure.
  long close() {
    lock.lock();
    try {
      long durable = failure == null ? durableBlock : 0;
      failure = new StorageException("the directory is closed");
      completeIf(_ -> true, failure);
      return durable;
    } finally {
      lock.unlock();
      runCompletions();
    }
  }

  // ---- Called with the lock held

  private void locked(Runnable work) {
    lock.lock();
    try {
      work.run();
    } catch (RuntimeException | Error e) {
      onUnexpectedException(e);
    } finally {
      lock.unlock();
    }
  }

  /// Fails the log after an unexpected exception. A block may be half written, and the groups must
  /// halt rather than wait forever.
  private void onUnexpectedException(Throwable cause) {
    fail(new IOException("unexpected exception in the shared log: " + cause, cause));
    if (cause instanceof Error error) { // rethrow an Error for the uncaught exception handler
      runCompletions();
      throw error;
    }
  }

  /// Writes queued records as one block. Returns null if space is short or the log has failed.
  private @Nullable BlockHeader writeBlock() {
    BlockBuilder staging = beginBlock(false);
    if (staging == null && failure == null) {
      staging = beginBlock(true);
    }
    if (staging == null) {
      batch.clear();
      return null;
    }
    long added = 0;
    for (PendingWrite write : batch) {
      // Charge each write a page of padding and a page for its proof, which is an upper bound.
      added += write.owner == null ? 0 : write.maxBytes + 2 * BlockHeader.PAGE;
      waiting.remove(write);
      write.block = write.block == 0 ? blockBeingBuilt() : write.block;
      written.add(write);
      write.records.accept(staging);
    }
    batch.clear();
    long total = replicaBytes + added;
    replicaBytes = total;
    try {
      return segment.write(durableBlock);
    } catch (IOException e) {
      fail(e);
      return null;
    }
  }

  /// Fills [#batch] with the writes of the next block, and returns their size in bytes.
  private int selectBatch(boolean fromReserve) {
    batch.clear();
    int length = 0;
    boolean hasOnlyVotes = true;
    for (PendingWrite next : waiting) {
      if (fromReserve && !next.usesReserve) {
        continue;
      }
      // The oldest write joins the votes that overtook it, whatever its size. Otherwise a write as
      // large as a block would wait for as long as votes arrive.
      if (!hasOnlyVotes && length + next.maxBytes > MAX_BLOCK_BYTES) {
        break;
      }
      hasOnlyVotes &= next.goesFirst;
      batch.add(next);
      length += next.maxBytes;
    }
    return length;
  }

  /// Selects the writes of the next block and allocates space. Returns null if none can be written.
  private @Nullable BlockBuilder beginBlock(boolean fromReserve) {
    int length = selectBatch(fromReserve);
    if (fromReserve) {
      // Fail these only after selecting the batch, so that none of its writes can overtake them.
      failClosingWrites();
      waiting.removeIf(
          write -> write.failsWhenFull && !write.usesReserve && complete(write, spaceShortage));
      if (batch.isEmpty() && !needsProofBlock) {
        return null;
      }
    }
    try {
      if (failure == null && segment.isFull(length) && durableBlock < segment.lastBlock()) {
        fsyncBlocking(new BlockHeader(0, segment.lastBlock(), 0, 0, 0));
      }
      if (failure != null) {
        completeIf(_ -> true, failure);
        return null;
      }
      if (fromReserve) {
        BlockBuilder staging = segment.allocateFromReserve(length);
        flushDespiteShortage = true;
        return staging;
      }
      BlockBuilder staging = segment.allocate(length);
      onFreeSpaceChanged(null);
      return staging;
    } catch (IOException e) {
      if (!StorageException.isRetryable(e)) {
        fail(e);
      } else if (fromReserve) {
        completeIf(write -> write.failsWhenFull, e);
      } else {
        onFreeSpaceChanged(e);
      }
      return null;
    }
  }

  private void onFreeSpaceChanged(@Nullable IOException now) {
    boolean changed = (now == null) != (spaceShortage == null);
    spaceShortage = now;
    if (changed) {
      listener.onFreeSpaceChanged(now);
    }
  }

  private void applyFsyncResult(BlockHeader block, @Nullable IOException error) {
    if (error != null) {
      fail(error);
    }
    if (failure != null) {
      return;
    }
    durableBlock = Math.max(durableBlock, block.number());
    provenBlock = Math.max(provenBlock, block.durableBlock());
    written.removeIf(write ->
        write.block <= (write.requiresProof ? provenBlock : durableBlock) && complete(write, null));
    needsProofBlock = !written.isEmpty();
    written.forEach(write -> write.onAdvanced.run());
    if (spaceShortage == null) { // otherwise this block has overtaken the queued writes
      waiting.forEach(write -> write.onAdvanced.run());
    }
    listener.onDurable();
  }

  private void fail(IOException cause) {
    boolean isFirst = failure == null;
    failure = isFirst ? cause : failure;
    spaceShortage = null;
    completeIf(_ -> true, failure);
    if (isFirst) {
      listener.failed(cause);
    }
  }

  private void completeIf(Predicate<PendingWrite> filter, @Nullable IOException why) {
    written.removeIf(write -> filter.test(write) && complete(write, why));
    waiting.removeIf(write -> filter.test(write) && complete(write, why));
    needsProofBlock = !written.isEmpty();
  }

  private boolean complete(PendingWrite write, @Nullable IOException why) {
    write.isDone = true;
    write.failure = why;
    if (write.waiter == null) {
      completed.add(write);
    } else {
      write.waiter.complete(null);
    }
    return true;
  }
}
