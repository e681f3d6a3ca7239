package io.bowline.raft.disk.internal;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;

/// Helpers for small files that are read and replaced in one piece.
public final class WholeFile {
  private WholeFile() {}

  /// Reads an entire file; fails if it is larger than `maxBytes`.
  public static byte[] read(Disk disk, Path file, int maxBytes) throws IOException {
    try (DiskFile open = disk.open(file)) {
      long size = open.size();
      if (size > maxBytes) {
        throw new StorageException(
            file + " has " + size + " bytes, which exceeds the limit of " + maxBytes);
      }
      ByteBuffer bytes = ByteBuffer.allocate((int) size);
      int got = open.read(bytes, 0);
      return got == size ? bytes.array() : Arrays.copyOf(bytes.array(), got);
    }
  }

  /// Writes and fsyncs a file, replacing any existing one. Does not fsync the directory.
  public static void write(Disk disk, Path file, byte[] bytes) throws IOException {
    deleteIfThere(disk, file);
    try (DiskFile open = disk.create(file)) {
      open.write(ByteBuffer.wrap(bytes), 0);
      open.force();
    }
  }

  /// Renames a file that is already fsynced, then fsyncs the directory (durability.md rule F7).
  public static void publish(Disk disk, Path from, Path to) throws IOException {
    disk.rename(from, to);
    syncParent(disk, to);
  }

  /// Fsyncs the directory that contains the file.
  public static void syncParent(Disk disk, Path file) throws IOException {
    Path parent = file.getParent();
    if (parent != null) {
      disk.syncDirectory(parent);
    }
  }

  /// Deletes the file if it exists.
  public static void deleteIfThere(Disk disk, Path file) throws IOException {
    if (disk.exists(file)) {
      disk.delete(file);
    }
  }
}
