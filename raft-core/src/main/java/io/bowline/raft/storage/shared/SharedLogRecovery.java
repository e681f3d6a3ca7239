package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.Fields;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.CorruptFrameException;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.storage.RecoveryReport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Crash recovery for the shared log. It verifies the log first. Then it copies the blocks not known
 * to be durable into a new segment and adds that segment to the manifest (host-directory D1 to D3).
 * A crash before the manifest is written leaves the log unchanged. Not thread-safe.
 */
final class SharedLogRecovery {
  private final SegmentFiles segments;
  private final SharedLogManifest head;
  private final SharedLogReplayer replay = new SharedLogReplayer();

  /** The highest block that a header or the manifest records as durable. */
  private long proven;

  private long last;
  private long blocks;
  private long tornBytes;

  /** Intact blocks that are not known to be durable. */
  private final List<BlockHeader> unproven = new ArrayList<>();

  /** Expects a manifest with the new boot ID. Its newest segment is 0 in a new directory. */
  SharedLogRecovery(SegmentFiles segments) {
    this.segments = segments;
    this.head = segments.head();
  }

  /** Verifies and indexes the log without writing. */
  LiveRecordIndex read() throws IOException {
    requireNothingNewer();
    try {
      if (head.newestSegment() > 0) {
        survey(header(head.newestSegment()));
      }
      for (long number = head.firstSegment(); number <= head.newestSegment(); number++) {
        replay(
            header(number),
            number == head.newestSegment() ? last : header(number + 1).firstBlock() - 1);
      }
      return replay.contents(head);
    } catch (NewerFormatException e) {
      throw new StorageException(e);
    } catch (CorruptFrameException | RuntimeException e) {
      throw SegmentFiles.damage(
          segments.directory,
          "the checksums are valid, but the records are inconsistent: " + e.getMessage());
    }
  }

  /**
   * Detects a stale manifest. Only one unused segment, from an interrupted roll, may follow its
   * newest one.
   */
  private void requireNothingNewer() throws IOException {
    String next = SegmentFiles.name(head.newestSegment() + 1);
    for (String name : segments.disk.list(segments.directory.resolve(SegmentFiles.LOG))) {
      if (name.endsWith(".log") && (name.compareTo(next) > 0 || (name.equals(next) && wasUsed()))) {
        throw SegmentFiles.damage(
            segments.directory.resolve(SharedLogManifest.NAME),
            "the file is missing or older than the log: it does not list " + name);
      }
    }
  }

  private boolean wasUsed() throws IOException {
    try (DiskFile file = segments.disk.open(segments.path(head.newestSegment() + 1))) {
      SegmentHeader header = SegmentHeader.read(file);
      for (long at = BlockHeader.PAGE; header != null && at < file.size(); at += BlockHeader.PAGE) {
        BlockHeader block = BlockHeader.read(file, header.epoch(), at);
        if (block != null && block.number() > header.copiedBlock()) {
          return true;
        }
      }
      return header == null && head.newestSegment() == 0 && file.size() > BlockHeader.PAGE;
    }
  }

  private SegmentHeader header(long number) throws IOException {
    Path path = segments.path(number);
    if (!segments.disk.exists(path)) {
      throw SegmentFiles.damage(
          path,
          "it is missing, but the log should have segments "
              + head.firstSegment()
              + " to "
              + head.newestSegment());
    }
    try (DiskFile file = segments.disk.open(path)) {
      SegmentHeader header = SegmentHeader.read(file);
      if (header == null) {
        throw SegmentFiles.damage(path, "its header is not intact");
      } else if (header.directory() != head.id()) {
        throw SegmentFiles.damage(path, "the segment is part of another directory");
      } else if (header.number() != number) {
        throw SegmentFiles.damage(
            path, "it is " + SegmentFiles.name(header.number()) + " under another name");
      }
      return header;
    }
  }

