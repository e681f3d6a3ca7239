package io.bowline.raft;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.internal.PeriodicSyncFile;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// A snapshot that consists of a directory of files, such as a RocksDB checkpoint. It keeps names,
/// contents and up to 64 levels of subdirectories, but not permissions or times. The bytes have no
/// checksum or compression, because the node adds them (docs/design/formats.md).
///
/// ```java
/// abstract class Store implements Snapshottable {
///   final Path live = Path.of("store", "live");
///   final Path scratch = Path.of("store", "scratch");
///   final Closeable lock; // Close it after the node.
///
///   Store() throws IOException {
///     lock = new FileDisk().lock(Files.createDirectories(live.getParent()).resolve("LOCK"), "me");
///     DirectorySnapshot.delete(scratch); // The remains of a crash.
///     DirectorySnapshot.delete(live); // Unless this is a DurableState.
///     Files.createDirectories(scratch);
///     openDatabase(live);
///   }
///
///   public StateSnapshot snapshot() throws IOException {
///     Path checkpoint = scratch.resolve(UUID.randomUUID().toString());
///     createCheckpoint(checkpoint); // Deletes its files if it fails.
///     return DirectorySnapshot.ofTemporary(checkpoint);
///   }
///
///   public void restore(InputStream in) throws IOException {
///     // A partial database may not open after a crash, so swap whole directories.
///     Path work = Files.createTempDirectory(scratch, "restore");
///     try {
///       DirectorySnapshot.read(in, work.resolve("new"));
///       closeDatabase();
///       Files.move(live, work.resolve("old"));
///       Files.move(work.resolve("new"), live);
///       new FileDisk().syncDirectory(live.getParent());
///       openDatabase(live);
///     } finally {
///       DirectorySnapshot.delete(work);
///     }
///   }
///
///   abstract void openDatabase(Path directory) throws IOException; // Creates it if missing.
///   abstract void createCheckpoint(Path directory) throws IOException;
///   abstract void closeDatabase() throws IOException;
/// }
/// ```
///
/// | Directory                                       | Deleted by                     |
/// |-------------------------------------------------|--------------------------------|
/// | Of [#of]                                        | Nobody                         |
/// | Of [#ofTemporary], whether written or abandoned | [#close], which the node calls |
/// | Of [#ofTemporary], after a crash                | You, when the process starts   |
/// | Of [#read], also after an error or a crash      | You                            |
///
/// **Take a lock before you delete anything at startup.** The node locks its own directory only
/// later, so a second process that was started by mistake would delete a running member's files.
///
/// All I/O blocks, and uses the local file system. The heap that it needs does not depend on the
/// sizes of the files. Instances are immutable.
public final class DirectorySnapshot implements StateSnapshot {
  private static final byte[] MAGIC = "BOWFILES".getBytes(US_ASCII);
  private static final int VERSION = 1;

  // The types of entries.
  private static final int END = 0;
  private static final int DIRECTORY = 1;
  private static final int FILE = 2;

  private static final int MAX_NAME_BYTES = 255;
  private static final int MAX_DEPTH = 64;
  private static final int BUFFER_BYTES = 256 << 10;

  private final Path root;
  private final boolean isTemporary;

  private DirectorySnapshot(Path directory, boolean isTemporary) {
    this.root = requireNonNull(directory, "directory");
    this.isTemporary = isTemporary;
  }

  /// Returns a snapshot that only reads its directory, for example to import it.
  ///
  /// @param directory must not change until the snapshot is closed
  /// @return the snapshot
  public static DirectorySnapshot of(Path directory) {
    return new DirectorySnapshot(directory, false);
  }

  /// Returns a snapshot that **deletes its directory** when it is closed.
  ///
  /// @param directory a copy of the state for this snapshot alone. It may hold hard links to files
  ///   that are never modified in place
  /// @return the snapshot
  public static DirectorySnapshot ofTemporary(Path directory) {
    return new DirectorySnapshot(directory, true);
  }

  /// Returns true, because the directory does not change while this snapshot is open.
  @Override
  public boolean isIsolated() {
    return true;
  }

