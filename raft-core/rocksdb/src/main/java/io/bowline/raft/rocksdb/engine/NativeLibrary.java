package io.bowline.raft.rocksdb.engine;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/** Loads RocksDB's native library, which RocksDB first unpacks from its jar. Thread-safe. */
final class NativeLibrary {
  private static final String VARIABLE = "ROCKSDB_SHAREDLIB_DIR";

  /**
   * After a failure to link, RocksDB would make every later attempt wait and then report a timeout.
   */
  private static @Nullable String linkFailure;

  /** Stays open, so that its lock lasts as long as the process. */
  private static @Nullable FileChannel locks;

  private NativeLibrary() {}

  static synchronized void load() throws IOException {
    String chosen = System.getenv().getOrDefault(VARIABLE, "");
    try {
      if (linkFailure != null) {
        throw new UnsatisfiedLinkError(linkFailure);
      }
      if (!chosen.isEmpty() && RocksDB.rocksdbVersion() == null) {
        NativeLibraryLoader.getInstance().loadLibrary(claim(Path.of(chosen)).toString());
      }
      RocksDB.loadLibrary();
    } catch (IOException | RuntimeException | LinkageError e) {
      linkFailure = e instanceof LinkageError ? e.getMessage() : null;
      throw new IOException(
          "cannot load RocksDB's native library from "
              + (chosen.isEmpty() ? System.getProperty("java.io.tmpdir") : chosen)
              + ": "
              + e
              + ". Set the environment variable "
              + VARIABLE
              + " to an existing, writable directory that is not mounted noexec, and restart",
          e);
    }
  }

  /**
   * Returns the directory, or a numbered subdirectory if another live process uses it. RocksDB
   * rewrites the same file at each start, and a process that maps an unfinished copy crashes.
   */
  private static Path claim(Path directory) {
    try {
      if (locks == null) {
        locks = FileChannel.open(directory.resolve("bowline.lock"), CREATE, WRITE);
      }
      int slot = 0;
      while (!tryLock(locks, slot)) {
        slot++;
      }
      return slot == 0 ? directory : Files.createDirectories(directory.resolve("bowline-" + slot));
    } catch (IOException e) {
      return directory; // The library may load without a lock. If not, RocksDB reports why.
    }
  }

  private static boolean tryLock(FileChannel file, int slot) throws IOException {
    try {
      return file.tryLock(slot, 1, false) != null;
    } catch (OverlappingFileLockException e) {
      return false; // held by this process
    }
  }
}
