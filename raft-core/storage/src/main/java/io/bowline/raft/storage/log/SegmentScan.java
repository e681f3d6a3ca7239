package io.bowline.raft.storage.log;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Reads one log segment file sequentially, and passes the blocks before the first invalid byte to
/// a callback. Beyond that byte, it searches every aligned offset for block headers, because they
/// record which earlier blocks had been fsynced (durability.md rule F3) and show which are lost. It
/// writes nothing; [RecoveryScan] interprets the result.
final class SegmentScan {
  private final Path path;
  private final FileReadWindow window;
  private final ScannedBlockHeaders seen;
  private final boolean decodeMemberships;
  private final CRC32C crc = new CRC32C();
  private final FrameHeaderChecksum frameChecksum = new FrameHeaderChecksum();
  private final CRC32C headers = new CRC32C();
  private final List<LogCorruption> corruptions = new ArrayList<>();
  private @Nullable BlockHeader lastHeader;
  private @Nullable SegmentFooter footer;
  private long highestNumber;
  private long provenBlock;
  private long highestTerm;
  private long end;
  private long blocks;
  private long entries;

  /// The highest end offset that a valid block header of this segment states.
  private long writtenEnd;

  /// Receives the intact blocks in order.
  interface Sink {
    void accept(IntactBlock block) throws StorageException;
  }

  SegmentScan(Path path, DiskFile file, ScannedBlockHeaders seen) throws IOException {
    this(path, file, seen, true);
  }

  /// Creates a scan whose last argument says whether to decode membership entries. Pass false for a
  /// [LegacyLog], where they have a different layout.
  SegmentScan(Path path, DiskFile file, ScannedBlockHeaders seen, boolean decodeMemberships)
      throws IOException {
    this.decodeMemberships = decodeMemberships;
    this.seen = seen;
    this.path = path;
    this.window = new FileReadWindow(file);
  }

  /// Returns the segment file's header, or null if it is corrupt.
  @Nullable SegmentHeader header() throws IOException {
    if (!window.load(0, SegmentHeader.BYTES)) {
      return null;
    }
    try {
      return SegmentHeader.decode(window.view());
    } catch (StorageException | IllegalArgumentException e) {
      throw new StorageException(path + ": " + e.getMessage(), e);
    }
  }

  /// Reads all blocks; `previous` is the block before the segment's first one.
  void scan(SegmentHeader header, @Nullable BlockHeader previous, Sink sink) throws IOException {
    lastHeader = previous;
    end = header.alignment();
    long expected = header.firstBlock();
    long offset = end;
    while (offset < window.size()) {
      footer = footerAt(offset, header);
      if (footer != null) {
        offset += header.alignment();
        break;
      }
      BlockHeader block = blockAt(offset, header.epoch());
      if (block == null || block.number() < expected) {
        offset += header.alignment();
        continue;
      }
      if (block.number() > expected || (corruptions.isEmpty() && offset != end)) {
        corruptions.add(missing(end, expected, block.number() - 1, block));
      }
      boolean intact = readFrames(block, sink);
      lastHeader = block;
      expected = block.number() + 1;
      if (intact) {
        offset = Segment.align(block.end(), header.alignment());
        end = corruptions.isEmpty() ? offset : end;
      } else {
        // The block is damaged, so do not trust its length to find the next one.
        offset += header.alignment();
      }
    }
    collectEvidence(offset, header);
  }

  /// Searches the rest of the file, after the footer, for block headers left by an interrupted
  /// write. Their sequence numbers are recorded so that new blocks never reuse them (durability.md
  /// rule F3).
  private void collectEvidence(long from, SegmentHeader header) throws IOException {
    for (long offset = from; offset < window.size(); offset += header.alignment()) {
      blockAt(offset, header.epoch());
    }
  }

  /// Collects block numbers and terms from a file without a valid header (durability.md rule F4).
  void scanWithoutHeader(long numbersAbove) throws IOException {
    for (long offset = 0; offset < window.size(); offset += SegmentHeader.BYTES) {
      BlockHeader block = window.load(offset, BlockHeader.HEADER_BYTES) ? decode(offset) : null;
      if (block != null && block.number() > numbersAbove) {
        recordHeader(block);
      }
    }
  }