  /// Writes the directory. Equal directories give equal bytes.
  ///
  /// @param out is left open
  /// @throws IOException if the directory is or contains a symbolic link or a special file, a file
  ///   changes its size while it is copied, or I/O fails
  @Override
  public void writeTo(OutputStream out) throws IOException {
    if (!Files.isDirectory(root, NOFOLLOW_LINKS)) {
      throw new IOException(root + " is missing, a file or a symbolic link: give a directory");
    }
    out.write(MAGIC);
    out.write(littleEndian(new byte[Integer.BYTES]).putInt(VERSION).array());
    writeEntries(root, 0, out, new byte[BUFFER_BYTES]);
  }

  private static void writeEntries(Path directory, int depth, OutputStream out, byte[] buffer)
      throws IOException {
    requireDepth(directory, depth);
    for (Path child : sortedChildren(directory)) {
      byte[] name = nameOf(child);
      // The JVM replaces the bytes that its locale cannot decode, which would rename the file.
      if (name.length > MAX_NAME_BYTES || !resolve(directory, name).equals(child)) {
        throw new IOException(child + " needs a name of at most 255 bytes of UTF-8: rename it");
      }
      var found = Files.readAttributes(child, BasicFileAttributes.class, NOFOLLOW_LINKS);
      if (!found.isDirectory() && !found.isRegularFile()) {
        throw new IOException(
            child + " is a symbolic link or a special file: remove it, or copy its target");
      }
      out.write(found.isDirectory() ? DIRECTORY : FILE);
      out.write(name.length);
      out.write(name);
      if (found.isDirectory()) {
        writeEntries(child, depth + 1, out, buffer);
      } else {
        writeFile(child, found.size(), out, buffer);
      }
    }
    out.write(END);
  }

  private static void writeFile(Path file, long size, OutputStream out, byte[] buffer)
      throws IOException {
    out.write(littleEndian(new byte[Long.BYTES]).putLong(size).array());
    try (InputStream in = Files.newInputStream(file, NOFOLLOW_LINKS)) {
      long left = size;
      int count;
      while ((count = in.read(buffer)) >= 0 && count <= left) {
        out.write(buffer, 0, count);
        left -= count;
      }
      if (left > 0 || count >= 0) {
        throw new IOException(
            file + " changed its size while it was copied: use a checkpoint, not live files");
      }
    }
  }

  /// Deletes the directory of a [temporary][#ofTemporary] snapshot. Idempotent.
  ///
  /// @throws IOException if a file cannot be deleted
  @Override
  public void close() throws IOException {
    if (isTemporary) {
      delete(root);
    }
  }

  /// Recreates a directory that [#writeTo] wrote. Its files and subdirectories are durable when
  /// this returns, and only their owner can access them.
  ///
  /// **Each file costs an fsync,** so this suits hundreds of files, and not a file for each row. A
  /// state of many small files that is rebuilt at every start should write its own stream.
  ///
  /// @param in is left open, at the first byte after the snapshot
  /// @param directory must be empty, and is created if it is missing
  /// @throws IOException if the directory is not empty, the bytes are truncated, malformed or of a
  ///   newer format, or I/O fails. A part of the files may remain, all inside the directory
  public static void read(InputStream in, Path directory) throws IOException {
    read(in, FileDisk.throughPageCache(), directory);
  }

  static void read(InputStream in, Disk disk, Path directory) throws IOException {
    if (!disk.list(directory).isEmpty()) {
      throw new IOException(directory + " is not empty: delete it before reading a snapshot");
    }
    if (!Arrays.equals(readExactly(in, MAGIC.length), MAGIC)) {
      throw new IOException("the state is not a directory: write it with DirectorySnapshot");
    }
    int version = littleEndian(readExactly(in, Integer.BYTES)).getInt();
    if (version != VERSION) {
      throw new IOException("the directory snapshot has version " + version + ": upgrade Bowline");
    }
    readEntries(in, disk, directory.toAbsolutePath(), 0, new byte[BUFFER_BYTES]);
  }

