package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.shared.format.BlockHeader;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import io.bowline.raft.storage.shared.format.SegmentHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;

/// Verifies one segment of an open shared log, including the records that are no longer needed,
/// because a start refuses any corrupt block.
///
/// The cleaner removes a corrupt segment. It copies metadata from memory, and verifies each record
/// of entries by itself, so only a group whose own entries are corrupt has to take a snapshot.
record SharedSegmentCheck(
    SegmentFiles segments, ActiveSegment active, SegmentCleaner cleaner, long number)
    implements StoredFile {
  @Override
  public Path path() {
    return segments.path(number);
  }

  @Override
  public Verified verify(long offset) throws IOException {
    try (DiskFile file = segments.disk.open(path())) {
      Verified part = verify(new BufferedFile(file), offset);
      if (part.isLast()) {
        if (number == segments.unusableSegment) {
          throw new CorruptFileException("some entries cannot be read back as they were written");
        }
        cleaner.onVerified(number);
      }
      return part;
    } catch (IOException e) {
      if (number < segments.manifest().firstSegment()) {
        return new Verified(offset, true);
      }
      throw e;
    }
  }

  private Verified verify(DiskFile file, long offset) throws IOException {
    // Read the end of the log before the file, so that all bytes up to it have been written.
    long end = active.end();
    long lastBlock = number < segments.manifest().newestSegment() ? lastBlock() : Long.MAX_VALUE;
    SegmentHeader header = SegmentHeader.read(file);
    if (header == null
        || header.number() != number
        || header.directory() != segments.manifest().id()) {
      throw new CorruptFileException("the log file is corrupt: the segment header is invalid");
    }
    long at = Math.max(offset, BlockHeader.PAGE);
    long verifiedBlock = header.firstBlock() - 1;
    while (verifiedBlock < lastBlock && SegmentFiles.logPosition(number, at) < end) {
      if (at - offset >= STEP_BYTES) {
        return new Verified(at, false);
      }
      BlockHeader block = BlockHeader.read(file, header.epoch(), at);
      if (block == null || block.records(file) == null) {
        throw new CorruptFileException("the block at byte " + at + " fails its checksum");
      }
      verifiedBlock = block.number();
      at = block.end();
    }
    return new Verified(at, true);
  }

  /// Returns this sealed segment's last block, which the next segment's header records. Returns 0
  /// if that header is lost, because the repair of the next segment removes this one too.
  private long lastBlock() throws IOException {
    try (DiskFile file = segments.disk.open(segments.path(number + 1))) {
      SegmentHeader next = SegmentHeader.read(file);
      return next == null ? 0 : next.firstBlock() - 1;
    } catch (NoSuchFileException _) {
      return 0;
    }
  }

  @Override
  public Map<GroupId, Long> repair() {
    return cleaner.removeCorrupt(number);
  }

  /// Combines small reads into ones that are large enough to bypass the page cache.
  private static final class BufferedFile extends ForwardingDiskFile {
    private final ByteBuffer buffer = ByteBuffer.allocate(MIN_READ_BYTES);
    private long start;
    private int length;

    BufferedFile(DiskFile file) {
      super(file);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      if (target.remaining() >= buffer.capacity()) {
        return super.read(target, position);
      }
      if (position < start || position + target.remaining() > start + length) {
        length = super.read(buffer.clear(), position);
        start = position;
      }
      int from = (int) (position - start);
      int count = Math.min(target.remaining(), length - from);
      target.put(buffer.array(), from, count);
      return count;
    }
  }
}