  private @Nullable SegmentFooter footerAt(long offset, SegmentHeader header) throws IOException {
    if (!window.load(offset, SegmentFooter.BYTES)) {
      return null;
    }
    SegmentFooter found =
        SegmentFooter.decode(window.view(), window.positionOf(offset), offset, crc);
    if (found == null || found.epoch() != header.epoch() || found.segment() != header.number()) {
      return null;
    }
    provenBlock = Math.max(provenBlock, found.lastBlock());
    highestNumber = Math.max(highestNumber, found.lastBlock());
    return found;
  }

  private @Nullable BlockHeader blockAt(long offset, long epoch) throws IOException {
    if (!window.load(offset, BlockHeader.HEADER_BYTES)) {
      return null;
    }
    BlockHeader block = decode(offset);
    if (block == null || block.epoch() != epoch) {
      return null;
    }
    recordHeader(block);
    return block;
  }

  private @Nullable BlockHeader decode(long offset) throws StorageException {
    try {
      return BlockHeader.decode(window.view(), window.positionOf(offset), offset, crc);
    } catch (StorageException e) {
      throw new StorageException(path + ": " + e.getMessage(), e);
    }
  }

  /// Records a valid block header. The header states which earlier blocks had been fsynced, and
  /// that remains true even if this block's entries are corrupt.
  private void recordHeader(BlockHeader block) {
    seen.add(block);
    writtenEnd = Math.max(writtenEnd, block.end());
    highestNumber = Math.max(highestNumber, block.number());
    provenBlock = Math.max(provenBlock, block.durableBlock());
    highestTerm = Math.max(highestTerm, block.last().term());
  }

  private LogCorruption missing(long offset, long from, long to, @Nullable BlockHeader next) {
    return new LogCorruption.MissingBlocks(
        path,
        offset,
        from,
        to,
        FaultyIndexRanges.first(lastHeader, from, to, next),
        FaultyIndexRanges.last(next));
  }

  /// Verifies a block's entries and returns whether they are intact. Passes the block to `sink` if
  /// no corruption has been found in the file so far.
  private boolean readFrames(BlockHeader block, Sink sink) throws IOException {
    if (!window.load(block.offset(), (long) BlockHeader.HEADER_BYTES + block.byteLength())) {
      corruptions.add(
          new LogCorruption.CorruptEntries(
              path,
              block.number(),
              block.first(),
              block.last().index(),
              "the file ends at byte " + window.size() + ", in the middle of the block"));
      return false;
    }
    FrameVerifier frames = new FrameVerifier(path, block, frameChecksum, crc, decodeMemberships);
    long framesAt = block.offset() + BlockHeader.HEADER_BYTES;
    frames.verify(window.bytes(), window.positionOf(framesAt), framesAt);
    corruptions.addAll(frames.corruptions());
    if (corruptions.isEmpty()) {
      FieldCodec.update(
          headers, window.view(), window.positionOf(block.offset()), BlockHeader.HEADER_BYTES);
      blocks++;
      entries += block.count();
      sink.accept(frames.block((int) headers.getValue(), blocks, entries));
    }
    return frames.corruptions().isEmpty();
  }

  /// Returns the invalid regions in file order, including any torn tail (durability.md rule D-b).
  List<LogCorruption> corruptions() {
    return corruptions;
  }

  @Nullable SegmentFooter footer() {
    return footer;
  }

  /// The newest valid block header.
  @Nullable BlockHeader lastBlock() {
    return lastHeader;
  }

  /// Returns the highest block number seen (durability.md rule F3).
  long highestNumber() {
    return highestNumber;
  }

  /// Returns the highest block number that this file records as durable.
  long provenBlock() {
    return provenBlock;
  }

  long highestTerm() {
    return highestTerm;
  }

  /// Returns the offset at which the intact prefix of the file ends.
  long end() {
    return end;
  }

  long blocks() {
    return blocks;
  }

  long size() {
    return window.size();
  }

  /// Returns how many bytes an interrupted write left after [#end]. Only blocks whose header
  /// survives count, because any other bytes may be left from an earlier use of the file.
  long tornBytes() {
    return Math.max(0, Math.min(writtenEnd, window.size()) - end);
  }
}
