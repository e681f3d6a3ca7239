package io.bowline.raft.disk;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Thrown when stored data cannot be read, written or trusted. Where they apply, the message gives
/// the file, offset, affected indexes and remedy.
public final class StorageException extends IOException {
  private static final long serialVersionUID = 1L;

  /// Message suffix that points to the runbook for corrupt storage.
  public static final String WAYS_OUT = "Ways out: docs/operations/damaged-log.md";

  /// Message suffix that points to the runbook for copied or restored directories.
  public static final String COPIES = "Ways out: docs/operations/copies.md";

  private final boolean retryable;

  /// Set only by [#unreadable], before the exception is thrown.
  private boolean unreadable;

  /// Creates an exception that is not retryable.
  public StorageException(String message) {
    super(message);
    retryable = false;
  }

  /// Creates an exception that is retryable if its cause is.
  public StorageException(String message, Throwable cause) {
    super(message, cause);
    retryable = cause instanceof IOException error && DiskError.isRetryable(error);
  }

  /// Wraps a decoding error, using its message.
  public StorageException(IllegalArgumentException cause) {
    this(String.valueOf(cause.getMessage()), cause);
  }

  private StorageException(String message, @Nullable Throwable cause, boolean retryable) {
    super(message, cause);
    this.retryable = retryable;
  }

  /// Creates an exception that is not retryable, regardless of its cause.
  public static StorageException permanent(String message, Throwable cause) {
    return new StorageException(message, cause, false);
  }

  /// Creates an exception for stored bytes that were read but fail their checksum.
  public static StorageException corrupt(String message) {
    return new StorageException(message, new CorruptFileException("checksum mismatch"));
  }

  /// Returns whether stored bytes failed their checksum. A missing or unreadable file does not
  /// count.
  public boolean isCorrupt() {
    return getCause() instanceof CorruptFileException;
  }

  /// Creates an exception for a read that the device has failed with `EIO`, as at a bad sector.
  /// Never use it for a failed write or fsync.
  public static StorageException unreadable(String message, Throwable cause) {
    StorageException error = permanent(message, cause);
    error.unreadable = true;
    return error;
  }

  /// Returns whether the device has failed a read, as reported by [#unreadable].
  public boolean isUnreadable() {
    return unreadable;
  }

  /// Creates a retryable exception for a lack of disk space.
  public static StorageException full(String message) {
    return new StorageException(message, null, true);
  }

  /// Wraps `cause` with the context `what`, unless it is already a StorageException.
  public static StorageException of(String what, IOException cause) {
    return cause instanceof StorageException existing
        ? existing
        : new StorageException(what + " (" + DiskError.describe(cause) + ")", cause);
  }

  /// Returns whether the error is retryable and concerns disk space, not file descriptors.
  public static boolean isLackOfSpace(IOException error) {
    return DiskError.isRetryable(error) && !DiskError.isNoDescriptors(error);
  }

  /// Returns whether the error is a temporary shortage of disk space or file descriptors.
  public static boolean isRetryable(IOException error) {
    return DiskError.isRetryable(error);
  }

  /// Returns whether the error is a permission problem, which does not imply that the file is
  /// corrupt.
  public static boolean isForbidden(IOException error) {
    return DiskError.isForbidden(error);
  }

  /// If the error means that too many files are open, wraps it in an exception that gives the
  /// context `what` and advises raising the limit. Returns other errors unchanged.
  public static IOException withRemedy(String what, IOException error) {
    return DiskError.isNoDescriptors(error) ? of(what, error) : error;
  }

  /// Returns whether the call may succeed later: it failed for lack of disk space or file
  /// descriptors, not because of the stored data.
  public boolean retryable() {
    return retryable;
  }
}
