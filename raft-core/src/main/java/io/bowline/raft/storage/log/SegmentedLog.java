package io.bowline.raft.storage.log;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.Poison;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.WholeFile;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.LogShape;
import io.bowline.raft.storage.RaftStorage.RoomListener;
import io.bowline.raft.storage.StorageOptions;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The open write-ahead log of one group. Each append is a group commit: all its entries share one
 * fsync. File space and the next segment are preallocated in the background, so a write rarely
 * waits for allocation, at the cost of some extra disk space.
 *
 * <p>The log stage performs one write at a time. {@link #read} may run concurrently.
 */
public final class SegmentedLog {

  private final Disk disk;
  private final Path directory;
  private final long segmentBytes;
  private final Executor background;
  private final RandomGenerator random;
  private final Poison poison;
  private final TermAndMembershipIndex outline;
  private final SparseLogIndex index;
  private final SegmentFileCache files;
  private final RecycledSegmentPool spares;
  private final SealedSegments sealed;

  private final EntryReader reader;
  private final AppendValidator rules;
  private final BlockWriter writer;
  private final NextSegmentPreparer next;
  private final FreeSpaceState room = new FreeSpaceState();
  private final CommitSizeAverage groups = new CommitSizeAverage();
  private final AtomicBoolean preparing = new AtomicBoolean();
  private @Nullable Held held;
  private boolean closing;

  private volatile long openBytes;

  /** A write that the caller follows with an fsync. */
  private interface Write {
    void run() throws IOException;
  }

  /** A write that is waiting for disk space. */
  private record Held(Runnable again, Completion done) {}

  SegmentedLog(
      RecoveredLog log,
      Disk disk,
      Path directory,
      StorageOptions options,
      Executor background,
      RandomGenerator random,
      Poison poison) {
    this.disk = disk;
    this.directory = directory;
    this.segmentBytes = options.segmentBytes();
    this.background = background;
    this.random = random;
    this.poison = poison;
    this.outline = log.outline();
    this.index = log.index();
    this.files = new SegmentFileCache(disk);
    this.spares = new RecycledSegmentPool(disk, directory, poison);
    this.sealed = new SealedSegments(log.sealed(), spares, background, index, files);
    this.reader = new EntryReader(log.index(), files);
    this.rules = new AppendValidator(outline, reader);
    this.writer = log.writer();
    this.next =
        new NextSegmentPreparer(disk, directory, spares, writer.segment().header().number());
    openBytes = writer.position();
  }

  /** Returns the size on disk, excluding preallocated space. Callable from any thread. */
  public long bytes() {
    return sealed.bytes() + openBytes;
  }

  private void seal(Segment full) {
    full.sealedWith(writer.position());
    sealed.add(full);
    openBytes = 0;
  }

  /** Sets the listener for the start and end of a disk space shortage. */
  public void onRoom(RoomListener listener) {
    room.listen(listener);
  }

  /** Writes and fsyncs the batches as one group commit. */
  public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
    if (poison.refuses(done)) {
      return;
    }
    try {
      rules.require(batches);
    } catch (StorageException e) {
      done.completed(poison.by(e)); // the preceding entry is unreadable
      return;
    }
    writer.noteCommit(commitIndex);
    long bytes = writer.room(batches);
    groups.add(bytes);
    begin(bytes, () -> writer.write(batches), done);
  }

  /**
   * Writes a sync block, unless the last entries are already recorded as durable (durability D-c).
   */
  public void idle(Completion done) {
    if (poison.refuses(done)) {
      return;
    }
    if (writer.tailIsProven()) {
      done.completed(null);
      return;
    }
    begin(writer.room(List.of(EntryBatch.EMPTY)), writer::writeSync, done);
  }

  private void begin(long bytes, Write write, Completion done) {
    if (poison.refuses(done)) {
      return; // the log may have failed while this write waited for space
    }
    try {
      long end = writer.position() + bytes + SegmentFooter.BYTES;
      if (end > segmentBytes && !writer.isEmpty()) {
        writer.zeros().reach(writer.position() + SegmentFooter.BYTES);
        next.prepare(nextNumber(), firstZeros());
        seal(
            failure -> {
              if (failure == null) {
                begin(bytes, write, done);
              } else {
                done.completed(failure);
              }
            });
        return;
      }
      makeRoom(end); // includes the footer, so that sealing cannot run out of space
    } catch (IOException e) {
      if (!StorageException.isRetryable(e)) {
        done.completed(poison.by(e));
        return;
      }
      room.lacks(e); // nothing was written, so the write can be retried (durability D-e)
      held = new Held(() -> begin(bytes, write, done), done);
      if (closing) {
        waitNoLonger();
      }
      return;
    }
    perform(write, done);
  }

  private void perform(Write write, Completion done) {
    try {
      write.run();
      openBytes = writer.position();
    } catch (IOException e) {
      done.completed(poison.by(e));
      return;
    }
    writer
        .file()
        .force(
            failure -> {
              if (failure == null) {
                writer.durable();
                prepareAhead();
                done.completed(null);
              } else {
                done.completed(poison.by(failure));
              }
            });
  }

  /**
   * Seals the active segment and starts the next. The footer must be durable before the next file
   * is renamed into place (durability F4).
   */
  private void seal(Completion done) {
    try {
      writer.writeFooter();
    } catch (IOException e) {
      done.completed(poison.by(e));
      return;
    }
    writer
        .file()
        .force(
            failure -> {
              IOException result = failure;
              if (result == null) {
                try {
                  startNext();
                } catch (IOException e) {
                  result = e;
                }
              }
              done.completed(result == null ? null : poison.by(result));
            });
  }

  private void startNext() throws IOException {
    SegmentHeader full = writer.segment().header();
    long number = full.number() + 1;
    NextSegmentPreparer.Ready ready = next.prepare(number, SegmentPreallocator.FIRST_STEP);
    Path path = directory.resolve(NextSegmentPreparer.name(number, NextSegmentPreparer.LOG));
    WholeFile.publish(disk, ready.path(), path);
    next.used(number);
    writer.zeros().close();
    seal(writer.segment());
    DiskFile before = writer.file();
    EntryId last = outline.last();
    SegmentHeader header =
        full.successor(random.nextLong(), writer.lastBlock() + 1, last.index() + 1, last);
    writer.startSegment(new Segment(path, header), ready.file(), ready.zeros());
    before.close();
  }

  /** Removes the oldest segments whose entries are all at or below {@code upTo}. */
  public void compact(long upTo) {
    if (!poison.isSet()) {
      sealed.compact(upTo, writer.segment(), !writer.isEmpty());
    }
  }

  /** Returns the index just before the first retained entry. */
  public long beginsBehind() {
    Segment oldest = sealed.oldest();
    SegmentHeader first = (oldest == null ? writer.segment() : oldest).header();
    return Math.max(outline.before().index(), first.previous().index());
  }

  /** Returns whether the log contains this index with this term, or has been compacted past it. */
  public boolean holds(EntryId entry) {
    return outline.last().index() >= entry.index()
        && (entry.index() < outline.before().index()
            || outline.termAt(entry.index()) == entry.term());
  }

  /**
   * Discards all entries and restarts the log after a snapshot's last entry (durability D-i). The
   * new segment is durable before the old ones are removed, so any crash leaves a valid log.
   */
  public void beginBehind(EntryId last, long time) throws IOException {
    SegmentHeader before = writer.segment().header();
    long number = before.number() + 1;
    NextSegmentPreparer.Ready ready = next.prepare(number, SegmentPreallocator.FIRST_STEP);
    writer.zeros().close();
    writer.file().close();
    seal(writer.segment());
    Path begun = directory.resolve(NextSegmentPreparer.name(number, NextSegmentPreparer.LOG));
    SegmentHeader header =
        before.successor(random.nextLong(), writer.lastBlock() + 1, last.index() + 1, last);
    writer.startSegment(new Segment(begun, header), ready.file(), ready.zeros());
    outline.beginBehind(last, time);
    index.beginBehind(last.index());
    writer.writeHeader();
    ready.file().force();
    WholeFile.publish(disk, ready.path(), begun);
    next.used(number);
    sealed.removeAll();
  }

  public LogShape shape() {
    return outline.shape();
  }

  private void makeRoom(long end) throws IOException {
    if (groups.areLarge()) {
      writer.zeros().reachForLarge(end);
    } else {
      writer.zeros().reach(end);
    }
  }

  /** Returns how many bytes of the next segment to preallocate initially. */
  private long firstZeros() {
    return groups.areLarge()
        ? SegmentPreallocator.FIRST_STEP
        : Math.min(writer.zeros().step(), segmentBytes);
  }

  /** Schedules background preallocation if space is running low. */
  private void prepareAhead() {
    SegmentPreallocator zeros = writer.zeros();
    boolean zerosWanted =
        !groups.areLarge() && zeros.reached() < segmentBytes && zeros.isShort(writer.position());
    boolean nextWanted = writer.position() > segmentBytes / 2 && !next.isReady();
    if ((zerosWanted || nextWanted) && preparing.compareAndSet(false, true)) {
      long number = nextNumber();
      long zerosOfNext = firstZeros();
      try {
        background.execute(
            () -> {
              try {
                prepare(zerosWanted ? zeros : null, nextWanted ? number : 0, zerosOfNext);
              } finally {
                preparing.set(false);
              }
            });
      } catch (RejectedExecutionException e) {
        preparing.set(false); // the host is closing; the writer allocates on demand
      }
    }
  }

  private void prepare(@Nullable SegmentPreallocator zeros, long nextNumber, long firstZeros) {
    try {
      if (zeros != null) {
        zeros.takeStep(segmentBytes);
      }
      if (nextNumber > 0) {
        next.prepareAhead(nextNumber, firstZeros);
      }
      room.found();
    } catch (IOException e) {
      if (StorageException.isRetryable(e)) {
        room.lacks(e);
      } else {
        poison.by(e);
        room.found(); // stop waiting for space; the next write reports the failure
      }
    }
  }

  /**
   * Retries a write that lacked space. The shortage ends only when a full preallocation step
   * succeeds.
   */
  public void seekRoom() {
    Held waiting = held;
    if (waiting != null) {
      held = null;
      waiting.again().run();
    }
    if (held == null && room.lacking() && !poison.isSet()) {
      spares.remove();
      boolean nextWanted = writer.position() > segmentBytes / 2;
      prepare(writer.zeros(), nextWanted ? nextNumber() : 0, firstZeros());
    }
  }

  private long nextNumber() {
    return writer.segment().header().number() + 1;
  }

  public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
    return reader.read(firstIndex, maxBytes);
  }

  /** Estimates the bytes on disk of the entries from index {@code first} on. */
  public long bytesFrom(long first) {
    return index.bytesFrom(first);
  }

  /** Returns the highest block number known to be durable, for use as a recovery hint. */
  public long durableBlock() {
    return writer.durableBlock();
  }

  /** Returns the latest commit index hint, capped at the last durable entry. */
  public long commitIndex() {
    return writer.commit();
  }

  /** Makes pending and future writes fail instead of waiting for disk space. */
  public void waitNoLonger() {
    closing = true;
    Held waiting = held;
    if (waiting != null) {
      held = null;
      waiting
          .done()
          .completed(
              poison.by(
                  new StorageException("the storage was closed while waiting for disk space")));
    }
  }

  @SuppressWarnings("try") // the resources are only closed
  public void close() throws IOException {
    waitNoLonger();
    sealed.close();
    writer.zeros().close();
    try (DiskFile written = writer.file();
        Closeable read = files::close) {
      next.close();
      spares.remove();
    }
  }
}
