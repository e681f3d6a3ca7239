package io.bowline.raft.storage.log;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Encodes batches of log entries as blocks (a header followed by entries), and appends them to the
/// current segment file through a reusable direct buffer. The caller is responsible for fsync.
/// Owned by the log stage, which performs the node's disk writes.
final class BlockWriter {
  private static final int FIRST_STAGING = 64 << 10;
  private static final int MAX_STAGING = 1 << 20;
  private static final byte[] ZEROS = new byte[4096];

  private final TermAndMembershipIndex termIndex;
  private final SparseLogIndex index;
  private final FrameHeaderChecksum frameChecksum = new FrameHeaderChecksum();

  /// The write buffer, which holds file content from offset [#stagedAt]. Writes must be aligned, so
  /// the unaligned tail of one write stays here and is repeated by the next.
  private ByteBuffer staging = DiskFile.memory(FIRST_STAGING);

  private long stagedAt;
  private int unit;

  private volatile Segment segment; // also read by the scrubber
  private DiskFile file;
  private SegmentPreallocator preallocator;
  private boolean headerIsWritten;
  private long position;
  private final CRC32C headers = new CRC32C();
  private long blocks;
  private long entries;

  private long lastBlock;
  private long durableBlock;
  private long firstOfLastBlock;
  private BlockHeader.@Nullable Kind lastKind;
  private long commit;
  private long writtenCommit;

  /// The entries and kind of a block that is about to be written.
  private record PlannedBlock(EntryBatch batch, BlockHeader.Kind kind) {}

  /// Creates a writer for a segment that has no header or blocks yet.
  ///
  /// @param durableBlock the number of the log's last block; it and all earlier ones are durable
  /// @param firstOfLastBlock the first index of that block
  /// @param commit the last known commit index
  /// @param lastNumber the highest block number ever seen; new blocks get higher ones
  ///   (durability.md rule F3)
  BlockWriter(
      Segment segment,
      DiskFile file,
      SegmentPreallocator preallocator,
      TermAndMembershipIndex termIndex,
      SparseLogIndex index,
      long durableBlock,
      long firstOfLastBlock,
      long lastNumber,
      long commit) {
    this.segment = segment;
    this.file = file;
    this.preallocator = preallocator;
    this.termIndex = termIndex;
    this.index = index;
    this.lastBlock = lastNumber;
    this.durableBlock = durableBlock;
    this.firstOfLastBlock = firstOfLastBlock;
    this.commit = commit;
    this.writtenCommit = commit;
    this.position = segment.firstBlockOffset();
    this.unit = file.writeUnit();
  }

  /// Switches to a new segment, whose header is written together with its first block.
  void startSegment(Segment next, DiskFile nextFile, SegmentPreallocator nextPreallocator) {
    segment = next;
    file = nextFile;
    preallocator = nextPreallocator;
    unit = nextFile.writeUnit();
    headerIsWritten = false;
    position = next.firstBlockOffset();
    headers.reset();
    blocks = 0;
    entries = 0;
  }

  Segment segment() {
    return segment;
  }

  /// Returns the active segment's file.
  DiskFile file() {
    return file;
  }

  SegmentPreallocator preallocator() {
    return preallocator;
  }

  /// Returns the file offset of the next block.
  long position() {
    return position;
  }

  /// The number of the newest block, durable or not.
  long lastBlock() {
    return lastBlock;
  }

  long durableBlock() {
    return durableBlock;
  }

  long commit() {
    return commit;
  }

  boolean hasUnwrittenCommit() {
    return commit > writtenCommit;
  }

  /// Returns whether the active segment has no blocks.
  boolean isEmpty() {
    return blocks == 0;
  }

  /// Returns whether the segment is empty or ends with a sync block, an empty block that records
  /// all earlier blocks as durable. If so, no further sync block is needed.
  boolean tailIsProven() {
    return blocks == 0 || lastKind == BlockHeader.Kind.SYNC;
  }

  /// Calls [#markDurable] unless the segment is empty.
  void markDurableIfWritten() {
    if (blocks > 0) {
      markDurable();
    }
  }

  /// Marks all written blocks as durable. The next block header records this (durability.md rule
  /// F3).
  void markDurable() {
    durableBlock = lastBlock;
  }

