package io.bowline.raft.storage.log;

import io.bowline.raft.logging.GuardedLogger;
import java.io.IOException;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Tracks the log's completed segment files, and removes them on compaction. The task that writes
/// the log (the log stage) decides which to drop, and a background task removes them because that
/// is slow. Files are removed oldest first, each durably before the next, so a crash never leaves a
/// gap.
final class SealedSegments {
  private static final GuardedLogger LOG = GuardedLogger.of(SealedSegments.class);

  private final RecycledSegmentPool spares;
  private final Executor background;
  private final SparseLogIndex index;
  private final SegmentFileCache files;

  /// The completed segment files that are still part of the log, oldest first. Changed only by the
  /// task that writes the log.
  private final Deque<Segment> kept;

  private final Queue<Segment> pendingRemoval = new ConcurrentLinkedQueue<>();
  private volatile long addedBytes; // updated only by the task that writes the log
  private volatile long removedBytes; // updated only while synchronized on this
  private boolean closed; // guarded by this
  volatile Consumer<@Nullable String> cleanupListener = _ -> {};

  SealedSegments(
      List<Segment> found,
      RecycledSegmentPool spares,
      Executor background,
      SparseLogIndex index,
      SegmentFileCache files) {
    this.kept = new ConcurrentLinkedDeque<>(found);
    this.spares = spares;
    this.background = background;
    this.index = index;
    this.files = files;
    addedBytes = found.stream().mapToLong(Segment::bytes).sum();
  }

  /// Returns the size on disk, including segments that await removal. Callable from any thread.
  long bytes() {
    return addedBytes - removedBytes;
  }

  void add(Segment full) {
    kept.add(full);
    long sum = addedBytes + full.bytes();
    addedBytes = sum;
  }

  /// Returns the retained segments, oldest first. Callable from any thread.
  List<Segment> all() {
    return List.copyOf(kept);
  }

  /// Returns the lowest index for which [#compact] drops the segment. An older segment can end at a
  /// higher index if entries were overwritten. Callable from any thread.
  long indexToDrop(Segment segment) {
    return kept.stream()
        .filter(older -> older.header().number() < segment.header().number())
        .mapToLong(Segment::lastIndex)
        .reduce(segment.lastIndex(), Math::max);
  }

  /// Returns the oldest retained segment, or null.
  @Nullable Segment oldest() {
    return kept.peekFirst();
  }

  /// Drops the oldest segments whose entries are all at or below `upTo`. A segment is dropped only
  /// if its successor's header is durable, because recovery reads the start of the log from it
  /// (durability.md rule D-i).
  ///
  /// @param open the active segment
  /// @param isProven whether the active segment contains a durable block
  void compact(long upTo, Segment open, boolean isProven) {
    while (!kept.isEmpty()) {
      Segment next = kept.size() > 1 ? kept.stream().skip(1).iterator().next() : open;
      boolean successorIsDurable = kept.size() > 1 || isProven;
      if (!successorIsDurable || next.header().previous().index() > upTo) {
        break;
      }
      dropOldest();
    }
    removeInBackground();
  }

  private void dropOldest() {
    Segment segment = kept.removeFirst();
    segment.markDropped();
    index.removeSegment(segment);
    pendingRemoval.add(segment);
  }

  /// Removes all sealed segments before returning.
  void removeAll() throws IOException {
    while (!kept.isEmpty()) {
      dropOldest();
    }
    while (removeOne()) {
      // Each call removes one segment file; repeat until none is left.
    }
    cleanupListener.accept(null);
  }

  /// Removes the compacted segment files in the background. Each file gets its own task, so that
  /// other background tasks can run in between.
  private void removeInBackground() {
    if (pendingRemoval.isEmpty()) {
      return;
    }
    try {
      background.execute(() -> {
        try {
          if (removeOne()) {
            cleanupListener.accept(null);
            removeInBackground();
          }
        } catch (IOException e) {
          cleanupListener.accept("cannot remove a compacted log file: " + e);
          LOG.warn(
              e, "cannot remove a compacted log file; will retry", "directory", spares.directory());
        }
      });
    } catch (RejectedExecutionException _) {
      LOG.debug("the host is closing; compacted log files will be removed after the next start");
    }
  }

  /// Removes one queued segment; returns false if there is nothing to do. After a failure it stays
  /// queued.
  private synchronized boolean removeOne() throws IOException {
    Segment segment = pendingRemoval.peek();
    if (segment == null || closed) {
      return false;
    }
    files.evict(segment.path());
    spares.retire(segment);
    pendingRemoval.remove();
    removedBytes += segment.bytes();
    return true;
  }

  /// Stops removing files, because another process may take over the directory.
  synchronized void close() {
    closed = true;
  }
}
