package io.bowline.raft.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The file system interface that storage uses for its I/O. Creating, renaming or deleting a file
/// is durable only after its directory has been fsynced (durability.md rule F7).
///
/// For encryption, quotas or another file system, implement this interface and [DiskFile], or
/// extend [ForwardingDisk], and pass the result to `RaftHost.Builder.disk`. Unlike a custom
/// `RaftStorage`, a custom disk keeps Bowline's crash recovery, identity checks and rebuilds. It
/// cannot put the log into a database. A state machine's own database does not use it, and the
/// command-line tools read only the local file system.
///
/// Implementations must be thread-safe. Never interrupt a thread that is performing I/O.
public interface Disk {
  /// Creates the directory and any missing parents. They are durable when this returns.
  void createDirectories(Path directory) throws IOException;

  /// Returns the sorted names in the directory, or an empty list if it does not exist.
  List<String> list(Path directory) throws IOException;

  /// Returns whether the file or directory exists. Throws if the path cannot be examined.
  boolean exists(Path file) throws IOException;

  /// Opens an existing file for reading and writing.
  DiskFile open(Path file) throws IOException;

  /// Opens existing files in order, each for one sequential read. An implementation may read ahead,
  /// including into the next file.
  ///
  /// @param visitor receives each file; an exception from it aborts the scan
  default void scan(List<Path> files, ScanVisitor visitor) throws IOException {
    for (Path file : files) {
      try (DiskFile open = open(file)) {
        visitor.visit(file, open);
      }
    }
  }

  /// A callback that `Disk.scan` calls once for each file, to read its content.
  interface ScanVisitor {
    /// Reads one file. It may call only [DiskFile#size] and [DiskFile#read], on the scanning
    /// thread, and must not use the file after returning.
    void visit(Path file, DiskFile open) throws IOException;
  }

  /// Creates a file that must not exist yet.
  DiskFile create(Path file) throws IOException;

  /// Renames a file atomically, replacing `to` if it exists.
  void rename(Path from, Path to) throws IOException;

  /// Removes a file.
  void delete(Path file) throws IOException;

  /// Fsyncs the directory, which makes its file creations, renames and deletions durable.
  void syncDirectory(Path directory) throws IOException;

  /// Returns the free space in bytes, or [Long#MAX_VALUE] if it is unknown.
  default long usableBytes(Path directory) throws IOException {
    return Long.MAX_VALUE;
  }

  /// Returns whether overwriting a file in this directory needs free space, as on btrfs or ZFS. The
  /// log then checks [#usableBytes] before every write. The default is false.
  default boolean isCopyOnWrite(Path directory) {
    return false;
  }

  /// Returns whether two paths are on one mount, so that a reboot cannot empty only one of them. A
  /// missing path counts as its parent. A node asks this about its snapshots and its database. The
  /// default is true.
  default boolean isSameMount(Path first, Path second) throws IOException {
    return true;
  }

  /// Acquires a lock that excludes other processes and other nodes in this process.
  ///
  /// @param holder describes the caller; shown to anyone who fails to acquire the lock
  /// @throws IOException if the lock is held; the message names the holder
  Closeable lock(Path file, String holder) throws IOException;
}
