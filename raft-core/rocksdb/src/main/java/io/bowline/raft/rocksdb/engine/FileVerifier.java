package io.bowline.raft.rocksdb.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Options;
import org.rocksdb.RocksDB.LiveFiles;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/**
 * One pass of the scrubber over the files that RocksDB needs to open and to serve: the table files,
 * the manifest and {@code CURRENT}. It reads them from the device where direct I/O is supported,
 * because a cache would hide damage.
 *
 * <p>After each file, the pass writes as many zeros as the file has bytes, which makes the scrubber
 * pause. It holds no file, lock or snapshot meanwhile, so merges may delete the remaining files.
 */
final class FileVerifier implements StateSnapshot {
  private static final String CURRENT = "CURRENT";
  private static final String MANIFEST = "MANIFEST-";

  /** {@link DiskFile} uses the page cache for shorter reads. A multiple of the manifest's block. */
  private static final int READ_BYTES = 64 << 10;

  // The manifest's format, from RocksDB's db/log_format.h and util/crc32c.h. A record has a masked
  // CRC (4 bytes), a length (2), a type (1) and its payload, and never crosses a block's end.
  private static final int BLOCK_BYTES = 32 << 10;
  private static final int HEADER_BYTES = 7;
  private static final int CRC_ROTATION = 15;
  private static final int CRC_DELTA = 0xa282ead8;

  private final GuardedDatabase db;
  private final Disk disk;

  FileVerifier(GuardedDatabase db, Disk disk) {
    this.db = db;
    this.disk = disk;
  }

  @Override
  public void writeTo(OutputStream out) throws IOException {
    boolean wasPaused = db.areMergesPaused();
    byte[] zeros = new byte[READ_BYTES];
    LiveFiles live = db.call(this::liveFiles);
    for (String file : live.files) {
      for (long left = verifyIfLive(file, live.manifestFileSize); left > 0; left -= zeros.length) {
        out.write(zeros, 0, (int) Math.min(left, zeros.length));
      }
    }
    if (wasPaused) { // by a passing error that the node never saw, or it would not scrub
      db.run(() -> db.setMergesPaused(false));
    }
  }

  private LiveFiles liveFiles() throws RocksDBException {
    return db.rocks().getLiveFiles(/* flushMemtable= */ false);
  }

  /** Returns the verified bytes. A failure counts only if it recurs, and the file is still live. */
  private long verifyIfLive(String file, long manifestBytes) {
    for (boolean isRetry = false; ; isRetry = true) {
      try {
        return verify(file.substring("/".length()), manifestBytes);
      } catch (RocksDBException | IOException e) {
        if (isRetry) {
          return db.call(
              () -> {
                if (liveFiles().files.contains(file)) {
                  throw e;
                }
                return 0L;
              });
        }
      }
    }
  }

  private long verify(String name, long manifestBytes) throws RocksDBException, StorageException {
    Path path = db.directory.resolve(name);
    try {
      if (name.endsWith(".sst")) {
        verifyTable(path);
      } else if (name.startsWith(MANIFEST)) {
        verifyManifest(path, manifestBytes);
      } else if (name.equals(CURRENT)) {
        verifyCurrent(path);
      } else {
        return 0; // an OPTIONS file, which RocksDB never reads
      }
      return path.toFile().length();
    } catch (IOException e) {
      throw StorageException.of("cannot verify " + path, e);
    }
  }

  /** New options have an empty block cache. Without a filter policy, filters would not be read. */
  private void verifyTable(Path path) throws RocksDBException, IOException {
    try (BloomFilter filter = new BloomFilter();
        Options options = new Options()) {
      options.setTableFormatConfig(new BlockBasedTableConfig().setFilterPolicy(filter));
      try (SstFileReader reader = new SstFileReader(options.setUseDirectReads(hasDirectIo()))) {
        reader.open(path.toString());
        reader.verifyChecksum();
      }
    }
  }

  private boolean hasDirectIo() throws IOException {
    try (DiskFile file = disk.open(db.directory.resolve(CURRENT))) {
      return file.writeUnit() > 1;
    }
  }

  /** Verifies the records that were complete when the pass began. RocksDB keeps appending more. */
  private void verifyManifest(Path path, long bytes) throws IOException {
    try (DiskFile file = disk.open(path)) {
      ByteBuffer blocks = ByteBuffer.allocate(READ_BYTES).order(ByteOrder.LITTLE_ENDIAN);
      for (long at = 0; at < bytes; ) {
        int start = (int) (at % READ_BYTES);
        if (start == 0) {
          read(file, path, blocks, at);
        }
        int room = BLOCK_BYTES - start % BLOCK_BYTES;
        int length = room < HEADER_BYTES ? room : intactRecordBytes(blocks, start); // or padding
        if (length == 0) {
          throw StorageException.corrupt(path + " has a corrupt record at offset " + at);
        }
        at += length;
      }
    }
  }

  /** Returns the record's size, or 0 if it is corrupt. The CRC covers the type and the payload. */
  private static int intactRecordBytes(ByteBuffer blocks, int start) {
    int left = blocks.limit() - start;
    int bytes = left < HEADER_BYTES ? 0 : HEADER_BYTES + blocks.getChar(start + Integer.BYTES);
    if (bytes == 0 || bytes > left) {
      return 0;
    }
    CRC32C crc = new CRC32C();
    crc.update(blocks.slice(start + HEADER_BYTES - 1, bytes - HEADER_BYTES + 1));
    int masked = Integer.rotateRight((int) crc.getValue(), CRC_ROTATION) + CRC_DELTA;
    return masked == blocks.getInt(start) ? bytes : 0;
  }

  /** The file has no checksum, and may name a newer manifest than the pass has listed. */
  private void verifyCurrent(Path path) throws IOException {
    ByteBuffer content = ByteBuffer.allocate(READ_BYTES);
    try (DiskFile file = disk.open(path)) {
      read(file, path, content, 0);
    }
    String text = US_ASCII.decode(content).toString();
    if (disk.list(db.directory).stream().noneMatch(name -> text.equals(name + "\n"))) {
      throw StorageException.corrupt(path + " names no manifest");
    }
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
