package io.bowline.raft.testkit.disk;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.directory.Renewal;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The files of a group that has its own directory.
final class GroupDirectoryFiles implements DiskLayout {
  // The magic number that starts a log block: ASCII "BBLK", little-endian.
  private static final int MAGIC = 0x4b4c4242;
  private static final int SYNC = 4;
  private static final int HEADER_BYTES = 128;

  /// Byte offset of the length of the entries in a block's header.
  private static final int LENGTH_OFFSET = 92;

  /// Byte offset of the epoch field in a log segment's header. Each block repeats the epoch, so
  /// blocks left over from an earlier use of the file can be recognized.
  private static final int EPOCH_OFFSET = 24;

  /// The header of a log block.
  ///
  /// @param number the block number, which increases across segments
  /// @param isSyncBlock whether the block has no entries and proves that earlier ones are durable
  /// @param last the log's last index when the block was written
  /// @param commit the commit index recorded in the block
  private record Block(long number, boolean isSyncBlock, long last, long commit) {}

  @Override
  public StorageProvider openOffline(Disk disk, NodeId node, StorageOptions options, Prng random) {
    return new SegmentedStorage(disk, Names.DIRECTORY, options, Runnable::run);
  }

  @Override
  public void renew(Disk disk, Prng random) throws IOException {
    Renewal.renew(disk, Names.DIRECTORY, random);
  }

  @Override
  public Path snapshotDirectory(Incarnation owner) {
    return Names.DIRECTORY.resolve(SnapshotFiles.DIRECTORY);
  }

  @Override
  public List<Path> ballotFiles() {
    return List.of(Names.DIRECTORY.resolve("ballot"), Names.DIRECTORY.resolve("ballot.copy"));
  }

  @Override
  public boolean alignsBlocksToPages(StorageOptions options) {
    return options.blockAlignment() == SimulatedFile.PAGE;
  }

  @Override
  public boolean sharesLog() {
    return false;
  }

  @Override
  public long endOfOwnWrite(
      SimulatedFile file, long from, long to, Incarnation owner, @Nullable Ballot ballot) {
    long end = from;
    while (ballot == null && end < to) {
      long at = end + Math.floorMod(-end, SimulatedFile.SECTOR);
      ByteBuffer header = file.bytes(at, HEADER_BYTES);
      if (at >= to || header.limit() < HEADER_BYTES) {
        break;
      }
      end = header.getInt(0) == MAGIC ? at + HEADER_BYTES + header.getInt(LENGTH_OFFSET) : at + 1;
    }
    return Math.max(end, to);
  }

  @Override
  public @Nullable String checkIdleLog(
      SimulatedDisk disk, Incarnation owner, long last, long commit) {
    Block newest = newestBlock(disk.newestDurableSegment());
    // A segment without blocks needs no proof, because the previous segment's footer gives it.
    return newest == null
            || (newest.isSyncBlock() && newest.last() == last && newest.commit() >= commit)
        ? null
        : "its last block "
            + newest
            + " does not record that the log is fsynced up to index "
            + last
            + " with commit index "
            + commit;
  }

  private static @Nullable Block newestBlock(ByteBuffer file) {
    Block newest = null;
    for (int at = 0; at + HEADER_BYTES <= file.limit(); at += SimulatedFile.SECTOR) {
      boolean isHeader =
          file.getInt(at) == MAGIC
              && file.getLong(at + 8) == file.getLong(EPOCH_OFFSET)
              && file.getLong(at + 16) == at;
      if (isHeader && (newest == null || file.getLong(at + 24) > newest.number())) {
        newest =
            new Block(
                file.getLong(at + 24),
                file.get(at + 4) == SYNC,
                file.getLong(at + 72),
                file.getLong(at + 96));
      }
    }
    return newest;
  }
}
