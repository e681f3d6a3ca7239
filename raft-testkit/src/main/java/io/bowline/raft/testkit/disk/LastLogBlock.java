package io.bowline.raft.testkit.disk;

import io.bowline.raft.testkit.simulation.Prng;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The newest block of a log, read from the disk's own bytes as docs/design/formats.md has them and
 * by nothing of the library.
 *
 * @param number grows over all segments
 * @param isProof whether it holds no entries, only evidence that all before it is durable
 *     (durability D-c)
 * @param last the last index of the log then
 * @param commit the commit index that it notes
 */
public record LastLogBlock(long number, boolean isProof, long last, long commit) {
  private static final int MAGIC = 0x4b4c4242; // "BBLK"
  private static final int SYNC = 4;
  private static final int HEADER_BYTES = 128;

  /** Where the segment's header has it. */
  private static final int EPOCH = 24;

  /** In the newest segment of that directory; {@code null} if it holds none yet. */
  public static @Nullable LastLogBlock of(SimulatedDisk disk, Path directory) throws IOException {
    Path log = directory.resolve("log");
    ProcessDisk files = disk.onDisk(new Prng(0)).mount();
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
              && file.getLong(at + 8) == file.getLong(EPOCH) // not of an earlier use of the file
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