  /**
   * Scans the newest segment. An invalid block is corruption if any header records it as durable,
   * and a torn tail otherwise.
   */
  private void survey(SegmentHeader header) throws IOException {
    last = header.firstBlock() - 1;
    proven = Math.max(last, head.durableBlock());
    long end = BlockHeader.PAGE;
    try (DiskFile file = segments.disk.open(segments.path(header.number()))) {
      for (long at = end, size = file.size();
          at < size;
          at = Math.max(end, at + BlockHeader.PAGE)) {
        BlockHeader block = BlockHeader.read(file, header.epoch(), at);
        if (block != null) {
          proven = Math.max(proven, block.durableBlock());
          if (at == end && block.number() == last + 1 && block.records(file) != null) {
            last++;
            end = block.end();
          } else {
            tornBytes = block.end() - end;
          }
        }
      }
    }
    if (last < proven) {
      throw damaged(header, end, last + 1, proven);
    }
  }

  private StorageException damaged(SegmentHeader header, long offset, long block, long upTo) {
    return SegmentFiles.damage(
        segments.path(header.number()),
        "block "
            + block
            + " at byte "
            + offset
            + " is corrupt, although all blocks up to "
            + upTo
            + " were durable");
  }

  private void replay(SegmentHeader header, long upTo) throws IOException, CorruptFrameException {
    try (DiskFile file = segments.disk.open(segments.path(header.number()))) {
      long at = BlockHeader.PAGE;
      for (long number = header.firstBlock(); number <= upTo; number++) {
        BlockHeader block = BlockHeader.read(file, header.epoch(), at);
        ByteBuffer records = block == null || block.number() != number ? null : block.records(file);
        if (block == null || records == null) {
          throw damaged(header, at, number, upTo);
        }
        replay.block(
            records,
            number <= proven ? SegmentFiles.place(header.number(), at) : placeOfCopy(block));
        blocks++;
        at = block.end();
      }
      segments.sealed(header.number(), file.size());
    }
  }

  private long placeOfCopy(BlockHeader block) {
    unproven.add(block);
    return SegmentFiles.place(
        head.newestSegment() + 1, BlockHeader.PAGE + block.offset() - unproven.get(0).offset());
  }

  RecoveryReport report(long entries, long bytes) {
    return new RecoveryReport(
        (int) (head.newestSegment() - head.firstSegment() + 1),
        blocks,
        entries,
        bytes,
        tornBytes,
        List.of());
  }

  /**
   * Starts a new segment with copies of the unproven blocks, which may exist only in the page cache
   * (durability D-h).
   */
  ActiveSegment reopen(long segmentBytes, RandomGenerator random) throws IOException {
    SegmentHeader header =
        new SegmentHeader(head.id(), head.newestSegment() + 1, random.nextLong(), proven + 1, last);
    DiskFile file = segments.create(header);
    try {
      long end = copy(header, file);
      file.force();
      segments.begins(header.number(), last);
      removeLeftOver();
      return new ActiveSegment(
          segments, new ActiveSegment.Begun(header, file), end, segmentBytes, random);
    } catch (IOException e) {
      file.close();
      throw e;
    }
  }

  private long copy(SegmentHeader header, DiskFile to) throws IOException {
    long end = BlockHeader.PAGE;
    for (BlockHeader block : unproven) {
      ByteBuffer bytes = Fields.buffer(BlockHeader.span(block.length()));
      try (DiskFile from = segments.disk.open(segments.path(head.newestSegment()))) {
        ByteBuffer records = block.records(from);
        if (records == null) {
          throw new StorageException(
              segments.path(head.newestSegment()) + " has changed while it was read: start again");
        }
        bytes.put(BlockHeader.HEADER_BYTES, records, 0, block.length());
      }
      block.at(end).encode(bytes, header.epoch());
      to.write(bytes, end);
      end += bytes.capacity();
    }
    return end;
  }

  /** Deletes segments that were removed from the manifest but are still on disk. */
  private void removeLeftOver() throws IOException {
    Path log = segments.directory.resolve(SegmentFiles.LOG);
    for (String name : segments.disk.list(log)) {
      if (name.matches("[0-9]{20}\\.log")
          && name.compareTo(SegmentFiles.name(head.firstSegment())) < 0) {
        segments.disk.delete(log.resolve(name));
      }
    }
  }
}
