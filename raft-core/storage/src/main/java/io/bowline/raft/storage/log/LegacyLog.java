package io.bowline.raft.storage.log;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.storage.Identity;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/// Reads the log of a version 1 directory without changing it.
///
/// Segments, blocks and frame headers have the current layout, but session and membership payloads
/// do not, so entries are returned undecoded. Version 1 had no snapshots: the log always starts at
/// index 1. As in [RecoveryScan], an invalid tail is ignored unless something proves that it was
/// durable.
///
/// The log is streamed. The constructor finds the blocks that overwrite earlier entries, so that
/// [#forEach] can skip those entries. Not thread-safe.
public final class LegacyLog {
  /// A log entry with its replicated time in nanoseconds and its little-endian payload.
  public record Entry(EntryId id, long time, EntryType type, ByteBuffer payload) {}

  /// Receives entries in index order.
  public interface EntryVisitor {
    /// Handles one entry.
    void visit(Entry entry) throws IOException;
  }

  private interface SegmentVisitor {
    void visit(Path file, List<BlockHeader> blocks) throws IOException;
  }

  private final Disk disk = FileDisk.throughPageCache();
  private final Identity owner;
  private final List<Path> files;

  /// For each block that replaces earlier log entries, maps the block's number to the first index
  /// that it replaces. Invariant: the values increase with the keys.
  private final NavigableMap<Long, Long> overwrites = new TreeMap<>();

  private EntryId last = EntryId.ZERO;
  private long lastBlock;
  private long durableBlock;

  /// Verifies every segment in `directory`.
  ///
  /// @param durableBlock highest block number that the ballot file records as durable
  /// @throws IOException if the log is corrupt, incomplete or belongs to another replica
  public LegacyLog(Path directory, Identity owner, long durableBlock) throws IOException {
    this.owner = owner;
    this.durableBlock = durableBlock;
    this.files =
        disk.list(directory).stream()
            .filter(name -> name.matches("\\d{20}\\.log"))
            .sorted()
            .map(directory::resolve)
            .toList();
    if (files.isEmpty()) {
      throw corrupt(directory, "the log directory contains no segment file");
    }
    scan(this::track);
    if (lastBlock < this.durableBlock) {
      throw corrupt(
          directory,
          "block " + this.durableBlock + " was durable, but the last intact block is " + lastBlock);
    }
  }

  /// Returns the last entry, or [EntryId#ZERO] if the log is empty.
  public EntryId last() {
    return last;
  }

  /// Visits the entries from index 1 to [#last].
  public void forEach(EntryVisitor visitor) throws IOException {
    scan((file, blocks) -> {
      try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
        for (BlockHeader block : blocks) {
          byte[] frames = new byte[block.byteLength()];
          in.seek(block.offset() + BlockHeader.HEADER_BYTES);
          in.readFully(frames);
          visitFrames(file, block, frames, visitor);
        }
      }
    });
  }

  private void visitFrames(Path file, BlockHeader block, byte[] frames, EntryVisitor visitor)
      throws IOException {
    Map.Entry<Long, Long> overwrite = overwrites.higherEntry(block.number());
    long end =
        Math.min(
            block.first() + block.count(),
            overwrite == null ? Long.MAX_VALUE : overwrite.getValue());
    CRC32C crc = new CRC32C();
    int at = 0;
    for (long index = block.first(); index < end; index++) {
      if (!Frame.headerIsValid(frames, at, frames.length, crc)
          || !Frame.payloadIsValid(frames, at, frames.length, crc)) {
        throw corrupt(file, "entry " + index + " changed while it was being read");
      }
      int length = Frame.payloadLength(frames, at);
      ByteBuffer payload = ByteBuffer.wrap(frames, at + Frame.HEADER_BYTES, length).slice();
      visitor.visit(
          new Entry(
              new EntryId(index, Frame.term(frames, at)),
              Frame.time(frames, at),
              EntryType.of(Frame.typeCode(frames, at)),
              payload.order(ByteOrder.LITTLE_ENDIAN)));
      at += Frame.HEADER_BYTES + length;
    }
  }

  private void track(Path file, List<BlockHeader> blocks) throws StorageException {
    for (BlockHeader block : blocks) {
      if (block.kind() == BlockHeader.Kind.OVERWRITE && block.first() <= last.index()) {
        overwrites.values().removeIf(first -> first >= block.first());
        overwrites.put(block.number(), block.first());
      } else if (!block.previous().equals(last)) {
        throw corrupt(file, "block " + block.number() + " does not follow entry " + last);
      }
      last = block.last();
      lastBlock = block.number();
    }
  }

  private void scan(SegmentVisitor visitor) throws IOException {
    disk.scan(files, (file, open) -> visitor.visit(file, validBlocks(file, open)));
  }

  private List<BlockHeader> validBlocks(Path file, DiskFile open) throws IOException {
    int number = files.indexOf(file) + 1;
    if (!file.endsWith(NextSegmentPreparer.name(number, NextSegmentPreparer.LOG))) {
      throw corrupt(file, "the preceding segment " + number + " is missing");
    }
    SegmentScan scan = new SegmentScan(file, open, new ScannedBlockHeaders(), false);
    SegmentHeader header = scan.header();
    List<BlockHeader> blocks = new ArrayList<>();
    if (header == null) {
      scan.scanWithoutHeader(0);
    } else {
      new SegmentHeaderValidator(file, header).requireOwner(number, owner);
      scan.scan(header, null, intact -> blocks.add(intact.block()));
    }
    durableBlock = Math.max(durableBlock, scan.provenBlock());
    if (number < files.size()) {
      SegmentFooter footer = scan.footer();
      if (footer == null || blocks.stream().noneMatch(b -> b.number() == footer.lastBlock())) {
        throw corrupt(file, "the sealed segment is not intact after byte " + scan.end());
      }
      // Skip blocks after the last one that the footer names. Crash recovery copied them into the
      // next segment, so they are read from there.
      blocks.removeIf(block -> block.number() > footer.lastBlock());
    }
    return blocks;
  }

  private static StorageException corrupt(Path path, String detail) {
    return new StorageException(
        path + " is corrupt: " + detail + ". Migrate from the directories of the other members");
  }
}
