package io.bowline.raft.storage.log;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.Identity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.random.RandomGenerator;

/// Makes a recovered log durable and opens it for appending (durability.md rule D-h). After a
/// crash, the last blocks may exist only in the page cache. This class therefore ends the last
/// segment file with a footer, starts a new file, and copies into it the blocks not known to have
/// been fsynced. Each step is idempotent, so a crash at any write leads to the same recovered log.
final class LogReopener {
  private final Disk disk;
  private final Path directory;
  private final Identity identity;
  private final int alignment;
  private final RandomGenerator random;

  LogReopener(Disk disk, Path directory, Identity identity, int alignment, RandomGenerator random) {
    this.disk = disk;
    this.directory = directory;
    this.identity = identity;
    this.alignment = alignment;
    this.random = random;
  }

  /// Creates an empty log.
  RecoveredLog create() throws IOException {
    SegmentHeader header = header(1, 1, EntryId.ZERO);
    Path path = directory.resolve(NextSegmentPreparer.name(1, NextSegmentPreparer.LOG));
    return publish(
        header,
        path,
        new BlockReplayer(new TermAndMembershipIndex(EntryId.ZERO, 0), new SegmentFileCache(disk)),
        0,
        List.of());
  }

  /// Opens a scanned log for appending.
  RecoveredLog reopen(RecoveryScan found) throws IOException {
    removeTemporaryFiles();
    // A killed process may have renamed the newest segment without an fsync. That name must be
    // durable before the segments that it makes obsolete are deleted.
    disk.syncDirectory(directory);
    for (Path gone : found.obsoleteFiles()) { // oldest first, so that a crash leaves no gap
      disk.delete(gone);
      disk.syncDirectory(directory);
    }
    Segment sealed = found.tailToSeal();
    BlockReplayer replay = found.replay();
    long number = found.tailNumber();
    if (sealed != null) {
      seal(sealed, found.tailEnd(), replay);
      number++;
      // The number advances only in this case. Otherwise the last file holds nothing that is known
      // to be durable, so the new segment reuses its number and replaces it.
    }
    SegmentHeader header = header(number, found.highestNumber() + 1, replay.termIndex().last());
    Path path = directory.resolve(NextSegmentPreparer.name(number, NextSegmentPreparer.LOG));
    List<Segment> before =
        found.segments().stream().filter(segment -> !segment.path().equals(path)).toList();
    return publish(header, path, replay, found.highestNumber(), before);
  }

  private SegmentHeader header(long number, long firstBlock, EntryId last) {
    return new SegmentHeader(
        identity.cluster(),
        identity.group(),
        identity.node(),
        identity.incarnation(),
        number,
        alignment,
        random.nextLong(),
        firstBlock,
        last.index() + 1,
        last);
  }

  /// Deletes preallocated and temporary files left by an earlier process.
  private void removeTemporaryFiles() throws IOException {
    for (String name : disk.list(directory)) {
      if (name.endsWith(NextSegmentPreparer.READY) || name.endsWith(NextSegmentPreparer.TEMP)) {
        disk.delete(directory.resolve(name));
      }
    }
  }

  /// Writes the footer that marks the segment file as complete. It goes after the last intact
  /// block, even one not known to be durable, because such blocks must stay readable until their
  /// copies in the next segment are fsynced. An existing footer is rewritten, because it may exist
  /// only in the page cache.
  private void seal(Segment segment, long end, BlockReplayer replay) throws IOException {
    IntactBlock last = replay.applied();
    if (last == null) {
      throw new AssertionError("cannot seal a segment that has no blocks");
    }
    SegmentFooter footer =
        new SegmentFooter(
            segment.header().epoch(),
            end,
            segment.header().number(),
            last.number(),
            replay.termIndex().last(),
            last.blocks(),
            last.entries(),
            last.headersCrc());
    ByteBuffer bytes = FieldCodec.buffer(SegmentFooter.BYTES);
    footer.encode(bytes);
    try (DiskFile file = disk.open(segment.path())) {
      file.write(bytes.flip(), end);
      file.force();
    }
  }

  /// Creates the segment atomically: write a temporary file, fsync, rename, fsync the directory
  /// (durability.md rule F7).
  private RecoveredLog publish(
      SegmentHeader header,
      Path path,
      BlockReplayer replay,
      long highestNumber,
      List<Segment> sealed)
      throws IOException {
    Path temp =
        directory.resolve(NextSegmentPreparer.name(header.number(), NextSegmentPreparer.TEMP));
    Segment segment = new Segment(path, header);
    DiskFile file = disk.create(temp);
    boolean published = false;
    try {
      BlockWriter writer = write(segment, file, replay, highestNumber);
      file.force();
      WholeFile.publish(disk, temp, path);
      writer.markDurableIfWritten();
      published = true;
      return new RecoveredLog(replay.termIndex(), replay.index(), writer, sealed);
    } finally {
      if (!published) {
        file.close();
      }
    }
  }

  /// Writes the segment header and copies the blocks not known to be durable, with new numbers
  /// (durability.md rule F3).
  private BlockWriter write(
      Segment segment, DiskFile file, BlockReplayer replay, long highestNumber) throws IOException {
    SegmentPreallocator zeros = new SegmentPreallocator(file, 0, SegmentPreallocator.FIRST_STEP);
    zeros.allocateTo(SegmentPreallocator.FIRST_STEP);
    IntactBlock last = replay.applied();
    BlockWriter writer =
        new BlockWriter(
            segment,
            file,
            zeros,
            replay.termIndex(),
            replay.index(),
            replay.appliedNumber(),
            last == null ? 1 : last.block().first(),
            highestNumber,
            last == null ? 0 : last.block().commit());
    writer.writeHeader();
    if (!replay.pending().isEmpty()) { // the blocks to copy are all in the last segment file
      try (DiskFile from = disk.open(replay.pending().getFirst().segment().path())) {
        for (BlockReplayer.LocatedBlock found : replay.pending()) {
          copy(found, from, writer);
        }
      }
    }
    return writer;
  }

  private static void copy(BlockReplayer.LocatedBlock found, DiskFile from, BlockWriter writer)
      throws IOException {
    if (found.block().block().count() > 0) {
      List<EntryBatch> copy = List.of(load(found, from));
      writer
          .preallocator()
          .allocateTo(writer.position() + writer.requiredBytes(copy) + SegmentFooter.BYTES);
      writer.writeCopy(found.block().block(), copy);
    } else {
      writer.advanceCommitHint(found.block().block().commit());
    }
  }

  static EntryBatch load(BlockReplayer.LocatedBlock found, DiskFile from) throws IOException {
    BlockHeader block = found.block().block();
    ByteBuffer bytes = ByteBuffer.allocate(block.byteLength()).order(ByteOrder.LITTLE_ENDIAN);
    from.read(bytes, block.offset() + BlockHeader.HEADER_BYTES);
    try {
      return EntryBatch.decode(bytes.array(), 0, bytes.position());
    } catch (CorruptFrameException e) {
      throw new StorageException(
          found.segment().path()
              + ": block "
              + block.number()
              + " changed on disk after recovery had verified it: "
              + e.getMessage(),
          e);
    }
  }
}
