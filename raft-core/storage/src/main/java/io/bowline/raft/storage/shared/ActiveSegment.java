package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.shared.format.BlockBuilder;
import io.bowline.raft.storage.shared.format.BlockHeader;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import io.bowline.raft.storage.shared.format.SegmentHeader;
import java.io.Closeable;
import java.io.IOException;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The segment that the shared log is appending to. Preallocates space and rolls to the next
/// segment. Guarded by the lock of [GroupCommitWriter].
final class ActiveSegment implements Closeable {
  /// From this block size on, extending the file is cheaper than preallocating zeros.
  private static final int LARGE_BLOCK_BYTES = 64 << 10;

  private static final int MAX_PREALLOCATION_BYTES = 1 << 20;

  /// Reserved for destroying groups, compaction records and peers' boot IDs on a full disk.
  private static final int METADATA_RESERVE_BYTES = 1 << 20;

  /// The headers, padding and proof that the cleaner may add when it copies one segment.
  private static final int CLEANING_OVERHEAD_BYTES = 6 * BlockHeader.PAGE;

  /// A file and its header.
  record OpenSegment(SegmentHeader header, DiskFile file) {}

  private final SegmentFiles segments;
  private final long segmentBytes;
  private final LongSupplier liveBytes;
  private final RandomGenerator random;
  private final BlockBuilder staging = new BlockBuilder();
  private OpenSegment open;

  /// The next segment file while a switch to it is unfinished, otherwise null. The manifest (the
  /// stored list of segments) may already name it as the newest, so nothing more may be written to
  /// the current segment.
  private @Nullable OpenSegment next;

  private long position;
  private volatile long allocatedEnd;
  private volatile long end;
  private long lastBlock;
  private long segmentToSeal;

  /// A moving average of the block sizes. It keeps an occasional small block from preallocating
  /// zeros that large blocks would overwrite at once.
  private int averageBlockBytes;

  ActiveSegment(
      SegmentFiles segments,
      OpenSegment open,
      long position,
      long segmentBytes,
      LongSupplier liveBytes,
      RandomGenerator random) {
    this.segments = segments;
    this.open = open;
    this.position = position;
    this.allocatedEnd = position;
    this.end = SegmentFiles.logPosition(open.header().number(), position);
    this.lastBlock = open.header().copiedBlock();
    this.segmentBytes = segmentBytes;
    this.liveBytes = liveBytes;
    this.random = random;
  }

  DiskFile file() {
    return open.file();
  }

  long lastBlock() {
    return lastBlock;
  }

  /// Returns the log position after the last block. Callable from any thread.
  long end() {
    return end;
  }

  /// Returns the total size of all segments. Callable from any thread.
  long bytes() {
    return segments.sealedBytes() + allocatedEnd;
  }

  /// Makes the next block start a new segment, if the given segment is still the active one.
  void sealEarly(long segment) {
    segmentToSeal = Math.max(segmentToSeal, segment);
  }

  boolean isFull(int length) {
    return next != null
        || open.header().number() == segmentToSeal
        || (position + BlockHeader.paddedSize(length) > segmentBytes
            && position > BlockHeader.PAGE);
  }

  /// Starts the next segment. All blocks must be durable. May be repeated after a retryable error.
  private void roll() throws IOException {
    OpenSegment made = next;
    if (made == null) {
      SegmentHeader before = open.header();
      SegmentHeader header =
          new SegmentHeader(
              before.directory(), before.number() + 1, random.nextLong(), lastBlock + 1, lastBlock);
      made = new OpenSegment(header, segments.create(header));
      next = made;
      made.file().force();
    }
    long allocated = made.file().size() & -BlockHeader.PAGE;
    segments.publishNewest(made.header().number(), lastBlock);
    segments.markSealed(open.header().number(), allocatedEnd);
    DiskFile full = open.file();
    open = made;
    next = null;
    position = BlockHeader.PAGE;
    allocatedEnd = allocated;
    full.close();
  }

  /// Starts a new segment if this one [is full][#isFull]. Allocates disk space for a block with
  /// `length` bytes of records, and for one more block header. The extra header is needed to record
  /// later that this block was fsynced. A retryable error leaves the log intact (durability.md rule
  /// D-e).
  BlockBuilder allocate(int length) throws IOException {
    try {
      return allocateKeepingReserve(length);
    } catch (IOException e) {
      if (StorageException.isLackOfSpace(e) && segments.spare.delete()) {
        return allocateKeepingReserve(length);
      }
      throw e;
    }
  }

  private BlockBuilder allocateKeepingReserve(int length) throws IOException {
    // The cleaner must copy a segment's live records before it can delete the segment, and may
    // have to copy all live records before it reaches any dead ones.
    long live = liveBytes.getAsLong() + length;
    long forCleaning = Math.min(live, segmentBytes) + live / segmentBytes * CLEANING_OVERHEAD_BYTES;
    segments.reserve.require(length, forCleaning + Math.min(segmentBytes, METADATA_RESERVE_BYTES));
    return beginBlock(length, MAX_PREALLOCATION_BYTES);
  }

  /// Like [#allocate], but releases the disk reserve if needed and allocates nothing ahead.
  BlockBuilder allocateFromReserve(int length) throws IOException {
    return segments.reserve.call(() -> beginBlock(length, 0));
  }

  private BlockBuilder beginBlock(int length, int maxAheadBytes) throws IOException {
    if (isFull(length)) {
      roll();
    }
    long needed = position + BlockHeader.paddedSize(length) + (length == 0 ? 0 : BlockHeader.PAGE);
    averageBlockBytes += (Math.min(length, MAX_PREALLOCATION_BYTES) - averageBlockBytes) / 8;
    if (needed > allocatedEnd
        && (Math.max(length, averageBlockBytes) < LARGE_BLOCK_BYTES
            || maxAheadBytes == 0
            || file().roomToGrow() < segmentBytes + length)) {
      long goal =
          Math.max(
              needed,
              Math.min(segmentBytes, allocatedEnd + Math.min(allocatedEnd, maxAheadBytes))
                  & -BlockHeader.PAGE);
      for (long at = allocatedEnd; at < goal; at += SegmentFiles.MAX_ZERO_BYTES) {
        int step = (int) Math.min(SegmentFiles.MAX_ZERO_BYTES, goal - at);
        file().write(SegmentFiles.zeros(step), at);
        allocatedEnd = at + step;
      }
    }
    staging.begin(length, SegmentFiles.logPosition(open.header().number(), position));
    return staging;
  }

  /// Writes the records added since [#allocate] as one block.
  BlockHeader write(long durableBlock) throws IOException {
    BlockHeader block = staging.writeTo(file(), open.header().epoch(), ++lastBlock, durableBlock);
    position = block.end();
    end = SegmentFiles.logPosition(open.header().number(), position);
    allocatedEnd = Math.max(allocatedEnd, position);
    return block;
  }

  @Override
  public void close() throws IOException {
    try {
      if (next != null) {
        next.file().close();
      }
    } finally {
      file().close();
    }
  }
}
