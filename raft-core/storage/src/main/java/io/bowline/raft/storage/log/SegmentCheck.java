package io.bowline.raft.storage.log;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.StoredFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.zip.CRC32C;

/// Verifies one segment of an open log, including overwritten entries. A corrupt segment is sealed
/// if it is still active, and is then removed by compaction.
///
/// The stored checksums accept intact entries of the same indexes and sizes from another file. The
/// check therefore also compares the segment's fingerprint with the one in memory.
final class SegmentCheck implements StoredFile {
  private final Disk disk;
  private final Segment segment;
  private final SealedSegments sealed;
  private final Segment.Contents expected;

  /// The part of the file that the successful steps so far have read.
  private Segment.Contents found = new Segment.Contents(0, 0);

  private boolean hasForeignEntries;

  SegmentCheck(Disk disk, Segment segment, SealedSegments sealed) {
    this.disk = disk;
    this.segment = segment;
    this.sealed = sealed;
    this.expected = segment.contents();
  }

  @Override
  public Path path() {
    return segment.path();
  }

  @Override
  public Verified verify(long offset) throws IOException {
    boolean hasFooter = segment.hasFooter();
    long end = hasFooter ? Long.MAX_VALUE : segment.durableBytes();
    if (end == 0 || segment.isDropped()) {
      return new Verified(offset, true);
    }
    try (DiskFile file = disk.open(path())) {
      return verify(FileReadWindow.forScrubbing(file), offset, end);
    } catch (IOException e) {
      // Test for compaction last, because it may delete or reuse the file during either read.
      if ((hasFooter && e instanceof CorruptFileException && !hasForeignEntries && passesRecovery())
          || segment.isDropped()) {
        return new Verified(offset, true);
      }
      throw e;
    }
  }

  private Verified verify(FileReadWindow window, long offset, long end) throws IOException {
    if (offset == 0
        && !(window.load(0, SegmentHeader.BYTES)
            && segment.header().equals(SegmentHeader.decode(window.view())))) {
      throw new CorruptFileException("the segment header is invalid");
    }
    CRC32C crc = new CRC32C();
    FrameHeaderChecksum frameChecksum = new FrameHeaderChecksum();
    long epoch = segment.header().epoch();
    long at = Math.max(offset, segment.firstBlockOffset());
    boolean continues = offset == 0 || offset == found.end();
    int fingerprint = offset == 0 ? 0 : found.fingerprint();
    while (at < end && at - offset < STEP_BYTES) {
      load(window, at, BlockHeader.HEADER_BYTES);
      SegmentFooter footer = SegmentFooter.decode(window.view(), window.positionOf(at), at, crc);
      if (footer != null && footer.epoch() == epoch) {
        load(window, at, SegmentFooter.BYTES);
        return new Verified(at + SegmentFooter.BYTES, true);
      }
      BlockHeader block = BlockHeader.decode(window.view(), window.positionOf(at), at, crc);
      if (block == null || block.epoch() != epoch) {
        throw new CorruptFileException("no valid block header or footer at byte " + at);
      }
      if (at > offset && block.end() - offset > STEP_BYTES) {
        break; // the next step starts with this block, so that it is read only once
      }
      load(window, at, block.end() - at);
      FrameVerifier frames = new FrameVerifier(path(), block, frameChecksum, crc, false);
      long framesAt = at + BlockHeader.HEADER_BYTES;
      frames.verify(window.bytes(), window.positionOf(framesAt), framesAt);
      if (!frames.corruptions().isEmpty()) {
        throw new CorruptFileException(
            "in the block at byte "
                + at
                + ", "
                + frames.corruptions().getFirst().describeIndexes());
      }
      at = segment.align(block.end());
      fingerprint += frames.fingerprint();
      if (continues && at == expected.end() && fingerprint != expected.fingerprint()) {
        hasForeignEntries = true;
        throw new CorruptFileException("it holds intact entries that were written elsewhere");
      }
    }
    if (continues) {
      found = new Segment.Contents(at, fingerprint);
    }
    return new Verified(at, at >= end);
  }

  private static void load(FileReadWindow window, long at, long bytes) throws IOException {
    if (!window.load(at, bytes)) {
      throw new CorruptFileException("the file is truncated at byte " + window.size());
    }
  }

  /// Returns whether everything up to the footer's last block is intact. Crash recovery leaves
  /// blocks after that one, which it copied to the next segment and which may never have reached
  /// the disk.
  private boolean passesRecovery() throws IOException {
    try (DiskFile file = disk.open(path())) {
      SegmentScan scan = new SegmentScan(path(), file, new ScannedBlockHeaders(), false);
      if (!segment.header().equals(scan.header())) {
        return false;
      }
      scan.scan(segment.header(), null, _ -> {});
      SegmentFooter footer = scan.footer();
      return footer != null && scan.blocks() >= footer.blocks();
    } catch (NoSuchFileException _) {
      return false;
    }
  }

  @Override
  public Map<GroupId, Long> repair() {
    segment.markCorrupt();
    return segment.hasFooter()
        ? Map.of(segment.header().group(), sealed.indexToDrop(segment))
        : Map.of();
  }
}