  /// Raises the commit index that later block headers record for use by recovery. The value is
  /// capped at the last durable entry (durability.md rule O5).
  void advanceCommitHint(long index) {
    commit = Math.max(commit, Math.min(index, termIndex.last().index()));
  }

  /// Returns an upper bound on the file space that [#write] needs for these batches.
  long requiredBytes(List<EntryBatch> batches) {
    long bytes = 0;
    for (EntryBatch batch : batches) {
      long joined = batch.byteLength();
      long cuts = joined / BlockHeader.MAX_BLOCK_BYTES * 2 + 1;
      bytes += joined + cuts * (BlockHeader.HEADER_BYTES + segment.header().alignment());
    }
    return bytes;
  }

  /// Writes one group commit into preallocated space, without fsync.
  void write(List<EntryBatch> batches) throws IOException {
    writeBlocks(planBlocks(batches));
  }

  /// Like [#write], for the entries of a block that recovery found.
  void writeCopy(BlockHeader original, List<EntryBatch> batches) throws IOException {
    List<PlannedBlock> pieces = planBlocks(batches);
    if (original.first() <= termIndex.before().index()) {
      // The block overwrote the end of a segment that compaction has since deleted, so the log
      // starts with it. It was planned as an overwrite above, which the next recovery relies on.
      termIndex.resetAfter(original.previous(), 0);
    }
    writeBlocks(pieces);
  }

  private void writeBlocks(List<PlannedBlock> pieces) throws IOException {
    beginStaging();
    BlockHeader[] written = new BlockHeader[pieces.size()];
    for (int i = 0; i < written.length; i++) {
      EntryBatch batch = pieces.get(i).batch();
      // A forced recovery may overwrite entries that were committed.
      commit = Math.min(commit, batch.firstIndex() - 1);
      written[i] = block(pieces.get(i).kind(), batch.firstIndex(), batch.last(), batch);
      stage(written[i], batch);
      termIndex.append(batch);
    }
    finish();
    for (int i = 0; i < written.length; i++) { // expose blocks to readers only once written
      EntryBatch batch = pieces.get(i).batch();
      index.add(
          segment,
          written[i],
          FrameCursor.fingerprint(batch),
          visitor -> FrameCursor.walk(batch, visitor));
    }
  }

  /// Writes an empty block that records the durability of all earlier blocks (durability.md rule
  /// D-c).
  void writeSync() throws IOException {
    beginStaging();
    EntryId last = termIndex.last();
    BlockHeader block = block(BlockHeader.Kind.SYNC, last.index() + 1, last, EntryBatch.EMPTY);
    stage(block, EntryBatch.EMPTY);
    finish();
    index.add(segment, block, 0, null);
  }

  /// Writes only the segment header.
  void writeHeader() throws IOException {
    beginStaging();
    finish();
  }

  /// Writes the footer that marks the segment file as complete. All its blocks must already be
  /// durable (durability.md rule F4).
  void writeFooter() throws IOException {
    SegmentHeader header = segment.header();
    new SegmentFooter(
            header.epoch(),
            position,
            header.number(),
            lastBlock,
            termIndex.last(),
            blocks,
            entries,
            (int) headers.getValue())
        .encode(staging);
    finish();
  }

  /// Merges consecutive batches into log blocks. A new block starts when the size limit is reached,
  /// or when a batch replaces earlier entries instead of following them.
  private List<PlannedBlock> planBlocks(List<EntryBatch> batches) {
    List<PlannedBlock> pieces = new ArrayList<>(batches.size());
    List<EntryBatch> joined = new ArrayList<>(batches.size());
    long last = termIndex.last().index();
    long bytes = 0;
    BlockHeader.Kind kind = BlockHeader.Kind.APPEND;
    for (EntryBatch batch : batches) {
      if (batch.isEmpty()) {
        continue;
      }
      if (batch.firstIndex() > last + 1) {
        throw new IllegalArgumentException(
            "entries from " + batch.firstIndex() + " leave a gap after index " + last);
      }
      boolean overwrites = batch.firstIndex() <= last;
      if (overwrites || bytes + batch.byteLength() > BlockHeader.MAX_BLOCK_BYTES) {
        splitIntoBlocks(joined, kind, pieces);
        kind = overwrites ? BlockHeader.Kind.OVERWRITE : BlockHeader.Kind.APPEND;
        bytes = 0;
      }
      joined.add(batch);
      bytes += batch.byteLength();
      last = batch.lastIndex();
    }
    splitIntoBlocks(joined, kind, pieces);
    return pieces;
  }

