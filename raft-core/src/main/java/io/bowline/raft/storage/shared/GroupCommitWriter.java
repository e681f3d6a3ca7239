package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.threads.DeferredWakeups;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes what all groups of a directory wait for as one block, with one force. One block is under
 * way at a time, on one thread: the groups of a disk that is slow hold no other threads. Safe from
 * any thread.
 */
final class GroupCommitWriter {
  /** So much of others' a group may have before it in its block; one write may be larger. */
  private static final int BLOCK_BYTES = 4 << 20;

  /** Hears what concerns all groups; must only hand over. */
  interface Listener {
    void room(@Nullable IOException lack);

    void failed(IOException cause);

    /** The log has grown. */
    void written();
  }

  private final ActiveSegment segment;
  private final Executor executor;
  private final Listener listener;
  private final Runnable flush = this::flush;

  /** Held over a force that blocks: of two forces at once only one would hear of an error. */
  private final ReentrantLock lock = new ReentrantLock(true);

  private final AtomicBoolean flushes = new AtomicBoolean();
  private final Queue<PendingWrite> waiting = new ConcurrentLinkedQueue<>();
  private final Queue<PendingWrite> ended = new ConcurrentLinkedQueue<>();
  private final Set<Incarnation> impatient = ConcurrentHashMap.newKeySet();
  private volatile boolean wantsProof;
  private volatile long provenBlock;
  private volatile @Nullable IOException lack;
  private volatile @Nullable IOException failure;

  // Guarded by the lock.
  private final List<PendingWrite> written = new ArrayList<>();
  private long durableBlock;
  private boolean forces;

  GroupCommitWriter(ActiveSegment segment, Executor executor, Listener listener) {
    this.segment = segment;
    this.executor = executor;
    this.listener = listener;
    this.durableBlock = segment.lastBlock();
    this.provenBlock = durableBlock; // by the identity
  }

  boolean isProven(long block) {
    return provenBlock >= block;
  }

  @Nullable IOException lack() {
    return lack;
  }

  /** Why nothing is written any more; null while something is. */
  @Nullable IOException failure() {
    return failure;
  }

  // ---- for callers that are told

  /** Never waits for the disk. */
  void writeLater(PendingWrite write) {
    waiting.add(write);
    seekRoom();
  }

  /** Also if nothing waits, so that a lack ends. */
  void seekRoom() {
    if (flushes.compareAndSet(false, true)) {
      try {
        executor.execute(flush);
      } catch (RuntimeException | Error refused) { // the next write asks again
        flushes.set(false);
        throw refused;
      }
    }
  }

  private void flush() {
    boolean completesLater = false;
    lock.lock();
    try {
      BlockHeader block = waiting.isEmpty() && !wantsProof && lack == null ? null : writeBlock();
      forces = block != null;
      if (block != null) {
        segment.file().force(error -> forced(block, error));
      }
      completesLater = forces;
    } catch (RuntimeException | Error e) {
      threw(e);
    } finally {
      lock.unlock();
      if (!completesLater) {
        goOn();
      }
    }
  }

  private void forced(BlockHeader block, @Nullable IOException error) {
    boolean isWithinFlush = lock.isHeldByCurrentThread();
    locked(
        () -> {
          forces = false;
          settle(block, error);
        });
    if (!isWithinFlush) {
      goOn();
    }
  }

  /**
   * The groups hear of this block first: what they write then is in the next one, by the same
   * thread.
   */
  private void goOn() {
    try {
      tell();
      listener.written();
    } finally {
      flushes.set(false);
      if (lack == null && (wantsProof || !waiting.isEmpty())) {
        seekRoom();
      }
    }
  }

  private void tell() {
    DeferredWakeups.run(this::tellEach);
  }

  private void tellEach() {
    for (PendingWrite write = ended.poll(); write != null; write = ended.poll()) {
      write.done.completed(write.failure);
    }
  }

  /** What that group writes fails from now on, where it would wait for room. */
  void giveUp(Incarnation owner) {
    impatient.add(owner);
    if (lack != null) {
      locked(this::endImpatient);
      tell();
    }
  }

  void forget(Incarnation owner) {
    impatient.remove(owner);
  }

  private void endImpatient() {
    endIf(
        write -> write.owner != null && impatient.contains(write.owner),
        new StorageException("closed before there was room"));
  }

  /** Whether something of that group is not written yet. */
  boolean isWriting(Incarnation owner) {
    return waiting.stream().anyMatch(write -> owner.equals(write.owner)) || wantsProof;
  }

  /** Memory knows the place of a record while its block is built: a reader waits for that. */
  void awaitWritten(long place) {
    if (place >= segment.end()) {
      locked(() -> {});
    }
  }

