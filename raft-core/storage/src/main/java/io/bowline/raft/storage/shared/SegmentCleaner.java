package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.shared.format.BlockBuilder;
import io.bowline.raft.storage.shared.format.BlockHeader;
import io.bowline.raft.storage.shared.format.EntryExtent;
import io.bowline.raft.storage.shared.format.RecordKind;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Reclaims disk space in the shared log. A record is *live* until it is compacted or superseded.
/// While the log is larger than twice its live records plus two segment files, the cleaner copies
/// the oldest segment's live records to the end in batches and deletes the segment (durability.md,
/// host-directory rule O4). Cleaning oldest first ensures that an obsolete record never outlives
/// the record that superseded it, which would revive it at the next start. Runs on the background
/// executor.
final class SegmentCleaner {
  private static final GuardedLogger LOG = GuardedLogger.of(SegmentCleaner.class);
  private static final int BATCH_BYTES = 2 << 20;

  /// On a full disk, a pass over the log must be able to free this many bytes, and 1/256 of the
  /// log.
  private static final int MIN_GAIN_BYTES = 128 << 10;

  /// Each failed attempt makes the scrubber verify the segment at once, so retries need a limit.
  private static final int MAX_RETRIES = 3;

  /// A pass over the segments up to `lastSegment`, to bring the log down to its size limit.
  ///
  /// @param garbageAtStart the value of [#garbageCreated] when the pass began
  private record Pass(long lastSegment, long bytesAtStart, long garbageAtStart) {}

  private record LiveExtent(GroupLogIndex log, EntryExtent extent) {}

  private final SegmentFiles segments;
  private final ActiveSegment active;
  private final LiveRecordIndex contents;
  private final GroupCommitWriter writer;
  private final Executor background;
  private final long segmentBytes;

  /// Receives the error of each failed attempt, and null after a segment was removed.
  private final Consumer<@Nullable String> results;

  private final AtomicBoolean running = new AtomicBoolean();
  private final AtomicBoolean sealing = new AtomicBoolean();

  /// The newest corrupt segment. It and all older ones are removed regardless of the log's size.
  private volatile long corruptSegment;

  /// The segment that was active when live entries could not be read, or 0. Cleaning waits for the
  /// next segment or for [#resume], instead of failing again after every write.
  private volatile long pausedAtSegment;

  /// How often the scrubber found the oldest segment intact while cleaning was paused.
  private final AtomicInteger retries = new AtomicInteger();

  private volatile @Nullable Pass sizePass;
  private volatile boolean hasReportedPadding;

  /// The last segment of the latest pass that a full disk started.
  private volatile long passEndSegment;

  /// The live bytes when that pass began, or the maximum if the disk has had space since.
  private volatile long liveBytesAtPass = Long.MAX_VALUE;

  SegmentCleaner(
      SegmentFiles segments,
      ActiveSegment active,
      LiveRecordIndex contents,
      GroupCommitWriter writer,
      Executor background,
      long segmentBytes,
      Consumer<@Nullable String> results) {
    this.segments = segments;
    this.active = active;
    this.contents = contents;
    this.writer = writer;
    this.background = background;
    this.segmentBytes = segmentBytes;
    this.results = results;
  }

  /// Takes the next step toward removing a corrupt segment. Called only by the scrubber.
  ///
  /// @return the groups whose corrupt entries cannot be copied, with the last index of those
  ///   entries
  Map<GroupId, Long> removeCorrupt(long segment) {
    corruptSegment = Math.max(corruptSegment, segment);
    sealIfActive(segment);
    Map<GroupId, Long> owners = new TreeMap<>();
    contents.groups().forEach((group, log) -> owners.put(group, log.corruptUpTo()));
    owners.values().removeIf(index -> index == 0);
    resume();
    return owners;
  }

  /// Starts cleaning if needed, even if the last attempt could not read some entries.
  void resume() {
    pausedAtSegment = 0;
    cleanIfNeeded();
  }

