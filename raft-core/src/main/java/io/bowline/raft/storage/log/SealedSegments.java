package io.bowline.raft.storage.log;

import io.bowline.raft.logging.GuardedLogger;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * The log files before the open one, and how they go. The log stage decides which of them are no
 * longer part of the log; the background removes them, for that takes the file system a while and
 * nobody waits for it. They go one by one and oldest first, each durably before the next: whatever
 * a crash leaves is without a gap.
 */
final class SealedSegments {
  private static final GuardedLogger LOG = GuardedLogger.of(SealedSegments.class);

  private final RecycledSegmentPool spares;
  private final Executor background;
  private final SparseLogIndex index;
  private final SegmentFileCache files;

  /** Oldest first; the log stage's. */
  private final ArrayDeque<Segment> kept;

  private final Queue<Segment> leaving = new ConcurrentLinkedQueue<>();
  private volatile long addedBytes; // the log stage writes it
  private volatile long removedBytes; // whoever removes one writes it
  private boolean closed; // guarded by this, as every removal is

  SealedSegments(
      List<Segment> found,
      RecycledSegmentPool spares,
      Executor background,
      SparseLogIndex index,
      SegmentFileCache files) {
    this.kept = new ArrayDeque<>(found);
    this.spares = spares;
    this.background = background;
    this.index = index;
    this.files = files;
    addedBytes = found.stream().mapToLong(Segment::bytes).sum();
  }

  /** What they take on the disk, those that are being removed among them; any thread. */
  long bytes() {
    return addedBytes - removedBytes;
  }

  void add(Segment full) {
    kept.add(full);
    long sum = addedBytes + full.bytes();
    addedBytes = sum;
  }

  /** Null if there is none. */
  @Nullable Segment oldest() {
    return kept.peekFirst();
  }

  /**
   * Gives up the oldest ones as long as all their entries are at or below that index. One goes only
   * when the one behind it proves by its header that it is not missed (durability D-i).
   *
   * @param open the file that is written
   * @param isProven whether a block in it is durable
   */
  void compact(long upTo, Segment open, boolean isProven) {
    while (!kept.isEmpty()) {
      Segment next = kept.size() > 1 ? kept.stream().skip(1).iterator().next() : open;
      boolean goes = kept.size() > 1 || isProven;
      if (!goes || next.header().previous().index() > upTo) {
        break;
      }
      giveUpOldest();
    }
    removeInBackground();
  }

  private void giveUpOldest() {
    Segment gone = kept.removeFirst();
    index.forget(gone);
    leaving.add(gone);
  }

  /** All of them go, and have gone when this returns. */
  void removeAll() throws IOException {
    while (!kept.isEmpty()) {
      giveUpOldest();
    }
    while (removeOne()) {
      // the next one
    }
  }

  /** A task for each file, so that others of the background have their turn between two. */
  private void removeInBackground() {
    if (leaving.isEmpty()) {
      return;
    }
    try {
      background.execute(
          () -> {
            try {
              if (removeOne()) {
                removeInBackground();
              }
            } catch (IOException e) {
              LOG.warn(
                  e,
                  "an old log file cannot be removed: it is tried again",
                  "directory",
                  spares.directory());
            }
          });
    } catch (RejectedExecutionException e) {
      LOG.debug("the host is closing: old log files go after the next start");
    }
  }

  /** Returns whether there may be more of them. One that is not removed durably is tried again. */
  private synchronized boolean removeOne() throws IOException {
    Segment gone = leaving.peek();
    if (gone == null || closed) {
      return false;
    }
    files.forget(gone.path());
    spares.retire(gone);
    leaving.remove();
    removedBytes += gone.bytes();
    return true;
  }

  /** Nothing is removed from now on: the directory may be another's. */
  synchronized void close() {
    closed = true;
  }
}
