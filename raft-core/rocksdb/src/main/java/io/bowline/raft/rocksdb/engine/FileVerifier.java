package io.bowline.raft.rocksdb.engine;

import static io.bowline.raft.rocksdb.engine.ManifestVerifier.CURRENT;

import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Options;
import org.rocksdb.RocksDB.LiveFiles;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/// One pass of the scrubber over the files that RocksDB needs to open and to serve: the table
/// files, the manifest and `CURRENT`. It reads them from the device where direct I/O is supported,
/// because a cache would hide damage.
///
/// After each file, the pass writes as many zeros as the file has bytes, which makes the scrubber
/// pause. It holds no file, lock or snapshot meanwhile, so compactions may delete the remaining
/// files.
final class FileVerifier implements StateSnapshot {
  private static final String MANIFEST = "MANIFEST-";

  private static final int ZERO_BYTES = 64 << 10;

  private final GuardedDatabase db;
  private final Disk disk;

  FileVerifier(GuardedDatabase db, Disk disk) {
    this.db = db;
    this.disk = disk;
  }

  @Override
  public void writeTo(OutputStream out) throws IOException {
    boolean wasPaused = db.areMergesPaused();
    byte[] zeros = new byte[ZERO_BYTES];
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

  /// Returns the verified bytes. A failure counts only if it recurs, and the file is still live.
  private long verifyIfLive(String file, long manifestBytes) {
    for (boolean isRetry = false; ; isRetry = true) {
      try {
        return verify(file.substring("/".length()), manifestBytes);
      } catch (RocksDBException | IOException e) {
        if (isRetry) {
          return db.call(() -> {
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
        ManifestVerifier.verify(disk, path, manifestBytes, /* mayBeTorn= */ false);
      } else if (name.equals(CURRENT)) {
        ManifestVerifier.readCurrent(disk, db.directory);
      } else {
        return 0; // an OPTIONS file, which RocksDB never reads
      }
      return path.toFile().length();
    } catch (IOException e) {
      throw StorageException.of("cannot verify " + path, e);
    }
  }

  /// New options have an empty block cache. Without a filter policy, filters would not be read.
  void verifyTable(Path path) throws RocksDBException, IOException {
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
}
