package io.bowline.raft.disk;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.net.URLDecoder;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// An exclusive *open file description lock* of Linux, for which the JDK has no API.
///
/// Like `flock`, it belongs to one descriptor, so it survives when other code in the process closes
/// the same file. Unlike `flock`, it conflicts with the POSIX locks that the offline tools take.
/// See fcntl(2).
///
/// Close it only once, because the descriptor's number is reused.
final class OpenFileLock implements Closeable {
  private static final int O_RDWR = 2;
  private static final int O_CLOEXEC = 0x80000;
  private static final int F_OFD_SETLK = 37;
  private static final short F_WRLCK = 1;
  private static final short F_UNLCK = 2;
  private static final int EAGAIN = 11;
  private static final int EINVAL = 22;

  /// The size of `struct flock`. Its first field is the type, and zeros mean all bytes.
  private static final int FLOCK_BYTES = 32;

  private static @Nullable Libc libc;

  private final Libc calls;
  private final int descriptor;

  /// Each function takes a segment for `errno` before its own arguments.
  private record Libc(MethodHandle open, MethodHandle fcntl, MethodHandle close) {}

  private OpenFileLock(Libc calls, int descriptor) {
    this.calls = calls;
    this.descriptor = descriptor;
  }

  /// Locks an existing file, or returns null if it is locked already.
  static @Nullable OpenFileLock tryAcquire(Path file) throws IOException {
    Libc calls = libc();
    OpenFileLock lock = new OpenFileLock(calls, open(calls, file));
    int result = lock.set(F_WRLCK);
    if (result == 0) {
      return lock;
    }
    lock.close();
    if (result == -EAGAIN) {
      return null;
    }
    throw describeFailure(file, -result);
  }

  /// The type tells callers that no other process holds the lock.
  static FileSystemException describeFailure(Path file, int errno) {
    String remedy =
        errno == EINVAL
            ? "the kernel has no open file description locks (F_OFD_SETLK). Use Linux 3.15 or"
                + " later, or a sandbox that supports them"
            : "use a local file system";
    return new FileSystemException(file.toString(), null, "errno " + errno + ": " + remedy);
  }

  private static int open(Libc calls, Path file) throws IOException {
    // Only the URI has the exact bytes of a name that is not valid in the locale's encoding.
    String bytes = URLDecoder.decode(file.toUri().getRawPath().replace("+", "%2B"), ISO_8859_1);
    try (Arena arena = Arena.ofConfined()) {
      int result = call(calls.open(), arena.allocateFrom(bytes, ISO_8859_1), O_RDWR | O_CLOEXEC);
      if (result < 0) {
        throw ShortageException.diagnoseOpen(
            file, true, new FileSystemException(file.toString(), null, "errno " + -result));
      }
      return result;
    }
  }

  private int set(short type) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment flock = arena.allocate(FLOCK_BYTES, Long.BYTES);
      flock.set(JAVA_SHORT, 0, type);
      return call(calls.fcntl(), descriptor, F_OFD_SETLK, flock);
    }
  }

  @Override
  public void close() {
    set(F_UNLCK); // A child process that is just starting may have a copy of the descriptor.
    call(calls.close(), descriptor);
  }

  /// Returns the function's result, or the negated `errno`.
  private static int call(MethodHandle function, Object... arguments) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment errno = arena.allocate(Linker.Option.captureStateLayout());
      int result = (int) function.bindTo(errno).invokeWithArguments(arguments);
      return result < 0 ? -errno.get(JAVA_INT, 0) : result;
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new AssertionError("a C function throws no checked exception", e);
    }
  }

  private static synchronized Libc libc() throws IOException {
    try {
      if (libc == null) {
        Linker.Option errno = Linker.Option.captureCallState("errno");
        Linker.Option variadic = Linker.Option.firstVariadicArg(2);
        libc =
            new Libc(
                link("open", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT), errno, variadic),
                link(
                    "fcntl",
                    FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS),
                    errno,
                    variadic),
                link("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT), errno));
      }
      return libc;
    } catch (IllegalCallerException e) {
      throw new IOException(
          "locking a directory needs native access: run java with --enable-native-access="
              + Objects.requireNonNullElse(OpenFileLock.class.getModule().getName(), "ALL-UNNAMED"),
          e);
    }
  }

  @SuppressWarnings("restricted")
  private static MethodHandle link(String name, FunctionDescriptor type, Linker.Option... options) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type, options);
  }
}
