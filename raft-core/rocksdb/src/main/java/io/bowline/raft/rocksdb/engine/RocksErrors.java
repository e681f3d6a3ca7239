package io.bowline.raft.rocksdb.engine;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.util.regex.Pattern;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Translates RocksDB's errors, so that the node can tell them from errors of the application. */
public final class RocksErrors {
  /**
   * RocksDB reports the operation and errno only as text (env/io_posix.cc). These are {@code EIO}
   * in glibc and musl, and {@code ENODATA}, which a direct read of a bad sector returns instead.
   */
  private static final Pattern FAILED_READ =
      Pattern.compile(
          "While (pread|reading file).*: (Input/output error|I/O error|No data available)");

  /** {@code EMFILE} and {@code ENFILE}, in glibc and musl. */
  private static final Pattern NO_DESCRIPTORS =
      Pattern.compile(": (Too many open files|No file descriptors available)");

  private RocksErrors() {}

  /**
   * Returns an exception that is corrupt or unreadable if stored bytes are, and retryable if disk
   * space or file descriptors were short.
   */
  static StorageException translate(String message, RocksDBException error) {
    if (FAILED_READ.matcher(String.valueOf(error.getMessage())).find()) {
      return StorageException.unreadable(message, error);
    }
    Status status = error.getStatus();
    IOException cause =
        status != null && status.getCode() == Status.Code.Corruption && !lacksDescriptors(error)
            ? new CorruptFileException(String.valueOf(error.getMessage()))
            : new IOException(error.getMessage());
    return new StorageException(message, cause.initCause(error));
  }

  /** Returns whether a write or a flush can succeed later, without reopening the database. */
  static boolean isTemporary(RocksDBException error) {
    Status status = error.getStatus();
    return isStall(error) || (status != null && status.getSubCode() == Status.SubCode.NoSpace);
  }

  /** Returns whether RocksDB has failed to open a file, because the process has too many open. */
  public static boolean lacksDescriptors(Throwable error) {
    return error instanceof RocksDBException
        ? NO_DESCRIPTORS.matcher(String.valueOf(error.getMessage())).find()
        : error.getCause() != null && lacksDescriptors(error.getCause());
  }

  /** Returns whether a write was refused only because it would have had to wait. */
  static boolean isStall(RocksDBException error) {
    Status status = error.getStatus();
    return status != null && status.getCode() == Status.Code.Incomplete;
  }

  /** Like {@link #translate}, but never retryable, as for a write that exceeded a quota. */
  static StorageException permanent(String message, RocksDBException error) {
    StorageException translated = translate(message, error);
    if (translated.isUnreadable()) {
      return translated;
    }
    StorageException permanent = new StorageException(message);
    permanent.initCause(translated.getCause());
    return permanent;
  }
}
