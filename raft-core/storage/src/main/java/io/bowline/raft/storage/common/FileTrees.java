package io.bowline.raft.storage.common;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.internal.WholeFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.function.Predicate;

/// Copies, measures and deletes a file, or a directory with everything in it.
public final class FileTrees {
  private static final int COPY_BYTES = 1 << 20;

  private FileTrees() {}

  /// A [Disk] cannot tell a file from an empty directory.
  private static boolean isDirectory(Path path) throws IOException {
    return is(BasicFileAttributes::isDirectory, path, LinkOption.NOFOLLOW_LINKS);
  }

  /// Follows symbolic links, because operators may give such paths.
  public static boolean leadsToDirectory(Path path) throws IOException {
    return is(BasicFileAttributes::isDirectory, path);
  }

  public static boolean leadsToFile(Path path) throws IOException {
    return is(BasicFileAttributes::isRegularFile, path);
  }

  /// Returns the target of a symbolic link, or else the path itself.
  public static Path followLink(Path path) throws IOException {
    return Files.isSymbolicLink(path) ? path.toRealPath() : path;
  }

  /// Unlike the tests of [Files], throws if the path cannot be examined.
  private static boolean is(Predicate<BasicFileAttributes> kind, Path path, LinkOption... options)
      throws IOException {
    try {
      return FileDisk.forReading().exists(path)
          && kind.test(Files.readAttributes(path, BasicFileAttributes.class, options));
    } catch (NoSuchFileException _) {
      // A dangling link.
      return false;
    }
  }

  /// Makes a durable copy, if `from` exists.
  public static void copy(Disk disk, Path from, Path to) throws IOException {
    if (isDirectory(from)) {
      disk.createDirectories(to);
      for (String name : disk.list(from)) {
        copy(disk, from.resolve(name), to.resolve(name));
      }
    } else if (disk.exists(from)) {
      try (DiskFile source = disk.open(from);
          DiskFile copy = disk.create(to)) {
        copy(source, copy);
      }
      WholeFile.syncParent(disk, to);
    }
  }

  /// Fsyncs local files that another program has written.
  public static void sync(Path path) throws IOException {
    Disk disk = FileDisk.forReading();
    if (isDirectory(path)) {
      for (String name : disk.list(path)) {
        sync(path.resolve(name));
      }
      disk.syncDirectory(path);
    } else {
      try (DiskFile file = disk.open(path)) {
        file.force();
      }
    }
  }

  /// Returns the total size of the files, or 0 if the path does not exist.
  public static long bytes(Disk disk, Path path) throws IOException {
    long bytes = leadsToFile(path) ? Files.size(path) : 0;
    for (String name : disk.list(path)) {
      bytes += bytes(disk, path.resolve(name));
    }
    return bytes;
  }

  /// Deletes the path, if it exists. The deletion is not durable.
  public static void delete(Disk disk, Path path) throws IOException {
    for (String name : disk.list(path)) {
      delete(disk, path.resolve(name));
    }
    WholeFile.deleteIfThere(disk, path);
  }

  /// Copies one file, and fsyncs the copy.
  public static void copy(DiskFile source, DiskFile copy) throws IOException {
    long size = source.size();
    ByteBuffer piece = ByteBuffer.allocate((int) Math.min(size, COPY_BYTES));
    for (long offset = 0; offset < size; offset += piece.capacity()) {
      source.read(piece.clear(), offset);
      copy.write(piece.flip(), offset);
    }
    copy.force();
  }
}
