package io.bowline.raft.storage.shared.offline;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.storage.shared.format.BlockHeader;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import io.bowline.raft.storage.shared.format.SegmentHeader;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Finds the intact blocks of a corrupt shared log, and the gaps between them. Blocks are numbered
/// consecutively across segments, so every lost block shows as a missing number. Writes nothing.
/// Not thread-safe.
final class DamagedLogScan {
  /// Stands for a block number that no intact header states. Real numbers begin at 1.
  private static final long UNKNOWN = 0;

  private static final int BLOCK_EPOCH_OFFSET = 8;

  /// Receives blocks and gaps in log order.
  interface Visitor {
    void block(ByteBuffer records, long logPosition);

    /// Receives records that fail their checksum, before the gap that they cause.
    void corruptBlock(ByteBuffer records);

    void gap(long logPosition, boolean isOneBlock, String description);
  }

  private interface Read<T> {
    @Nullable T get() throws IOException;
  }

  private final SegmentFiles segments;
  private final SharedLogManifest manifest;
  private final Visitor visitor;

  /// The number of the block that follows the last visited one.
  private long nextBlock = UNKNOWN;

  /// The log position at which that block should be.
  private long nextPosition;

  /// The highest block that the manifest or a header records as durable.
  private long proven;

  /// In place of a lost manifest, `segments` has one whose newest segment is 0.
  DamagedLogScan(SegmentFiles segments, Visitor visitor) {
    this.segments = segments;
    this.manifest = segments.manifest();
    this.visitor = visitor;
    this.proven = manifest.durableBlock();
    this.nextPosition = SegmentFiles.logPosition(manifest.firstSegment(), 0);
  }

  void run() throws IOException {
    List<SegmentHeader> headers = headers();
    boolean hasManifest = manifest.newestSegment() > 0;
    if (!headers.isEmpty()
        && (!hasManifest || headers.getFirst().number() == manifest.firstSegment())) {
      nextBlock = headers.getFirst().firstBlock();
    }
    long newest = 0;
    for (int i = 0; i < headers.size(); i++) {
      newest = headers.get(i).number();
      boolean isFollowed = i + 1 < headers.size() && headers.get(i + 1).number() == newest + 1;
      scan(headers.get(i), isFollowed ? headers.get(i + 1).firstBlock() : UNKNOWN);
    }
    if (!hasManifest) {
      visitor.gap(nextPosition, false, "the identity file, which records where the log ends");
    } else if (newest < manifest.newestSegment()) {
      visitor.gap(nextPosition, false, "the end of the log, from " + where());
    } else {
      skipTo(proven + 1);
    }
  }

  /// Returns the headers of the usable segments, in order.
  private List<SegmentHeader> headers() throws IOException {
    List<SegmentHeader> headers = new ArrayList<>();
    for (String name : segments.disk.list(segments.directory.resolve(SegmentFiles.LOG))) {
      long number = name.matches("0{11}[0-9]{9}\\.log") ? Long.parseLong(name, 0, 20, 10) : 0;
      if (number >= manifest.firstSegment()) {
        try (DiskFile file = segments.disk.open(segments.path(number))) {
          SegmentHeader header = header(file, number);
          if (header != null && (number <= manifest.newestSegment() || wasUsed(file, header))) {
            headers.add(header);
          }
        }
      }
    }
    return headers;
  }

  /// A crash during a start can leave an unlisted segment with only some of the copied blocks.
  private static boolean wasUsed(DiskFile file, SegmentHeader header) throws IOException {
    return blocks(file, header).stream().anyMatch(block -> block.number() > header.copiedBlock());
  }