  /** For the records of a write. */
  long blockBeingBuilt() {
    return segment.lastBlock() + 1;
  }

  // ---- for callers that block

  /** Writes it, and all that waits, on this thread; it does not wait for room. */
  void await(PendingWrite write) throws StorageException {
    waiting.add(write);
    locked(
        () -> {
          while (!write.hasEnded) {
            BlockHeader block = writeBlock();
            if (block != null) {
              forceNow(block);
            } else {
              endIf(other -> other.equals(write), lack);
            }
          }
        });
    ended.remove(write);
    if (!ended.isEmpty() || wantsProof) {
      seekRoom();
    }
    if (write.failure != null) {
      throw StorageException.of("the log of the directory cannot be written", write.failure);
    }
  }

  private void forceNow(BlockHeader block) {
    Completion forced = error -> settle(block, error);
    forced.after(segment.file()::force);
  }

  /** durability D-e: by somebody who has found that the log cannot be trusted. */
  void poison(IOException cause) {
    locked(() -> fail(cause));
    tell();
  }

  /** Nothing is written any more; the last block that is durable, or 0 after a failure. */
  long close() {
    lock.lock();
    try {
      long durable = failure == null ? durableBlock : 0;
      failure = new StorageException("the directory is closed");
      endIf(any -> true, failure);
      return durable;
    } finally {
      lock.unlock();
      tell();
    }
  }

  // ---- under the lock

  private void locked(Runnable work) {
    lock.lock();
    try {
      work.run();
    } catch (RuntimeException | Error e) {
      threw(e);
    } finally {
      lock.unlock();
    }
  }

  /** Nobody knows what is written by half, and all groups would wait for ever: they halt. */
  private void threw(Throwable cause) {
    fail(new IOException("the log of the directory threw " + cause, cause));
    if (cause instanceof Error error) { // its thread must hear of it too
      tell();
      throw error;
    }
  }

  /** Of those that wait, first come first served; null if there is no room, or after a failure. */
  private @Nullable BlockHeader writeBlock() {
    int count = 0;
    int length = 0;
    for (PendingWrite next : waiting) {
      if (count > 0 && length + next.mostBytes > BLOCK_BYTES) {
        break;
      }
      count++;
      length += next.mostBytes;
    }
    BlockBuilder staging = reserve(length);
    if (staging == null) {
      return null;
    }
    for (int i = 0; i < count; i++) {
      PendingWrite write = waiting.remove();
      write.block = write.block == 0 ? blockBeingBuilt() : write.block;
      written.add(write);
      write.records.accept(staging);
    }
    try {
      return segment.write(durableBlock);
    } catch (IOException e) {
      fail(e);
      return null;
    }
  }

  private @Nullable BlockBuilder reserve(int length) {
    try {
      if (failure == null && segment.isFull(length) && durableBlock < segment.lastBlock()) {
        forceNow(new BlockHeader(0, segment.lastBlock(), 0, 0, 0));
      }
      if (failure != null) {
        endIf(any -> true, failure);
        return null;
      }
      if (segment.isFull(length)) {
        segment.roll();
      }
      BlockBuilder staging = segment.reserve(length);
      room(null);
      return staging;
    } catch (IOException e) {
      if (StorageException.isRetryable(e)) {
        room(e);
        endImpatient();
      } else {
        fail(e);
      }
      return null;
    }
  }

  private void room(@Nullable IOException now) {
    boolean isNews = (now == null) != (lack == null);
    lack = now;
    if (isNews) {
      listener.room(now);
    }
  }

  private void settle(BlockHeader block, @Nullable IOException error) {
    if (error != null) {
      fail(error);
    }
    if (failure != null) {
      return;
    }
    durableBlock = Math.max(durableBlock, block.number());
    provenBlock = Math.max(provenBlock, block.durableBlock());
    written.removeIf(
        write -> write.block <= (write.isStrict ? provenBlock : durableBlock) && end(write, null));
    wantsProof = !written.isEmpty();
  }

  private void fail(IOException cause) {
    boolean isFirst = failure == null;
    failure = isFirst ? cause : failure;
    lack = null;
    endIf(any -> true, failure);
    if (isFirst) {
      listener.failed(cause);
    }
  }

  private void endIf(Predicate<PendingWrite> meant, @Nullable IOException why) {
    written.removeIf(write -> meant.test(write) && end(write, why));
    waiting.removeIf(write -> meant.test(write) && end(write, why));
    wantsProof = !written.isEmpty();
  }

  private boolean end(PendingWrite write, @Nullable IOException why) {
    write.hasEnded = true;
    write.failure = why;
    return ended.add(write);
  }
}
