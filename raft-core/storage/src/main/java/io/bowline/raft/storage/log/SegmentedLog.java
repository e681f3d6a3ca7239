package io.bowline.raft.storage.log;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.DiskReserve;
import io.bowline.raft.disk.internal.FailureLatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.storage.RaftStorage.DiskSpaceListener;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StoredFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The open write-ahead log of one group. Each append is a group commit: all its entries share one
/// fsync. File space and the next segment are preallocated in the background, so a write rarely
/// waits for allocation, at the cost of some extra disk space.
///
/// The log stage performs one write at a time. [#read] may run concurrently.
public final class SegmentedLog {

  private final Disk disk;
  private final Path directory;
  private final long segmentBytes;
  private final Executor background;
  private final RandomGenerator random;
  private final FailureLatch failureLatch;
  private final DiskReserve reserve;
  private final TermAndMembershipIndex termIndex;
  private final SparseLogIndex index;
  private final SegmentFileCache files;
  private final RecycledSegmentPool spares;
  private final SealedSegments sealed;

  private final EntryReader reader;
  private final AppendValidator validator;
  private final BlockWriter writer;
  private final NextSegmentPreparer nextSegment;
  private final DiskFullTracker freeSpace = new DiskFullTracker();
  private final CommitSizeAverage commitSizes = new CommitSizeAverage();
  private final AtomicBoolean preparing = new AtomicBoolean();
  private volatile @Nullable BlockedWrite blockedWrite;

  private boolean isFsyncPending;
  private boolean closing;

  private volatile long openBytes;

  /// A write that the caller follows with an fsync.
  private interface Write {
    void run() throws IOException;
  }

  /// A write that is waiting for disk space.
  private record BlockedWrite(Runnable retry, Completion done) {}

  SegmentedLog(
      RecoveredLog log,
      Disk disk,
      Path directory,
      StorageOptions options,
      Executor background,
      RandomGenerator random,
      FailureLatch failureLatch) {
    this.disk = disk;
    this.directory = directory;
    this.segmentBytes = options.segmentBytes();
    this.background = background;
    this.random = random;
    this.failureLatch = failureLatch;
    this.reserve = new DiskReserve(disk, directory.resolveSibling(""));
    this.termIndex = log.termIndex();
    this.index = log.index();
    this.files = new SegmentFileCache(disk);
    this.spares = new RecycledSegmentPool(disk, directory, failureLatch);
    this.sealed = new SealedSegments(log.sealed(), spares, background, index, files);
    this.reader = new EntryReader(log.index(), files);
    this.validator = new AppendValidator(termIndex, reader);
    this.writer = log.writer();
    this.nextSegment =
        new NextSegmentPreparer(disk, directory, spares, writer.segment().header().number());
    openBytes = writer.position();
    writer.segment().setDurableBytes(writer.position());
    List<Segment> all = segments();
    for (int i = 1; i < all.size(); i++) {
      all.get(i - 1).setSuccessor(all.get(i).header());
    }
  }

  private List<Segment> segments() {
    return Stream.concat(sealed.all().stream(), Stream.of(writer.segment())).toList();
  }

  /// Lists the segment files for the scrubber. Callable from any thread.
  public List<StoredFile> storedFiles() {
    return segments().stream()
        .<StoredFile>map(segment -> new SegmentCheck(disk, segment, sealed))
        .toList();
  }

  /// Returns whether the active segment is corrupt, and must be sealed so that compaction can drop
  /// it. A log without entries has to wait, because recovery accepts a missing segment only if a
  /// snapshot covers it.
  private boolean mustSealEarly() {
    return writer.segment().isCorrupt() && termIndex.last().index() > 0;
  }

  /// Compaction drops a corrupt segment only after a later segment has received a block.
  private boolean repairNeedsWrite() {
    return mustSealEarly()
        || (writer.isEmpty() && sealed.all().stream().anyMatch(Segment::isCorrupt));
  }

  /// Returns the size on disk, excluding preallocated space. Callable from any thread.
  public long bytes() {
    return sealed.bytes() + openBytes;
  }

  private void seal(Segment full) {
    full.setSealedSize(writer.position());
    sealed.add(full);
    openBytes = 0;
  }

  /// Returns the reserve of the data directory that contains this log.
  public DiskReserve reserve() {
    return reserve;
  }

  /// Sets the listener for the start and end of a disk space shortage.
  public void setFreeSpaceListener(DiskSpaceListener listener) {
    freeSpace.setListener(listener);
  }

