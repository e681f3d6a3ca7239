package io.bowline.raft.rocksdb.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Set;
import java.util.zip.CRC32C;

/// Verifies RocksDB's manifest, and the file `CURRENT` that names it, without RocksDB.
final class ManifestVerifier {
  static final String CURRENT = "CURRENT";

  /// [DiskFile] uses the page cache for shorter reads. A multiple of the manifest's block.
  private static final int READ_BYTES = 64 << 10;

  // The manifest's format, from RocksDB's db/log_format.h and util/crc32c.h. A record has a masked
  // CRC (4 bytes), a length (2), a type (1) and its payload, and never crosses a block's end.
  private static final int BLOCK_BYTES = 32 << 10;
  private static final int HEADER_BYTES = 7;
  private static final int CRC_ROTATION = 15;
  private static final int CRC_DELTA = 0xa282ead8;

  /// The "recyclable" types, on which `Reader::ReadPhysicalRecord` loops in a manifest.
  private static final Set<Integer> HANGING_TYPES = Set.of(5, 6, 7, 8, 11, 131);

  private ManifestVerifier() {}

  /// Refuses a corrupt record, because RocksDB can spin for ever on certain wrong types. A record
  /// passes if it is zero-filled, or incomplete and of any other type, because a crash can leave
  /// it.
  static void verifyBeforeOpen(Disk disk, Path directory) throws IOException {
    if (disk.exists(directory.resolve(CURRENT))) {
      Path manifest = readCurrent(disk, directory);
      verify(disk, manifest, manifest.toFile().length(), /* mayBeTorn= */ true);
    }
  }

  /// Returns the manifest's path. `CURRENT` has no checksum, but must name a file.
  static Path readCurrent(Disk disk, Path directory) throws IOException {
    Path path = directory.resolve(CURRENT);
    ByteBuffer content = ByteBuffer.allocate(READ_BYTES);
    try (DiskFile file = disk.open(path)) {
      read(file, path, content, 0);
    }
    String text = US_ASCII.decode(content).toString();
    if (disk.list(directory).stream().noneMatch(name -> text.equals(name + "\n"))) {
      throw StorageException.corrupt(path + " names no manifest");
    }
    return directory.resolve(text.strip());
  }

  /// Verifies the records in the first `bytes`. An open database keeps appending more.
  static void verify(Disk disk, Path path, long bytes, boolean mayBeTorn) throws IOException {
    try (DiskFile file = disk.open(path)) {
      ByteBuffer blocks = ByteBuffer.allocate(READ_BYTES).order(ByteOrder.LITTLE_ENDIAN);
      for (long at = 0; at < bytes; ) {
        int start = (int) (at % READ_BYTES);
        if (start == 0) {
          read(file, path, blocks, at);
        }
        int room = BLOCK_BYTES - start % BLOCK_BYTES;
        if (room < HEADER_BYTES || (mayBeTorn && isTorn(blocks, start, bytes - at))) {
          at += room; // RocksDB also skips the rest of the block.
        } else if (isIntact(blocks, start)) {
          at += recordBytes(blocks, start);
        } else {
          throw StorageException.corrupt(path + " has a corrupt record at offset " + at);
        }
      }
    }
  }

  /// Returns the size that the record's header states, or the maximum if that is incomplete.
  private static int recordBytes(ByteBuffer blocks, int start) {
    return blocks.limit() - start < HEADER_BYTES
        ? Integer.MAX_VALUE
        : HEADER_BYTES + blocks.getChar(start + Integer.BYTES);
  }

  private static boolean isTorn(ByteBuffer blocks, int start, long bytesLeft) {
    if (blocks.limit() - start < HEADER_BYTES) {
      return true;
    }
    int bytes = recordBytes(blocks, start);
    int type = Byte.toUnsignedInt(blocks.get(start + HEADER_BYTES - 1));
    return bytes > bytesLeft ? !HANGING_TYPES.contains(type) : bytes == HEADER_BYTES && type == 0;
  }

  /// The CRC covers the type and the payload.
  private static boolean isIntact(ByteBuffer blocks, int start) {
    int bytes = recordBytes(blocks, start);
    if (bytes > blocks.limit() - start) {
      return false;
    }
    CRC32C crc = new CRC32C();
    crc.update(blocks.slice(start + HEADER_BYTES - 1, bytes - HEADER_BYTES + 1));
    return Integer.rotateRight((int) crc.getValue(), CRC_ROTATION) + CRC_DELTA
        == blocks.getInt(start);
  }

  private static void read(DiskFile file, Path path, ByteBuffer buffer, long offset)
      throws StorageException {
    try {
      file.read(buffer.clear(), offset);
      buffer.flip();
    } catch (IOException e) {
      throw StorageException.unreadable(
          "cannot read " + path + " at offset " + offset + ": " + e, e);
    }
  }
}
