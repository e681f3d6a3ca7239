package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.shared.format.BlockHeader;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import io.bowline.raft.storage.shared.format.SegmentHeader;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/// Crash recovery for the shared log. It verifies the log first. Then it copies the blocks not
/// known to be durable into a new segment and adds that segment to the manifest (durability.md,
/// host-directory rules D1 to D3). A crash before the manifest is written leaves the log unchanged.
/// Not thread-safe.
public final class SharedLogRecovery {
  private final SegmentFiles segments;
  private final SharedLogManifest manifest;
  private final SharedLogReplayer replay = new SharedLogReplayer();

  /// The highest block that a header or the manifest records as durable.
  private long proven;

  private long lastIntact;
  private long blocks;
  private long tornBytes;
  private boolean inPlace;

  /// Intact blocks that are not known to be durable.
  private final List<BlockHeader> unproven = new ArrayList<>();

  /// Prepares to recover the given segment files. Their manifest must already include the current
  /// start of the host. In a new directory, the manifest's newest segment number is 0.
  public SharedLogRecovery(SegmentFiles segments) {
    this.segments = segments;
    this.manifest = segments.manifest();
  }

  /// Like [#read], for a reader that will not call [#reopen], so no block moves.
  public LiveRecordIndex readInPlace() throws IOException {
    inPlace = true;
    return read();
  }

  /// Verifies and indexes the log without writing.
  LiveRecordIndex read() throws IOException {
    requireNothingNewer();
    try {
      if (manifest.newestSegment() > 0) {
        scanTail(header(manifest.newestSegment()));
      }
      for (long number = manifest.firstSegment(); number <= manifest.newestSegment(); number++) {
        replay(
            header(number),
            number == manifest.newestSegment() ? lastIntact : header(number + 1).firstBlock() - 1);
      }
      return replay.contents(manifest);
    } catch (NewerFormatException e) {
      throw new StorageException(e);
    } catch (CorruptFrameException | RuntimeException e) {
      throw SegmentFiles.corruption(
          segments.directory,
          "the checksums are valid, but the records are inconsistent: " + e.getMessage());
    }
  }

  /// Throws if there are segment files newer than those that the manifest lists, which means that
  /// the manifest is out of date. One unused extra file is allowed, because a crash can occur
  /// between creating a segment and listing it.
  private void requireNothingNewer() throws IOException {
    String next = SegmentFiles.name(manifest.newestSegment() + 1);
    for (String name : segments.disk.list(segments.directory.resolve(SegmentFiles.LOG))) {
      if (name.endsWith(".log")
          && (name.compareTo(next) > 0 || (name.equals(next) && nextSegmentWasUsed()))) {
        throw SegmentFiles.corruption(
            segments.directory.resolve(SharedLogManifest.NAME),
            "the file is missing or older than the log: it does not list " + name);
      }
    }
  }

  private boolean nextSegmentWasUsed() throws IOException {
    try (DiskFile file = segments.disk.open(segments.path(manifest.newestSegment() + 1))) {
      SegmentHeader header = SegmentHeader.read(file);
      for (long at = BlockHeader.PAGE; header != null && at < file.size(); at += BlockHeader.PAGE) {
        BlockHeader block = BlockHeader.read(file, header.epoch(), at);
        if (block != null && block.number() > header.copiedBlock()) {
          return true;
        }
      }
      return header == null && manifest.newestSegment() == 0 && file.size() > BlockHeader.PAGE;
    }
  }

  private SegmentHeader header(long number) throws IOException {
    Path path = segments.path(number);
    if (!segments.disk.exists(path)) {
      throw SegmentFiles.corruption(
          path,
          "it is missing, but the log should have segments "
              + manifest.firstSegment()
              + " to "
              + manifest.newestSegment());
    }
    try (DiskFile file = segments.disk.open(path)) {
      SegmentHeader header = SegmentHeader.read(file);
      if (header == null) {
        throw checksumFailure(path, "its header is not intact");
      } else if (header.directory() != manifest.id()) {
        throw SegmentFiles.corruption(path, "the segment is part of another directory");
      } else if (header.number() != number) {
        throw SegmentFiles.corruption(
            path,
            "the file was renamed: its header shows that it is "
                + SegmentFiles.name(header.number())
                + " under another name");
      }
      return header;
    }
  }