  /// Reads a segment's header, or derives it from the first intact block header. Returns null if
  /// the file is not this segment of this directory.
  private @Nullable SegmentHeader header(DiskFile file, long number) throws IOException {
    SegmentHeader stored = orNull(() -> SegmentHeader.read(file));
    if (stored != null) {
      return stored.directory() == manifest.id() && stored.number() == number ? stored : null;
    }
    for (long at = BlockHeader.PAGE, size = file.size(); at < size; at += BlockHeader.PAGE) {
      long offset = at;
      ByteBuffer epoch = FieldCodec.buffer(Long.BYTES);
      BlockHeader block =
          orNull(() -> {
            file.read(epoch, offset + BLOCK_EPOCH_OFFSET);
            return BlockHeader.read(file, epoch.getLong(0), offset);
          });
      // A reused file ends with old blocks. Their numbers are too low for the scan to visit them.
      if (block != null) {
        long first = at == BlockHeader.PAGE ? block.number() : UNKNOWN;
        return new SegmentHeader(manifest.id(), number, epoch.getLong(0), first, 0);
      }
    }
    return null;
  }

  private static List<BlockHeader> blocks(DiskFile file, SegmentHeader header) throws IOException {
    List<BlockHeader> blocks = new ArrayList<>();
    for (long at = BlockHeader.PAGE, size = file.size(); at < size; ) {
      long offset = at;
      BlockHeader block = orNull(() -> BlockHeader.read(file, header.epoch(), offset));
      if (block != null) {
        blocks.add(block);
      }
      at = block == null ? at + BlockHeader.PAGE : block.end();
    }
    return blocks;
  }

  /// Visits a segment's blocks below `end`, the first block of the next segment.
  private void scan(SegmentHeader header, long end) throws IOException {
    try (DiskFile file = segments.disk.open(segments.path(header.number()))) {
      List<BlockHeader> blocks = blocks(file, header);
      proven = Math.max(proven, Math.max(header.firstBlock(), end) - 1);
      blocks.forEach(block -> proven = Math.max(proven, block.durableBlock()));
      if (nextBlock != UNKNOWN && header.firstBlock() == nextBlock) {
        nextPosition = SegmentFiles.logPosition(header.number(), BlockHeader.PAGE);
      }
      for (BlockHeader block : blocks) {
        // A missing block that was never durable is a torn write, and recovery has discarded or
        // would discard everything after it (durability.md, host-directory rule D2).
        boolean followsTornWrite = block.number() > Math.max(nextBlock, proven + 1);
        if (followsTornWrite || (end != UNKNOWN && block.number() >= end)) {
          return;
        }
        ByteBuffer records = block.number() < nextBlock ? null : orNull(() -> block.records(file));
        if (records != null) {
          skipTo(block.number());
          visitor.block(records, SegmentFiles.logPosition(header.number(), block.offset()));
          nextBlock = block.number() + 1;
          nextPosition = SegmentFiles.logPosition(header.number(), block.end());
        } else if (block.number() >= nextBlock && block.end() <= file.size()) {
          ByteBuffer raw = FieldCodec.buffer(block.length());
          if (orNull(() -> file.read(raw, block.offset() + BlockHeader.HEADER_BYTES)) != null) {
            visitor.corruptBlock(raw.clear());
          }
        }
      }
    }
  }

  /// Reports the gap before a block, if there is one.
  private void skipTo(long block) {
    if (nextBlock == UNKNOWN) {
      visitor.gap(nextPosition, false, "the start of the log, from " + where());
    } else if (block == nextBlock + 1) {
      visitor.gap(nextPosition, true, "block " + nextBlock + ", from " + where());
    } else if (block > nextBlock) {
      visitor.gap(
          nextPosition, false, "blocks " + nextBlock + " to " + (block - 1) + ", from " + where());
    }
  }

  private String where() {
    return "byte "
        + SegmentFiles.offset(nextPosition)
        + " of "
        + SegmentFiles.name(SegmentFiles.segment(nextPosition));
  }

  /// Treats a bad sector like corrupt bytes. That is safe because the files are never changed.
  private static <T> @Nullable T orNull(Read<T> read) throws IOException {
    try {
      return read.get();
    } catch (IOException e) {
      if (StorageException.isRetryable(e) || StorageException.isForbidden(e)) {
        throw e;
      }
      return null;
    }
  }
}
