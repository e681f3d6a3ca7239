package io.bowline.raft.disk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// An exclusive lock on a file, held until it is closed or its process exits.
///
/// POSIX releases a process's lock when the process closes *any* descriptor of the file, as a
/// backup job in the same JVM does. On Linux, the holder therefore takes an [OpenFileLock].
///
/// Elsewhere, it writes an owner record into the file, and removes it on release. A process that
/// obtains the system lock still backs off if the record names a running process. The record
/// includes the start time of the process, so a reused PID does not block a restart, and the file's
/// inode, so a copy of the file is not locked.
///
/// Thread-safe.
final class LockFile implements Closeable {
  private static final boolean IS_LINUX = System.getProperty("os.name", "").equals("Linux");
  private static final int MAX_CONTENT_BYTES = 4096;
  private static final Pattern OWNER_RECORD = Pattern.compile("(?m)^owner (\\d{1,18}) .*\n");
  private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

  /// Index of `starttime` in `/proc/PID/stat`, counted from the process state.
  private static final int START_TIME_FIELD = 19;

  /// Describes the holder of each lock file that this process has locked. A second caller in this
  /// process must be refused before it opens the file, because POSIX would release the first
  /// caller's lock when the second closed the file.
  private static final Map<Path, String> HELD = new ConcurrentHashMap<>();

  private final Path file;
  private final Closeable systemLock;
  private boolean isClosed;

  private LockFile(Path file, Closeable systemLock) {
    this.file = file;
    this.systemLock = systemLock;
  }

  static boolean isHeldByThisProcess(Path file) throws IOException {
    return HELD.containsKey(realPath(file));
  }

  static boolean hasOtherOwner(Path file) throws IOException {
    if (isHeldByThisProcess(file)) {
      // Do not read the file: on POSIX, closing it would release this process's lock.
      return false;
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      return isOwnedByAnotherProcess(file, read(channel), ProcessHandle.current().pid());
    }
  }

  /// Implements [Disk#lock].
  static LockFile acquire(Path path, String holder) throws IOException {
    Path file = realPath(path);
    ProcessHandle process = ProcessHandle.current();
    String description =
        holder
            + ", pid "
            + process.pid()
            + process.info().startInstant().map(start -> ", started " + start).orElse("");
    String other = HELD.putIfAbsent(file, description);
    if (other != null) {
      throw heldBy(file, other);
    }
    LockFile lock = null;
    boolean interrupted = InterruptGuard.clear();
    try {
      lock = new LockFile(file, lock(file, description + "\n", process.pid()));
      return lock;
    } finally {
      InterruptGuard.restore(interrupted);
      if (lock == null) {
        HELD.remove(file);
      }
    }
  }

  private static Closeable lock(Path file, String firstLine, long pid) throws IOException {
    FileChannel channel =
        FileDisk.channel(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    boolean keepOpen = false;
    try {
      FileLock posixLock = channel.tryLock();
      if (posixLock == null || isOwnedByAnotherProcess(file, read(channel), pid)) {
        throw heldBy(file, channel);
      }
      if (IS_LINUX && file.getFileSystem().equals(FileSystems.getDefault())) {
        posixLock.release(); // The two kinds of lock conflict even within one process.
        return lockOpenFile(file, channel, firstLine);
      }
      overwrite(channel, firstLine + ownerRecord(file, pid).orElse(""));
      keepOpen = true;
      return () -> {
        try (channel) {
          channel.truncate(firstLine.getBytes(UTF_8).length);
        }
      };
    } catch (OverlappingFileLockException _) {
      // Other code in this JVM holds the lock. On POSIX, closing our channel would release it.
      keepOpen = true;
      throw heldBy(file, "another class loader of this process, or under another path");
    } finally {
      if (!keepOpen) {
        channel.close();
      }
    }
  }

  private static Closeable lockOpenFile(Path file, FileChannel channel, String content)
      throws IOException {
    OpenFileLock lock = OpenFileLock.tryAcquire(file);
    if (lock == null) {
      throw heldBy(file, channel);
    }
    try (channel) {
      overwrite(channel, content);
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
    return lock;
  }

  /// Truncates last, because a full disk might not give the block back.
  private static void overwrite(FileChannel channel, String text) throws IOException {
    ByteBuffer content = UTF_8.encode(text);
    while (content.hasRemaining()) {
      channel.write(content, content.position());
    }
    channel.truncate(content.limit());
  }

  private static boolean isOwnedByAnotherProcess(Path file, String content, long ownPid)
      throws IOException {
    Matcher record = OWNER_RECORD.matcher(content);
    if (!record.find()) {
      return false;
    }
    long pid = Long.parseLong(record.group(1));
    return pid != ownPid && ownerRecord(file, pid).equals(Optional.of(record.group()));
  }

  /// Returns the line of text (PID, start time, inode) that marks the given process as the owner of
  /// the lock file; empty if the process is not running.
  private static Optional<String> ownerRecord(Path file, long pid) throws IOException {
    Object inode = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    if (inode == null) {
      // Windows needs no owner record, because closing another handle does not release a lock
      // there.
      return Optional.empty();
    }
    return startTime(pid).map(start -> "owner " + pid + " " + start + " " + inode + "\n");
  }

  /// Returns an opaque start time; empty if the process is not running. On Linux, [ProcessHandle]
  /// is unsuitable: its start time moves when the clock is set, and it reports a killed process as
  /// alive until the parent has reaped it.
  private static Optional<String> startTime(long pid) throws IOException {
    if (!Files.isReadable(BOOT_ID)) {
      return ProcessHandle.of(pid)
          .flatMap(process -> process.info().startInstant())
          .map(Object::toString);
    }
    Path statFile = Path.of("/proc", Long.toString(pid), "stat");
    String stat;
    try {
      stat = Files.readString(statFile, ISO_8859_1);
    } catch (IOException e) {
      if (Files.isReadable(statFile)) {
        throw e;
      }
      return Optional.empty();
    }
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    boolean exited = fields[0].equals("Z") || fields[0].equals("X");
    return exited
        ? Optional.empty()
        : Optional.of(Files.readAllLines(BOOT_ID).getFirst() + "+" + fields[START_TIME_FIELD]);
  }

  private static String read(FileChannel channel) throws IOException {
    ByteBuffer content = ByteBuffer.allocate(MAX_CONTENT_BYTES);
    channel.read(content, 0);
    return UTF_8.decode(content.flip()).toString();
  }

  private static Path realPath(Path file) throws IOException {
    Path parent = file.toAbsolutePath().getParent();
    return parent == null ? file : parent.toRealPath().resolve(file.getFileName());
  }

  private static IOException heldBy(Path file, FileChannel channel) throws IOException {
    return heldBy(file, read(channel).lines().findFirst().orElse("an unknown process"));
  }

  private static IOException heldBy(Path file, String holder) {
    return new IOException("the lock file " + file + " is held by " + holder);
  }

  @Override
  public synchronized void close() throws IOException {
    if (isClosed) {
      return;
    }
    isClosed = true;
    boolean interrupted = InterruptGuard.clear();
    try {
      systemLock.close();
    } finally {
      HELD.remove(file);
      InterruptGuard.restore(interrupted);
    }
  }
}