  private static void splitIntoBlocks(
      List<EntryBatch> joined, BlockHeader.Kind first, List<PlannedBlock> pieces) {
    if (joined.isEmpty()) {
      return;
    }
    EntryBatch rest = EntryBatch.join(joined);
    joined.clear();
    BlockHeader.Kind kind = first;
    while (rest.byteLength() > BlockHeader.MAX_BLOCK_BYTES && rest.count() > 1) {
      EntryBatch head = rest.cut(rest.firstIndex(), BlockHeader.MAX_BLOCK_BYTES);
      pieces.add(new PlannedBlock(head, kind));
      kind = BlockHeader.Kind.APPEND;
      rest = rest.range(head.lastIndex() + 1, rest.lastIndex());
    }
    pieces.add(new PlannedBlock(rest, kind));
  }

  private BlockHeader block(BlockHeader.Kind kind, long first, EntryId last, EntryBatch batch) {
    EntryId previous = new EntryId(first - 1, termIndex.termAt(first - 1));
    return new BlockHeader(
        kind,
        segment.header().epoch(),
        position,
        lastBlock + 1,
        durableBlock,
        firstOfLastBlock,
        previous,
        first,
        last,
        batch.count(),
        (int) batch.byteLength(),
        Math.min(commit, previous.index()),
        FrameCursor.headersCrc(batch, frameChecksum));
  }

  private void beginStaging() {
    if (!headerIsWritten) {
      staging.clear();
      stagedAt = 0;
      staging.put(segment.header().encode());
      padTo(segment.firstBlockOffset());
      headerIsWritten = true;
    }
  }

  private void stage(BlockHeader block, EntryBatch batch) throws IOException {
    if (staging.remaining() < BlockHeader.HEADER_BYTES + segment.header().alignment()) {
      flush();
    }
    int headerAt = staging.position();
    block.encode(staging);
    FieldCodec.update(headers, staging, headerAt, BlockHeader.HEADER_BYTES);
    batch.writeTo(this::stageBytes);
    if (staging.remaining() < segment.header().alignment()) {
      flush();
    }
    long end = segment.align(block.end());
    padTo(end);
    position = end;
    lastBlock = block.number();
    firstOfLastBlock = block.first();
    lastKind = block.kind();
    writtenCommit = block.commit();
    blocks++;
    entries += block.count();
  }

  private void stageBytes(byte[] bytes, int offset, int length) throws IOException {
    int done = 0;
    while (done < length) {
      if (!staging.hasRemaining()) {
        growOrFlush();
      }
      int part = Math.min(length - done, staging.remaining());
      staging.put(bytes, offset + done, part);
      done += part;
    }
  }

  private void growOrFlush() throws IOException {
    if (staging.capacity() >= MAX_STAGING) {
      flush();
      return;
    }
    ByteBuffer larger = DiskFile.memory(Math.min(MAX_STAGING, 4 * staging.capacity()));
    staging = larger.put(staging.flip());
  }

  private void padTo(long end) {
    staging.put(ZEROS, 0, (int) (end - stagedAt - staging.position()));
  }

  /// Writes the buffer, zero-padded to the file's write alignment. Keeps the unaligned tail,
  /// because the next write must start at an aligned offset and repeat it.
  private void finish() throws IOException {
    int length = staging.position();
    int alignedLength = length + unit - 1 & -unit;
    staging.put(ZEROS, 0, alignedLength - length);
    writeOut(alignedLength);
    preallocator.releaseUnused(stagedAt + alignedLength);
    keep(length & -unit, length);
  }

  /// Frees buffer space by writing everything up to the last aligned offset.
  private void flush() throws IOException {
    int length = staging.position();
    int alignedLength = length & -unit;
    writeOut(alignedLength);
    keep(alignedLength, length);
  }

  private void writeOut(int length) throws IOException {
    if (stagedAt + length > preallocator.allocatedEnd()) {
      throw new IllegalStateException(
          segment.name()
              + ": a write up to byte "
              + (stagedAt + length)
              + " exceeds the preallocated space");
    }
    file.write(staging.slice(0, length), stagedAt);
  }

  /// Moves the given range to the start of the buffer and discards the rest.
  private void keep(int from, int to) {
    staging.limit(to).position(from);
    staging.compact();
    stagedAt += from;
  }
}
