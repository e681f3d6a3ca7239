package io.bowline.raft.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The operating system's files, by positional I/O. What the log writes goes past the page cache if
 * the file system can do that, and through it otherwise, and so do long reads and what a scan
 * reads, by a thread of its own that is ahead; {@code force} is fdatasync in either case, blocks
 * the thread that called and completes on it. No mmap: its errors come as signals and its stalls as
 * page faults. An interrupt flag that is set does not harm it; an interrupt in the middle of a call
 * closes that channel, as the JDK has it: never interrupt a thread that writes.
 */
public final class FileDisk implements Disk {
  private final boolean mayPassCache;

  /** The files of this machine. */
  public FileDisk() {
    this(true);
  }

  private FileDisk(boolean mayPassCache) {
    this.mayPassCache = mayPassCache;
  }

  /** The same, with every write through the page cache. */
  public static FileDisk throughPageCache() {
    return new FileDisk(false);
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    requireNoLink(directory); // those above it may be links: their owner chose so
    makeDirectories(directory.toAbsolutePath().normalize());
  }

  private void makeDirectories(Path absolute) throws IOException {
    Path parent = absolute.getParent();
    if (parent == null) {
      return;
    }
    if (!Files.isDirectory(absolute)) {
      makeDirectories(parent);
      try {
        Files.createDirectory(absolute, owned(absolute, "rwx------"));
      } catch (FileAlreadyExistsException e) {
        if (!Files.isDirectory(absolute)) {
          throw e;
        }
      }
      syncDirectory(parent);
    } else if (Files.isReadable(parent)) {
      syncDirectory(parent); // its maker may have died before its name was durable
    }
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    requireNoLink(directory);
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> names = Files.list(directory)) {
      return names.map(path -> String.valueOf(path.getFileName())).sorted().toList();
    }
  }

  @Override
  public boolean exists(Path file) throws IOException {
    return Files.exists(file, LinkOption.NOFOLLOW_LINKS);
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return opened(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  @Override
  public void scan(List<Path> files, ScanVisitor visitor) throws IOException {
    try (ReadAheadScanner scan = new ReadAheadScanner(files, mayPassCache)) {
      for (Path file : files) {
        visitor.visit(file, scan.next());
      }
    }
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return opened(
        file, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  private DiskFile opened(Path file, OpenOption... options) throws IOException {
    return new LocalDiskFile(file, channel(file, options), mayPassCache);
  }

  /** Follows no link, and makes what only its owner may read: the log is everybody's data. */
  static FileChannel channel(Path file, OpenOption... options) throws IOException {
    requireNoLink(file); // says it in words; the option holds it
    Set<OpenOption> all = new HashSet<>(List.of(options));
    all.add(LinkOption.NOFOLLOW_LINKS);
    return OpenRetry.open(() -> FileChannel.open(file, all, owned(file, "rw-------")));
  }

  private static void requireNoLink(Path file) throws IOException {
    if (Files.isSymbolicLink(file)) {
      throw new IOException(
          file + " is a symbolic link, and is not followed: put what it names in its place");
    }
  }

  private static FileAttribute<?>[] owned(Path file, String permissions) {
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
      return; // a directory cannot be opened there; NTFS journals its names by itself
    }
    boolean interrupted = InterruptGuard.takeAway();
    try (FileChannel channel =
        OpenRetry.open(() -> FileChannel.open(directory, StandardOpenOption.READ))) {
      channel.force(true);
    } finally {
      InterruptGuard.giveBack(interrupted);
    }
  }

  @Override
  public long usableBytes(Path directory) throws IOException {
    return Files.getFileStore(directory).getUsableSpace();
  }

  /** Whether this process holds that lock. */
  public static boolean isHeldHere(Path lock) throws IOException {
    return LockFile.isHeldByThisProcess(lock);
  }

  @Override
  public Closeable lock(Path file, String holder) throws IOException {
    return LockFile.acquire(file, holder);
  }
}
