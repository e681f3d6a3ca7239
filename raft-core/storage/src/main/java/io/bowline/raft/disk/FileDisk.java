package io.bowline.raft.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// A [Disk] backed by the local file system, using positional I/O.
///
/// Aligned writes, long reads and scans use direct I/O if the file system supports it, and the page
/// cache otherwise. A scan reads ahead on its own thread. `force` is a blocking fdatasync and
/// completes on the calling thread. Files are not memory-mapped, because mmap reports errors as
/// signals and stalls in page faults.
///
/// Thread-safe. An interrupt flag set before a call is harmless, but the JDK closes a channel that
/// is interrupted during a call, so never interrupt a writing thread.
public final class FileDisk implements Disk {
  private static final Set<String> COPY_ON_WRITE_TYPES = Set.of("btrfs", "zfs", "bcachefs", "apfs");
  private static final Path MOUNTS = Path.of("/proc/self/mounts");

  private final boolean allowDirectIo;
  private final boolean opensForWriting;

  /// Creates a disk that uses direct I/O where possible.
  public FileDisk() {
    this(true, true);
  }

  private FileDisk(boolean allowDirectIo, boolean opensForWriting) {
    this.opensForWriting = opensForWriting;
    this.allowDirectIo = allowDirectIo;
  }

  /// Creates a disk that always uses the page cache.
  public static FileDisk throughPageCache() {
    return new FileDisk(false, true);
  }

  /// Creates a disk whose [#open] needs no permission to write, as on a read-only mount. Files that
  /// it opens cannot be written.
  public static FileDisk forReading() {
    return new FileDisk(false, false);
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    requireNoLink(directory); // parent directories may be symbolic links
    makeDirectories(directory.toAbsolutePath());
  }

