package io.bowline.raft.testkit.disk;

import io.bowline.raft.testkit.simulation.Prng;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last block of a log, parsed from the disk according to docs/design/formats.md, independently
 * of the production reader.
 *
 * @param number the block number, which increases across segments
 * @param isSyncBlock whether this is a sync block, which has no entries and proves that all earlier
 *     blocks are durable (durability.md rule D-c)
 * @param last the log's last index when the block was written
 * @param commit the commit index recorded in the block
 */
public record LastLogBlock(long number, boolean isSyncBlock, long last, long commit) {
  // The magic number that starts a log block: ASCII "BBLK", little-endian.
  private static final int MAGIC = 0x4b4c4242;
  private static final int SYNC = 4;
  private static final int HEADER_BYTES = 128;

  /**
   * Byte offset of the epoch field in a log segment's header. Each block repeats the epoch, so
   * blocks left over from an earlier use of the file can be recognized.
   */
  private static final int EPOCH_OFFSET = 24;

  /** Reads the last durable block of the newest segment, or returns null if there is none. */
  public static @Nullable LastLogBlock of(SimulatedDisk disk, Path directory) throws IOException {
    Path log = directory.resolve("log");
    ProcessDisk files = disk.durableCopy(new Prng(0)).mount();
    List<String> names = files.list(log).stream().filter(n -> n.endsWith(".log")).sorted().toList();
    if (names.isEmpty()) {
      return null;
    }
    try (var file = files.open(log.resolve(names.get(names.size() - 1)))) {
      ByteBuffer bytes = ByteBuffer.allocate((int) file.size()).order(ByteOrder.LITTLE_ENDIAN);
      while (bytes.hasRemaining() && file.read(bytes, bytes.position()) > 0) {}
      return newestIn(bytes.flip());
    }
  }

  private static @Nullable LastLogBlock newestIn(ByteBuffer file) {
    LastLogBlock newest = null;
    for (int at = 0; at + HEADER_BYTES <= file.limit(); at += SimulatedFile.SECTOR) {
      boolean isHeader =
          file.getInt(at) == MAGIC
              // A block whose epoch differs from the file header's is left over from an earlier
              // use of the file.
              && file.getLong(at + 8) == file.getLong(EPOCH_OFFSET)
              && file.getLong(at + 16) == at;
      if (isHeader && (newest == null || file.getLong(at + 24) > newest.number())) {
        newest =
            new LastLogBlock(
                file.getLong(at + 24),
                file.get(at + 4) == SYNC,
                file.getLong(at + 72),
                file.getLong(at + 96));
      }
    }
    return newest;
  }
}