  /// Retries a segment that could not be cleaned, because the scrubber has found it intact.
  void onVerified(long segment) {
    if (pausedAtSegment == 0 || segment != segments.manifest().firstSegment()) {
      return;
    }
    int retry = retries.incrementAndGet();
    if (retry <= MAX_RETRIES) {
      resume();
    } else if (retry == MAX_RETRIES + 1) {
      LOG.warn(
          null,
          "cannot clean the shared log, because reads fail intermittently; will retry after the"
              + " next segment is full. Check the disk",
          "file",
          segments.path(segment));
    }
  }

  /// Starts cleaning if needed and not already running. Callable from any thread.
  void cleanIfNeeded() {
    boolean needsSpace = cleansForSpace();
    if ((cleansForSize() || segments.manifest().firstSegment() <= corruptSegment || needsSpace)
        && pausedAtSegment != segments.manifest().newestSegment()
        && segments.manifest().firstSegment() < segments.manifest().newestSegment()
        && writer.failure() == null
        && running.compareAndSet(false, true)) {
      runInBackground(this::cleanOldest);
    }
  }

  /// Returns whether to clean because the log exceeds its size limit. Copies need padding too, so a
  /// pass over all segments can end above the limit. If it freed nothing, the next one waits until
  /// it can gain enough to be worth the copying. Otherwise the cleaner would rewrite an idle log
  /// endlessly.
  private boolean cleansForSize() {
    long live = contents.liveBytes.get();
    if (active.bytes() <= 2 * (live + segmentBytes)) {
      return false;
    }
    Pass pass = sizePass;
    SharedLogManifest manifest = segments.manifest();
    if (pass != null && manifest.firstSegment() <= pass.lastSegment()) {
      return true;
    }
    if (pass == null
        || pass.bytesAtStart() - active.bytes() >= segmentBytes
        || garbageCreated() - pass.garbageAtStart() >= Math.max(segmentBytes, live / 2)) {
      sizePass = new Pass(manifest.newestSegment(), active.bytes(), garbageCreated());
      return true;
    }
    if (!hasReportedPadding && active.bytes() > 2 * live + 3 * segmentBytes) {
      hasReportedPadding = true;
      LOG.warn(
          null,
          "cleaning cannot shrink the shared log further, because its entries fill the segments"
              + " poorly. To save space, raise segmentBytes to ten times the largest entry",
          "directory",
          segments.directory,
          "logBytes",
          active.bytes(),
          "liveBytes",
          live);
    }
    return false;
  }

  /// Returns a number that grows with each byte that dies, and with the padding of new blocks.
  private long garbageCreated() {
    return writer.replicaBytes() - contents.liveBytes.get();
  }

  private void sealIfActive(long segment) {
    // A closed log fails the write at once, which would restart the cleaner without a pause.
    if (segment == segments.manifest().newestSegment()
        && writer.failure() == null
        && sealing.compareAndSet(false, true)) {
      // This write needs a later block as proof, and that block starts the next segment.
      writer.writeAsync(
          new PendingWrite(null, 0, _ -> active.sealEarly(segment), true, _ -> sealing.set(false))
              .usingReserve());
    }
  }

  /// Returns whether to clean because the disk is full, and starts a pass over all segments if that
  /// is worthwhile. Another pass follows only after more records have died, so a log that is all
  /// live is not copied endlessly.
  private boolean cleansForSpace() {
    IOException shortage = writer.spaceShortage();
    if (shortage == null || !StorageException.isLackOfSpace(shortage)) {
      if (liveBytesAtPass != Long.MAX_VALUE) {
        liveBytesAtPass = Long.MAX_VALUE;
      }
      return false;
    }
    long live = contents.liveBytes.get();
    if (segments.manifest().firstSegment() > passEndSegment
        && live < liveBytesAtPass
        && active.bytes() - live >= Math.max(MIN_GAIN_BYTES, active.bytes() / 256)) {
      liveBytesAtPass = live;
      passEndSegment = segments.manifest().newestSegment();
    }
    sealIfActive(passEndSegment);
    return segments.manifest().firstSegment() <= passEndSegment;
  }