  private static void readEntries(
      InputStream in, Disk disk, Path directory, int depth, byte[] buffer) throws IOException {
    requireDepth(directory, depth);
    disk.createDirectories(directory);
    // Names ascend, so the previous one is enough to detect a repetition.
    byte[] previous = {};
    for (int type = readByte(in); type != END; type = readByte(in)) {
      if (type != DIRECTORY && type != FILE) {
        throw malformed(directory, "an entry of the unknown type " + type);
      }
      byte[] name = readExactly(in, readByte(in));
      Path child = resolve(directory, name);
      if (Arrays.compareUnsigned(previous, name) >= 0) {
        throw malformed(child, "a repeated or unsorted name");
      }
      previous = name;
      if (type == DIRECTORY) {
        readEntries(in, disk, child, depth + 1, buffer);
      } else {
        readFile(in, disk, child, buffer);
      }
    }
    disk.syncDirectory(directory);
  }

  private static void readFile(InputStream in, Disk disk, Path path, byte[] buffer)
      throws IOException {
    long size = littleEndian(readExactly(in, Long.BYTES)).getLong();
    if (size < 0) {
      throw malformed(path, "the size " + size);
    }
    try (DiskFile file = new PeriodicSyncFile(disk.create(path))) {
      for (long position = 0; position < size; position += buffer.length) {
        int count = (int) Math.min(buffer.length, size - position);
        readFully(in, buffer, count);
        file.write(ByteBuffer.wrap(buffer, 0, count), position);
      }
      file.force();
    }
  }

  /// Deletes a directory with everything in it, if it exists. Symbolic links are deleted, and never
  /// followed. The deletion is not fsynced.
  ///
  /// @param directory the directory, which nothing else may change meanwhile
  /// @throws IOException if a file cannot be deleted
  public static void delete(Path directory) throws IOException {
    if (Files.isDirectory(directory, NOFOLLOW_LINKS)) {
      for (Path child : sortedChildren(directory)) {
        delete(child);
      }
    }
    Files.deleteIfExists(directory);
  }

  /// Returns the directory's child of this name. Refuses a name that would lead anywhere else.
  private static Path resolve(Path directory, byte[] name) throws IOException {
    String text = new String(name, UTF_8);
    if (text.matches("\\.{0,2}") || text.indexOf('/') >= 0 || text.indexOf('\0') >= 0) {
      throw malformed(directory, "the invalid name '" + text + "'");
    }
    try {
      Path child = directory.resolve(text);
      if (!Arrays.equals(nameOf(child), name)) { // Not UTF-8, or a separator of this platform.
        throw malformed(directory, "the invalid name '" + text + "'");
      }
      return child;
    } catch (InvalidPathException e) {
      throw new IOException(
          "this JVM cannot encode the name '" + text + "' in " + directory + ": set LANG=C.UTF-8",
          e);
    }
  }

  private static List<Path> sortedChildren(Path directory) throws IOException {
    try (Stream<Path> children = Files.list(directory)) {
      return children
          .sorted(Comparator.comparing(DirectorySnapshot::nameOf, Arrays::compareUnsigned))
          .toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private static byte[] nameOf(Path path) {
    return String.valueOf(path.getFileName()).getBytes(UTF_8);
  }

  private static void requireDepth(Path directory, int depth) throws IOException {
    if (depth > MAX_DEPTH) {
      throw new IOException(directory + " is nested more than " + MAX_DEPTH + " levels deep");
    }
  }

  private static IOException malformed(Path path, String found) {
    return new IOException("the directory snapshot is malformed: it has " + found + " at " + path);
  }

  private static int readByte(InputStream in) throws IOException {
    return Byte.toUnsignedInt(readExactly(in, 1)[0]);
  }

  private static byte[] readExactly(InputStream in, int count) throws IOException {
    byte[] bytes = new byte[count];
    readFully(in, bytes, count);
    return bytes;
  }

  private static void readFully(InputStream in, byte[] target, int count) throws IOException {
    if (in.readNBytes(target, 0, count) < count) {
      throw new EOFException("the directory snapshot is truncated");
    }
  }

  private static ByteBuffer littleEndian(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