  /// Scans the newest segment file. An invalid block is corruption if any block header records that
  /// it was fsynced. Otherwise it is a write that a crash interrupted, and is dropped.
  private void scanTail(SegmentHeader header) throws IOException {
    lastIntact = header.firstBlock() - 1;
    proven = Math.max(lastIntact, manifest.durableBlock());
    long end = BlockHeader.PAGE;
    try (DiskFile file = segments.disk.open(segments.path(header.number()))) {
      for (long at = end, size = file.size();
          at < size;
          at = Math.max(end, at + BlockHeader.PAGE)) {
        BlockHeader block = BlockHeader.read(file, header.epoch(), at);
        if (block != null) {
          proven = Math.max(proven, block.durableBlock());
          if (at == end && block.number() == lastIntact + 1 && block.records(file) != null) {
            lastIntact++;
            end = block.end();
          } else {
            tornBytes = block.end() - end;
          }
        }
      }
    }
    if (lastIntact < proven) {
      throw damaged(header, end, lastIntact + 1, proven);
    }
  }

  static StorageException checksumFailure(Path file, String what) {
    return StorageException.corrupt(
        String.valueOf(SegmentFiles.corruption(file, what).getMessage()));
  }

  private StorageException damaged(SegmentHeader header, long offset, long block, long upTo) {
    return checksumFailure(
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
        replay.replayBlock(
            records,
            inPlace || number <= proven
                ? SegmentFiles.logPosition(header.number(), at)
                : reserveCopyPosition(block));
        blocks++;
        at = block.end();
      }
      segments.markSealed(header.number(), file.size());
    }
  }

  private long reserveCopyPosition(BlockHeader block) {
    unproven.add(block);
    return SegmentFiles.logPosition(
        manifest.newestSegment() + 1,
        BlockHeader.PAGE + block.offset() - unproven.getFirst().offset());
  }

  public RecoveryReport report(long entries, long bytes) {
    return new RecoveryReport(
        (int) (manifest.newestSegment() - manifest.firstSegment() + 1),
        blocks,
        entries,
        bytes,
        tornBytes,
        List.of());
  }

  /// Starts a new segment with copies of the blocks not known to be durable, because they may exist
  /// only in the page cache (durability.md rule D-h).
  ActiveSegment reopen(long segmentBytes, LongSupplier liveBytes, RandomGenerator random)
      throws IOException {
    // A killed process may have renamed the manifest without an fsync. If a power cut undid that
    // rename, the segment created here would be too far ahead of the manifest.
    segments.disk.syncDirectory(segments.directory);
    SegmentHeader header =
        new SegmentHeader(
            manifest.id(), manifest.newestSegment() + 1, random.nextLong(), proven + 1, lastIntact);
    DiskFile file = segments.create(header);
    try {
      long end = copy(header, file);
      file.force();
      segments.publishNewest(header.number(), lastIntact);
      removeLeftOver();
      return new ActiveSegment(
          segments,
          new ActiveSegment.OpenSegment(header, file),
          end,
          segmentBytes,
          liveBytes,
          random);
    } catch (IOException e) {
      file.close();
      throw e;
    }
  }

  private long copy(SegmentHeader header, DiskFile to) throws IOException {
    long end = BlockHeader.PAGE;
    for (BlockHeader block : unproven) {
      ByteBuffer bytes = FieldCodec.buffer(BlockHeader.paddedSize(block.length()));
      try (DiskFile from = segments.disk.open(segments.path(manifest.newestSegment()))) {
        ByteBuffer records = block.records(from);
        if (records == null) {
          throw new StorageException(
              segments.path(manifest.newestSegment())
                  + " has changed while it was read: start again");
        }
        bytes.put(BlockHeader.HEADER_BYTES, records, 0, block.length());
      }
      block.withOffset(end).encode(bytes, header.epoch());
      to.write(bytes, end);
      end += bytes.capacity();
    }
    return end;
  }

  /// Deletes segments that were removed from the manifest but are still on disk.
  private void removeLeftOver() throws IOException {
    Path log = segments.directory.resolve(SegmentFiles.LOG);
    for (String name : segments.disk.list(log)) {
      if (name.matches("[0-9]{20}\\.log")
          && name.compareTo(SegmentFiles.name(manifest.firstSegment())) < 0) {
        segments.disk.delete(log.resolve(name));
      }
    }
  }
}
