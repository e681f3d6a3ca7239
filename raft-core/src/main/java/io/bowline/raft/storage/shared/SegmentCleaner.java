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
 * Reclaims disk space in the shared log. A record is <i>live</i> until it is compacted or
 * superseded. While the log is larger than twice its live records plus two segment files, the
 * cleaner copies the oldest segment's live records to the end in batches and deletes the segment
 * (durability.md, host-directory rule O4). Cleaning oldest first ensures that an obsolete record
 * never outlives the record that superseded it, which would revive it at the next start. Runs on
 * the background executor.
 */
final class SegmentCleaner {
  private static final GuardedLogger LOG = GuardedLogger.of(SegmentCleaner.class);
  private static final int BATCH_BYTES = 2 << 20;

  private record LiveExtent(GroupLogIndex log, EntryExtent extent) {}

  private final SegmentFiles segments;
  private final ActiveSegment active;
  private final LiveRecordIndex contents;
  private final GroupCommitWriter writer;
  private final Executor background;
  private final long segmentBytes;
  private final AtomicBoolean running = new AtomicBoolean();

  SegmentCleaner(
      SegmentFiles segments,
      ActiveSegment active,
      LiveRecordIndex contents,
      GroupCommitWriter writer,
      Executor background,
      long segmentBytes) {
    this.segments = segments;
    this.active = active;
    this.contents = contents;
    this.writer = writer;
    this.background = background;
    this.segmentBytes = segmentBytes;
  }

  /** Starts cleaning if needed and not already running. Callable from any thread. */
  void cleanIfNeeded() {
    if (active.bytes() > 2 * (contents.liveBytes.get() + segmentBytes)
        && segments.manifest().firstSegment() < segments.manifest().newestSegment()
        && writer.failure() == null
        && running.compareAndSet(false, true)) {
      runInBackground(this::cleanOldest);
    }
  }

  private void cleanOldest() throws IOException {
    long oldest = segments.manifest().firstSegment();
    writer.writeAsync(contents.metadata.copyOf(oldest));
    Deque<LiveExtent> live = new ArrayDeque<>();
    contents
        .groups()
        .values()
        .forEach(
            log ->
                log.extentsInSegment(oldest)
                    .forEach(extent -> live.add(new LiveExtent(log, extent))));
    copy(live);
  }

  private void copy(Deque<LiveExtent> live) throws IOException {
    List<Consumer<BlockBuilder>> moves = new ArrayList<>();
    int bytes = 0;
    try (ExtentReader reading = new ExtentReader(segments)) {
      while (bytes < BATCH_BYTES && !live.isEmpty()) {
        LiveExtent next = live.remove();
        EntryBatch entries = reading.read(next.extent());
        moves.add(block -> next.log().move(block, next.extent(), entries));
        bytes += RecordKind.HEADER_BYTES + next.extent().length();
      }
    }
    boolean isLast = live.isEmpty();
    Completion done =
        failure -> {
          if (failure == null) {
            runInBackground(isLast ? this::drop : () -> copy(live));
          }
        };
    writer.writeAsync(
        new PendingWrite(
            null, bytes, block -> moves.forEach(move -> move.accept(block)), isLast, done));
  }

  private void drop() throws IOException {
    segments.dropOldest();
    running.set(false);
    cleanIfNeeded();
  }

  private void runInBackground(Completion.Action action) {
    Completion ended =
        failure -> {
          if (failure != null && writer.failure() == null) {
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
      running.set(false);
    } else {
      writer.poison(failure);
    }
  }
}