  private void makeDirectories(Path absolute) throws IOException {
    Path parent = absolute.getParent();
    if (parent == null) {
      return;
    }
    if (!Files.isDirectory(absolute)) {
      makeDirectories(parent);
      try {
        Files.createDirectory(absolute, permissionAttributes(absolute, "rwx------"));
      } catch (FileAlreadyExistsException e) {
        if (!Files.isDirectory(absolute)) {
          throw e;
        }
      } catch (IOException e) {
        throw ShortageException.diagnoseOpen(absolute, true, e);
      }
      syncDirectory(parent);
    } else if (Files.isReadable(parent)) {
      // The directory exists, but its creator may have crashed before making it durable.
      syncDirectory(parent);
    }
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    requireNoLink(directory);
    if (!exists(directory) || !Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> names = Files.list(directory)) {
      return names.map(path -> String.valueOf(path.getFileName())).sorted().toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (IOException e) {
      throw ShortageException.diagnoseOpenDirectory(directory, e);
    }
  }

  @Override
  public boolean exists(Path file) throws IOException {
    // Files.exists is also false if it cannot tell, as without a permission or on a failing disk.
    try {
      Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
      return true;
    } catch (NoSuchFileException _) {
      return false;
    } catch (FileSystemException e) {
      // A path below a regular file is missing too, but has no exception of its own.
      for (Path above = file.getParent(); above != null; above = above.getParent()) {
        if (Files.isRegularFile(above)) {
          return false;
        }
      }
      throw e;
    }
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return opensForWriting
        ? openFile(file, StandardOpenOption.READ, StandardOpenOption.WRITE)
        : openFile(file, StandardOpenOption.READ);
  }

  @Override
  public void scan(List<Path> files, ScanVisitor visitor) throws IOException {
    try (ReadAheadScanner scan = new ReadAheadScanner(files, allowDirectIo)) {
      for (Path file : files) {
        visitor.visit(file, scan.next());
      }
    }
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return openFile(
        file, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  private DiskFile openFile(Path file, OpenOption... options) throws IOException {
    return new LocalDiskFile(file, channel(file, options), allowDirectIo);
  }

  /// Opens a file without following links. New files are owner-only, because they hold user data.
  static FileChannel channel(Path file, OpenOption... options) throws IOException {
    // NOFOLLOW_LINKS also rejects links, but this check gives a clearer error.
    requireNoLink(file);
    Set<OpenOption> all = new HashSet<>(List.of(options));
    all.add(LinkOption.NOFOLLOW_LINKS);
    try {
      return OpenRetry.open(
          () -> FileChannel.open(file, all, permissionAttributes(file, "rw-------")));
    } catch (IOException e) {
      throw ShortageException.diagnoseOpen(file, all.contains(StandardOpenOption.WRITE), e);
    }
  }

  private static void requireNoLink(Path file) throws IOException {
    if (Files.isSymbolicLink(file)) {
      throw new IOException(
          file + " is a symbolic link, which is not allowed. Replace the link with its target");
    }
  }

  private static FileAttribute<?>[] permissionAttributes(Path file, String permissions) {
    return file.getFileSystem().supportedFileAttributeViews().contains("posix")
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        }
        : new FileAttribute<?>[0];
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
  }

  @Override
  public void delete(Path file) throws IOException {
    Files.delete(file);
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    if (System.getProperty("os.name", "").startsWith("Windows")) {
      return; // Windows cannot open a directory; NTFS journals directory changes itself
    }
    boolean interrupted = InterruptGuard.clear();
    try (FileChannel channel = openDirectory(directory)) {
      channel.force(true);
    } finally {
      InterruptGuard.restore(interrupted);
    }
  }

  private static FileChannel openDirectory(Path directory) throws IOException {
    try {
      return OpenRetry.open(() -> FileChannel.open(directory, StandardOpenOption.READ));
    } catch (IOException e) {
      throw ShortageException.diagnoseOpenDirectory(directory, e);
    }
  }

  @Override
  public long usableBytes(Path directory) throws IOException {
    // Finding the FileStore reads the mount table. File needs one system call and no descriptor,
    // but reports every error as 0.
    long usable =
        directory.getFileSystem().equals(FileSystems.getDefault())
            ? directory.toFile().getUsableSpace()
            : 0;
    if (usable > 0) {
      return usable;
    }
    FileStore store = Files.getFileStore(directory);
    // Some file systems, such as ramfs, report no sizes at all.
    return store.getTotalSpace() == 0 ? Long.MAX_VALUE : store.getUsableSpace();
  }

  @Override
  public boolean isCopyOnWrite(Path directory) {
    try {
      return COPY_ON_WRITE_TYPES.contains(Files.getFileStore(directory).type());
    } catch (IOException _) {
      // The type of the file system is unknown.
      return false;
    }
  }

  @Override
  public boolean isSameMount(Path first, Path second) throws IOException {
    // The JDK finds a mount point only where the device changes, so it overlooks a bind mount
    // from its parent's device, such as an `emptyDir` inside a local volume.
    String mounts = Files.exists(MOUNTS) ? new String(Files.readAllBytes(MOUNTS), UTF_8) : "";
    return isSameMount(first, second, mounts);
  }

  /// Takes the content of a mount table, in the format of fstab(5).
  static boolean isSameMount(Path first, Path second, String mounts) throws IOException {
    Path one = nearestRealPath(first.toAbsolutePath());
    Path other = nearestRealPath(second.toAbsolutePath());
    return Files.getFileStore(one).equals(Files.getFileStore(other))
        && Stream.of(mounts.split("\n"))
            .filter(line -> !line.isEmpty())
            .map(line -> line.split(" ", -1)[1].translateEscapes() + "/")
            .allMatch(point -> (one + "/").startsWith(point) == (other + "/").startsWith(point));
  }

  private static Path nearestRealPath(Path path) throws IOException {
    Path parent = path.getParent();
    return parent != null && Files.notExists(path) ? nearestRealPath(parent) : path.toRealPath();
  }

  /// Returns whether this process holds the given lock file.
  public static boolean isHeldHere(Path lock) throws IOException {
    return LockFile.isHeldByThisProcess(lock);
  }

  /// Returns whether the text in an existing lock file names another running process as its owner.
  /// This finds an owner even if it has lost the operating system's lock, which POSIX releases when
  /// the owner closes any descriptor of the file. Writes nothing.
  public static boolean isOwnedByAnotherProcess(Path lock) throws IOException {
    return LockFile.hasOtherOwner(lock);
  }

  @Override
  public Closeable lock(Path file, String holder) throws IOException {
    return LockFile.acquire(file, holder);
  }
}
