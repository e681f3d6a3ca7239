package io.bowline.raft.storage.log;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.Fields;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads one segment front to back. Hands on the blocks that stand before the first invalid byte;
 * behind it a scan that resynchronises at each multiple of the alignment collects evidence
 * (durability F3) and what is lost. Decides nothing and changes nothing.
 */
final class SegmentScan {
  private final Path path;
  private final FileReadWindow window;
  private final ScannedBlockHeaders seen;
  private final boolean decodeMemberships;
  private final CRC32C crc = new CRC32C();
  private final FrameHeaderChecksum run = new FrameHeaderChecksum();
  private final CRC32C headers = new CRC32C();
  private final List<LogCorruption> damages = new ArrayList<>();
  private @Nullable BlockHeader before;
  private @Nullable SegmentFooter footer;
  private long highestNumber;
  private long provenBlock;
  private long highestTerm;
  private long end;
  private long blocks;
  private long entries;

  /** Whether something of an earlier use of the file was seen: behind its end are no zeros then. */
  private boolean isUsedAgain;

  /** Takes the intact blocks, front to back. */
  interface Sink {
    void accept(IntactBlock block) throws StorageException;
  }

  SegmentScan(Path path, DiskFile file, ScannedBlockHeaders seen) throws IOException {
    this(path, file, seen, true);
  }

  /** Pass false for a {@link LegacyLog}, whose membership entries have a different layout. */
  SegmentScan(Path path, DiskFile file, ScannedBlockHeaders seen, boolean decodeMemberships)
      throws IOException {
    this.decodeMemberships = decodeMemberships;
    this.seen = seen;
    this.path = path;
    this.window = new FileReadWindow(file);
  }

  /** The header, if it is intact. */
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

  /** Reads all blocks; {@code previous} is the block before the segment's first one. */
  void scan(SegmentHeader header, @Nullable BlockHeader previous, Sink sink) throws IOException {
    before = previous;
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
      if (block.number() > expected || (damages.isEmpty() && offset != end)) {
        damages.add(missing(end, expected, block.number() - 1, block));
      }
      boolean whole = readFrames(block, sink);
      before = block;
      expected = block.number() + 1;
      if (whole) {
        offset = Segment.align(block.end(), header.alignment());
        end = damages.isEmpty() ? offset : end;
      } else {
        offset += header.alignment(); // its lengths say nothing: look everywhere
      }
    }
    collectEvidence(offset, header);
  }

  /**
   * Behind a footer only numbers are of interest: of a torn tail that recovery cut off (durability
   * F3).
   */
  private void collectEvidence(long from, SegmentHeader header) throws IOException {
    for (long offset = from; offset < window.size(); offset += header.alignment()) {
      blockAt(offset, header.epoch());
    }
  }

  /** Collects evidence only, of a file whose header is not valid (durability F4). */
  void scanWithoutHeader(long numbersAbove) throws IOException {
    for (long offset = 0; offset < window.size(); offset += SegmentHeader.BYTES) {
      BlockHeader block = window.load(offset, BlockHeader.HEADER_BYTES) ? decode(offset) : null;
      if (block != null && block.number() > numbersAbove) {
        note(block);
      }
    }
  }

  private @Nullable SegmentFooter footerAt(long offset, SegmentHeader header) throws IOException {
    if (!window.load(offset, SegmentFooter.BYTES)) {
      return null;
    }
    SegmentFooter found = SegmentFooter.decode(window.view(), window.at(offset), offset, crc);
    if (found == null || found.epoch() != header.epoch() || found.segment() != header.number()) {
      isUsedAgain |= found != null;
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
      isUsedAgain |= block != null;
      return null;
    }
    note(block);
    return block;
  }

  private @Nullable BlockHeader decode(long offset) throws StorageException {
    try {
      return BlockHeader.decode(window.view(), window.at(offset), offset, crc);
    } catch (StorageException e) {
      throw new StorageException(path + ": " + e.getMessage(), e);
    }
  }

  /** A valid header is evidence of what it says was durable, whatever stands behind it. */
  private void note(BlockHeader block) {
    seen.note(block);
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
        FaultyIndexRanges.first(before, from, to, next),
        FaultyIndexRanges.last(next));
  }

  /** Verifies a block's frames; hands the block on if nothing before it was amiss either. */
  private boolean readFrames(BlockHeader block, Sink sink) throws IOException {
    if (!window.load(block.offset(), (long) BlockHeader.HEADER_BYTES + block.byteLength())) {
      damages.add(
          new LogCorruption.SpoiltEntries(
              path,
              block.number(),
              block.first(),
              block.last().index(),
              "the file ends at byte " + window.size() + ", before its entries do"));
      return false;
    }
    FrameVerifier frames = new FrameVerifier(path, block, run, crc, decodeMemberships);
    long framesAt = block.offset() + BlockHeader.HEADER_BYTES;
    frames.read(window.bytes(), window.at(framesAt), framesAt);
    damages.addAll(frames.spoilt());
    if (damages.isEmpty()) {
      Fields.update(headers, window.view(), window.at(block.offset()), BlockHeader.HEADER_BYTES);
      blocks++;
      entries += block.count();
      sink.accept(frames.block((int) headers.getValue(), blocks, entries));
    }
    return frames.spoilt().isEmpty();
  }

  /**
   * What is wrong, front to back; the torn tail of an open segment looks so too (durability D-b).
   */
  List<LogCorruption> damages() {
    return damages;
  }

  @Nullable SegmentFooter footer() {
    return footer;
  }

  /** The newest valid block header. */
  @Nullable BlockHeader lastBlock() {
    return before;
  }

  /** No number above it was seen (durability F3). */
  long highestNumber() {
    return highestNumber;
  }

  /** The highest number that this file proves durable: it counts in W. */
  long provenBlock() {
    return provenBlock;
  }

  long highestTerm() {
    return highestTerm;
  }

  /** Where the last block before the first invalid byte ends. */
  long end() {
    return end;
  }

  long blocks() {
    return blocks;
  }

  long size() {
    return window.size();
  }

  /**
   * Bytes from {@link #end} on that are not a clean end: zeros, or what an earlier use of the file
   * left.
   */
  long bytesBehindEnd() throws IOException {
    if (isUsedAgain) {
      return before == null ? 0 : Math.max(0, before.end() - end);
    }
    return window.endOfContent(end) - end;
  }
}
