package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.EntryBatch;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Reclaims space in the shared log. While the log exceeds twice its live bytes plus two segments,
 * the cleaner copies the oldest segment's live records to the end in batches and deletes the
 * segment (host-directory O4). Cleaning oldest first ensures that no record outlives the record
 * that superseded it. Runs on the background executor.
 */
final class SegmentCleaner {
  private static final GuardedLogger LOG = GuardedLogger.of(SegmentCleaner.class);
  private static final int PORTION_BYTES = 2 << 20;

  private record Living(GroupLogIndex log, EntryExtent extent) {}

  private final SegmentFiles segments;
  private final ActiveSegment open;
  private final LiveRecordIndex contents;
  private final GroupCommitWriter commit;
  private final Executor background;
  private final long segmentBytes;
  private final AtomicBoolean runs = new AtomicBoolean();

  SegmentCleaner(
      SegmentFiles segments,
      ActiveSegment open,
      LiveRecordIndex contents,
      GroupCommitWriter commit,
      Executor background,
      long segmentBytes) {
    this.segments = segments;
    this.open = open;
    this.contents = contents;
    this.commit = commit;
    this.background = background;
    this.segmentBytes = segmentBytes;
  }

  /** Starts cleaning if needed and not already running. Callable from any thread. */
  void look() {
    if (open.bytes() > 2 * (contents.liveBytes.get() + segmentBytes)
        && segments.head().firstSegment() < segments.head().newestSegment()
        && commit.failure() == null
        && runs.compareAndSet(false, true)) {
      step(this::begin);
    }
  }

  private void begin() throws IOException {
    long oldest = segments.head().firstSegment();
    commit.writeLater(contents.values.copyOf(oldest));
    Deque<Living> living = new ArrayDeque<>();
    contents
        .groups()
        .values()
        .forEach(log -> log.in(oldest).forEach(extent -> living.add(new Living(log, extent))));
    copy(living);
  }

  private void copy(Deque<Living> living) throws IOException {
    List<Consumer<BlockBuilder>> moves = new ArrayList<>();
    int bytes = 0;
    try (ExtentReader reading = new ExtentReader(segments)) {
      while (bytes < PORTION_BYTES && !living.isEmpty()) {
        Living next = living.remove();
        EntryBatch entries = reading.read(next.extent());
        moves.add(block -> next.log().move(block, next.extent(), entries));
        bytes += RecordKind.HEADER_BYTES + next.extent().length();
      }
    }
    boolean isLast = living.isEmpty();
    Completion done =
        failure -> {
          if (failure == null) {
            step(isLast ? this::drop : () -> copy(living));
          }
        };
    commit.writeLater(
        new PendingWrite(
            null, bytes, block -> moves.forEach(move -> move.accept(block)), isLast, done));
  }

  private void drop() throws IOException {
    segments.dropOldest();
    runs.set(false);
    look();
  }

  private void step(Completion.Action action) {
    Completion ended =
        failure -> {
          if (failure != null && commit.failure() == null) {
            failed(failure);
          }
        };
    background.execute(() -> ended.after(action));
  }

  private void failed(IOException failure) {
    if (StorageException.isRetryable(failure)) {
      LOG.warn(
          failure,
          "cannot clean an old shared log segment; will retry",
          "directory",
          segments.directory);
      runs.set(false);
    } else {
      commit.poison(failure);
    }
  }
}