  /// Sets the listener for each removal of a compacted file. It receives the error, or null.
  public void setCleanupListener(Consumer<@Nullable String> listener) {
    sealed.cleanupListener = listener;
  }

  /// Writes and fsyncs the batches as one group commit.
  public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
    if (failureLatch.rejectIfSet(done)) {
      return;
    }
    try {
      validator.validate(batches);
    } catch (StorageException e) {
      // Validation could not read the preceding entry from disk.
      retryLaterOrFail(e, () -> append(batches, commitIndex, done), done);
      return;
    }
    writer.advanceCommitHint(commitIndex);
    long bytes = writer.requiredBytes(batches);
    commitSizes.add(bytes);
    startWrite(bytes, () -> writer.write(batches), done);
  }

  /// Writes an empty block whose header records that all earlier entries were fsynced, unless the
  /// log already ends with one. If those entries are later corrupted, recovery then reports an
  /// error instead of dropping them as an interrupted write (durability.md rule D-c). The block
  /// also records the commit index. A newer commit index alone is written only if that needs no
  /// waiting.
  public void idle(long commitIndex, Completion done) {
    if (failureLatch.rejectIfSet(done)) {
      return;
    }
    writer.advanceCommitHint(commitIndex);
    long bytes = writer.requiredBytes(List.of(EntryBatch.EMPTY));
    if (!writer.tailIsProven() || repairNeedsWrite()) {
      startWrite(bytes, writer::writeSync, done);
    } else if (writer.hasUnwrittenCommit() && tryAllocate(bytes)) {
      writeAndFsync(writer::writeSync, done);
    } else {
      done.completed(null);
    }
  }

  private boolean tryAllocate(long bytes) {
    long end = writer.position() + bytes + SegmentFooter.BYTES;
    try {
      reserve.require(bytes, 0);
      allocateSpace(end);
      return true;
    } catch (IOException e) {
      onPreallocationFailed(e);
      return false;
    }
  }

  private void startWrite(long bytes, Write write, Completion done) {
    if (failureLatch.rejectIfSet(done)) {
      return; // the log may have failed while this write waited for space
    }
    try {
      reserve.require(bytes, 0);
      long end = writer.position() + bytes + SegmentFooter.BYTES;
      if ((end > segmentBytes || mustSealEarly()) && !writer.isEmpty()) {
        writer.preallocator().allocateTo(writer.position() + SegmentFooter.BYTES);
        nextSegment.prepare(nextNumber(), initialPreallocation());
        seal(failure -> {
          if (failure == null) {
            startWrite(bytes, write, done);
          } else {
            done.completed(failure);
          }
        });
        return;
      }
      // This also reserves space for the segment's footer, so that the file can be completed even
      // on a full disk.
      allocateSpace(end);
    } catch (IOException e) {
      retryLaterOrFail(e, () -> startWrite(bytes, write, done), done);
      return;
    }
    writeAndFsync(write, done);
  }

  /// Performs a repeatable step of the current write. If disk space is short even with the reserve,
  /// or file descriptors are, [#retryAllocation] repeats the step. Any other error fails the log.
  public void runOrWait(Completion.Action step, Completion done) {
    if (failureLatch.rejectIfSet(done)) {
      return;
    }
    try {
      reserve.run(step);
    } catch (IOException e) {
      retryLaterOrFail(e, () -> runOrWait(step, done), done);
      return;
    }
    done.completed(null);
  }

  /// Handles the failure of a step that has left the log intact (durability.md rule D-e).
  private void retryLaterOrFail(IOException error, Runnable retry, Completion done) {
    if (!StorageException.isRetryable(error)) {
      done.completed(failureLatch.record(error));
      return;
    }
    blockedWrite = new BlockedWrite(retry, done);
    freeSpace.reportShortage(error);
    if (closing) {
      stopWaitingForSpace();
    }
  }

  private void writeAndFsync(Write write, Completion done) {
    try {
      write.run();
      openBytes = writer.position();
    } catch (IOException e) {
      done.completed(failureLatch.record(e));
      return;
    }
    isFsyncPending = true;
    writer
        .file()
        .force(failure -> {
          isFsyncPending = false;
          if (failure == null) {
            writer.markDurable();
            writer.segment().setDurableBytes(writer.position());
            prepareAhead();
            done.completed(null);
          } else {
            done.completed(failureLatch.record(failure));
          }
        });
  }

  /// Seals the active segment and starts the next. The footer must be durable before the next file
  /// is renamed into place (durability.md rule F4).
  private void seal(Completion done) {
    try {
      writer.writeFooter();
    } catch (IOException e) {
      done.completed(failureLatch.record(e));
      return;
    }
    writer
        .file()
        .force(failure -> {
          if (failure != null) {
            done.completed(failureLatch.record(failure));
            return;
          }
          runOrWait(this::startNext, done);
        });
  }

  private void startNext() throws IOException {
    SegmentHeader full = writer.segment().header();
    long number = full.number() + 1;
    NextSegmentPreparer.PreparedSegment ready =
        nextSegment.prepare(number, SegmentPreallocator.FIRST_STEP);
    Path path = directory.resolve(NextSegmentPreparer.name(number, NextSegmentPreparer.LOG));
    publish(ready.path(), path);
    nextSegment.markUsed(number);
    writer.preallocator().close();
    seal(writer.segment());
    DiskFile before = writer.file();
    EntryId last = termIndex.last();
    SegmentHeader header =
        full.successor(random.nextLong(), writer.lastBlock() + 1, last.index() + 1, last);
    writer.segment().setSuccessor(header);
    writer.startSegment(new Segment(path, header), ready.file(), ready.preallocator());
    try {
      before.close();
    } catch (IOException e) {
      // The switch is complete, so this error must not make the caller repeat it.
      throw new StorageException("cannot close a log segment in " + directory + ": " + e);
    }
  }

  /// Renames a segment into place. May be repeated if the directory could not be opened for fsync.
  private void publish(Path prepared, Path segment) throws IOException {
    if (!disk.exists(segment) || disk.exists(prepared)) {
      disk.rename(prepared, segment);
    }
    disk.syncDirectory(directory);
  }

  /// Removes the oldest segments whose entries are all at or below `upTo`.
  public void compact(long upTo) {
    if (!failureLatch.isSet()) {
      sealed.compact(upTo, writer.segment(), !writer.isEmpty() && !isFsyncPending);
      termIndex.forgetTo(Math.min(Math.min(upTo, baseIndex()), termIndex.last().index()));
    }
  }

  /// Returns the index just before the first retained entry.
  public long baseIndex() {
    Segment oldest = sealed.oldest();
    SegmentHeader first = (oldest == null ? writer.segment() : oldest).header();
    return Math.max(termIndex.before().index(), first.previous().index());
  }

  /// Returns whether the log contains this index with this term, or has been compacted past it.
  public boolean contains(EntryId entry) {
    return termIndex.last().index() >= entry.index()
        && (entry.index() < termIndex.before().index()
            || termIndex.termAt(entry.index()) == entry.term());
  }

  /// Discards all entries and restarts the log after a snapshot's last entry (durability.md rule
  /// D-i). The new segment is durable before the old ones are removed, so any crash leaves a valid
  /// log.
  public void resetAfter(EntryId last, long time) throws IOException {
    beginReset(last, time).run();
  }

  /// Like [#resetAfter(EntryId, long)], but waits for disk space and file descriptors.
  public void resetAfter(EntryId last, long time, Completion done) {
    runOrWait(
        () -> nextSegment.prepare(nextNumber(), SegmentPreallocator.FIRST_STEP),
        failure -> {
          if (failure != null) {
            done.completed(failure);
            return;
          }
          try {
            runOrWait(beginReset(last, time), done);
          } catch (IOException e) {
            done.completed(failureLatch.record(e));
          }
        });
  }

  /// Switches to a new, empty segment. Returns the repeatable step that makes the switch durable.
  private Completion.Action beginReset(EntryId last, long time) throws IOException {
    SegmentHeader before = writer.segment().header();
    long number = before.number() + 1;
    NextSegmentPreparer.PreparedSegment ready =
        nextSegment.prepare(number, SegmentPreallocator.FIRST_STEP);
    writer.preallocator().close();
    writer.file().close();
    seal(writer.segment());
    Path begun = directory.resolve(NextSegmentPreparer.name(number, NextSegmentPreparer.LOG));
    SegmentHeader header =
        before.successor(random.nextLong(), writer.lastBlock() + 1, last.index() + 1, last);
    writer.startSegment(new Segment(begun, header), ready.file(), ready.preallocator());
    termIndex.resetAfter(last, time);
    index.resetAfter(last.index());
    writer.writeHeader();
    ready.file().force();
    return () -> {
      publish(ready.path(), begun);
      nextSegment.markUsed(number);
      writer.segment().setDurableBytes(writer.position());
      sealed.removeAll();
    };
  }

  public LogShape shape() {
    return termIndex.shape();
  }

  private void allocateSpace(long end) throws IOException {
    if (commitSizes.isLarge()) {
      writer.preallocator().reserveForLargeWrite(end);
    } else {
      writer.preallocator().allocateTo(end);
    }
  }

  /// Returns how many bytes of the next segment to preallocate initially.
  private long initialPreallocation() {
    return commitSizes.isLarge()
        ? SegmentPreallocator.FIRST_STEP
        : Math.min(writer.preallocator().step(), segmentBytes);
  }

  /// Schedules background preallocation if space is running low.
  private void prepareAhead() {
    SegmentPreallocator zeros = writer.preallocator();
    boolean zerosWanted =
        !commitSizes.isLarge()
            && zeros.allocatedEnd() < segmentBytes
            && zeros.isRunningLow(writer.position());
    boolean nextWanted = writer.position() > segmentBytes / 2 && !nextSegment.isReady();
    if ((zerosWanted || nextWanted) && preparing.compareAndSet(false, true)) {
      long number = nextNumber();
      long zerosOfNext = initialPreallocation();
      try {
        background.execute(() -> {
          try {
            prepare(zerosWanted ? zeros : null, nextWanted ? number : 0, zerosOfNext);
          } finally {
            preparing.set(false);
          }
        });
      } catch (RejectedExecutionException _) {
        // The executor is shutting down. Each write will allocate its own space.
        preparing.set(false);
      }
    }
  }

  /// Preallocates space. Returns false if there is a shortage to wait for.
  private boolean prepare(
      @Nullable SegmentPreallocator zeros, long nextNumber, long initialPreallocation) {
    try {
      if (zeros != null) {
        zeros.allocateNextStep(segmentBytes);
      }
      if (nextNumber > 0) {
        nextSegment.prepareAhead(nextNumber, initialPreallocation);
      }
      return true;
    } catch (IOException e) {
      return onPreallocationFailed(e);
    }
  }

  private boolean onPreallocationFailed(IOException error) {
    if (StorageException.isRetryable(error)) {
      freeSpace.reportShortage(error);
      return false;
    }
    // The error is fatal, so there is nothing to wait for. The next write reports it.
    failureLatch.record(error);
    return true;
  }

  /// Retries a write that lacked disk space. The disk is still reported as full until a whole
  /// increment of space for future writes can be preallocated too.
  public void retryAllocation() {
    if (freeSpace.hasShortage() && !failureLatch.isSet()) {
      spares.deleteAll();
    }
    BlockedWrite waiting = blockedWrite;
    if (waiting != null) {
      blockedWrite = null;
      waiting.retry().run();
    }
    // Only this method ends a shortage. If the background task did, the caller would stop polling
    // while a write is still blocked.
    if (blockedWrite == null
        && freeSpace.hasShortage()
        && (failureLatch.isSet() || prepareAfterShortage())) {
      freeSpace.clearShortage();
    }
  }

  private boolean prepareAfterShortage() {
    try {
      reserve.require(0, 0);
    } catch (IOException e) {
      return onPreallocationFailed(e);
    }
    boolean nextWanted = writer.position() > segmentBytes / 2;
    return prepare(writer.preallocator(), nextWanted ? nextNumber() : 0, initialPreallocation());
  }

  private long nextNumber() {
    return writer.segment().header().number() + 1;
  }

  public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
    return reader.read(firstIndex, maxBytes);
  }

  /// Estimates the bytes on disk of the entries from index `first` on.
  public long bytesFrom(long first) {
    return index.bytesFrom(first);
  }

  /// Returns the number of the last log block known to be fsynced. It is saved outside the log, so
  /// that recovery can detect a truncated log.
  public long durableBlock() {
    return writer.durableBlock();
  }

  /// Returns the commit index that the log records for use by recovery. It never exceeds the last
  /// durable entry.
  public long commitIndex() {
    return writer.commit();
  }

  /// Makes pending and future writes fail instead of waiting for disk space.
  public void stopWaitingForSpace() {
    closing = true;
    BlockedWrite waiting = blockedWrite;
    if (waiting != null) {
      blockedWrite = null;
      waiting
          .done()
          .completed(
              failureLatch.record(
                  new StorageException("the storage was closed while waiting for disk space")));
    }
  }

  public void close() throws IOException {
    stopWaitingForSpace();
    sealed.close();
    writer.preallocator().close();
    try (var _ = writer.file();
        Closeable _ = files::close) {
      nextSegment.close();
      spares.deleteAll();
    }
  }
}
