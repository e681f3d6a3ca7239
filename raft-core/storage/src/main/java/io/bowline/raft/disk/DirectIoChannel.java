package io.bowline.raft.disk;

import io.bowline.raft.logging.GuardedLogger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A channel opened with O_DIRECT, which bypasses the page cache. File offsets, lengths and memory
/// addresses must be multiples of the unit.
///
/// @param unit the file system's block size in bytes, a power of two
record DirectIoChannel(FileChannel channel, int unit, FileStore store) {
  private static final GuardedLogger LOG = GuardedLogger.of(DirectIoChannel.class);
  private static final int MAX_UNIT = 4096;

  private record DirectoryStore(Path directory, FileStore store) {}

  /// The last store that was looked up. A lookup reads the mount table, and the scrubber opens the
  /// same file for each of its steps. The sizes never go stale, because a store asks for them by
  /// path on every call.
  private static volatile @Nullable DirectoryStore lastStore;

  /// Opens the file for direct I/O; returns null if that fails or is not supported.
  static @Nullable DirectIoChannel open(Path path, StandardOpenOption... modes) {
    try {
      Path directory = path.toAbsolutePath().getParent();
      FileStore store = storeOf(directory == null ? path : directory);
      long unit = store.getBlockSize();
      if (unit <= MAX_UNIT && Long.bitCount(unit) == 1) {
        Set<OpenOption> options = new HashSet<>(Set.of(modes));
        options.add(directOption());
        options.add(LinkOption.NOFOLLOW_LINKS);
        FileChannel opened = FileChannel.open(path, options);
        return new DirectIoChannel(opened, (int) unit, store);
      }
      logFallback(path, "unsupported block size of " + unit + " bytes");
    } catch (IOException | UnsupportedOperationException e) {
      logFallback(path, e.toString());
    }
    return null;
  }

  /// Uses reflection, because javac's warning about this supported class cannot be suppressed.
  private static OpenOption directOption() {
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("direct I/O needs the JDK module jdk.unsupported", e);
    }
  }

  static FileStore storeOf(Path directory) throws IOException {
    DirectoryStore known = lastStore;
    if (known == null || !known.directory().equals(directory)) {
      known = new DirectoryStore(directory, Files.getFileStore(directory));
      lastStore = known;
    }
    return known.store();
  }

  private static void logFallback(Path path, String why) {
    LOG.debug(path + ": direct I/O is unavailable, using the page cache: " + why);
  }

  boolean isAligned(ByteBuffer source, long position) {
    return source.isDirect()
        && ((position | source.remaining()) & unit - 1) == 0
        && source.alignmentOffset(source.position(), unit) == 0;
  }
}