  private void cleanOldest() throws IOException {
    long oldest = segments.manifest().firstSegment();
    Deque<LiveExtent> live = new ArrayDeque<>();
    contents
        .groups()
        .values()
        .forEach(log ->
            log.extentsInSegment(oldest).forEach(extent -> live.add(new LiveExtent(log, extent))));
    copy(live, true, true);
  }

  private void copyMetadata() {
    long oldest = segments.manifest().firstSegment();
    PendingWrite metadata = contents.metadata.copyOf(oldest);
    if (metadata.maxBytes > 0) {
      writer.writeAsync(metadata.usingReserve());
    }
  }

  /// Copies the next batch. Continues after an unreadable extent, to find all affected groups.
  private void copy(Deque<LiveExtent> live, boolean isFirst, boolean readableSoFar)
      throws IOException {
    boolean readable = readableSoFar;
    List<Consumer<BlockBuilder>> moves = new ArrayList<>();
    int bytes = 0;
    try (ExtentReader reading = new ExtentReader(segments)) {
      while (bytes < BATCH_BYTES && !live.isEmpty()) {
        LiveExtent next = live.remove();
        try {
          EntryBatch entries = reading.read(next.log(), next.extent());
          moves.add(block -> next.log().move(block, next.extent(), entries));
        } catch (IOException e) {
          if (StorageException.isRetryable(e)) {
            throw e;
          }
          // Outside a repair, an I/O error may be temporary and is not worth a snapshot.
          if (SegmentFiles.segment(next.extent().logPosition()) <= corruptSegment) {
            next.log().markCorrupt(next.extent());
          }
          readable = false; // the reader has notified the scrubber, which reports the file
        }
        bytes += RecordKind.HEADER_BYTES + next.extent().length();
      }
    }
    // Write only after the reads. Every write restarts the cleaner, so an attempt that wrote and
    // then lacked a file descriptor would repeat itself without a pause.
    if (isFirst) {
      copyMetadata();
    }
    boolean isLast = live.isEmpty();
    boolean allRead = readable;
    if (isLast && !allRead && moves.isEmpty()) {
      pause();
      return;
    }
    Completion.Action finish = allRead ? this::drop : this::pause;
    Completion done =
        failure -> {
          if (failure == null) {
            runInBackground(isLast ? finish : () -> copy(live, false, allRead));
          }
        };
    writer.writeAsync(
        new PendingWrite(
                null, bytes, block -> moves.forEach(move -> move.accept(block)), isLast, done)
            .usingReserve());
  }

  private void pause() {
    results.accept("cannot read " + segments.path(segments.manifest().firstSegment()));
    pausedAtSegment = segments.manifest().newestSegment();
    running.set(false);
  }

  private void drop() throws IOException {
    long oldest = segments.manifest().firstSegment();
    // Reuse neither bad disk blocks nor an oversized file, and free the space if it is needed.
    boolean reusable =
        oldest > corruptSegment
            && segments.sealedBytes(oldest) <= segmentBytes + BlockHeader.PAGE
            && writer.spaceShortage() == null;
    segments.reserve.run(() -> segments.dropOldest(oldest, writer.durableBlock(), reusable));
    retries.set(0);
    results.accept(null);
    running.set(false);
    if (writer.spaceShortage() != null) {
      writer.scheduleFlush();
    }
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
      results.accept("cannot clean the oldest segment in " + segments.directory + ": " + failure);
      LOG.warn(
          failure,
          "cannot clean an old shared log segment; will retry",
          "directory",
          segments.directory);
      running.set(false);
    } else {
      writer.failAll(failure);
    }
  }
}
