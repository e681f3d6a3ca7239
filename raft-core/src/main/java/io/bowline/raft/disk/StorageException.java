package io.bowline.raft.disk;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The files on disk cannot be used. The message says file, offset, indexes and the way out. */
public final class StorageException extends IOException {
  private static final long serialVersionUID = 1L;

  /** Where an operator reads on: what every refusal to start ends with. */
  public static final String WAYS_OUT = "Ways out: docs/operations/damaged-log.md";

  /** The same, where a directory may be a copy of another one. */
  public static final String COPIES = "Ways out: docs/operations/copies.md";

  private final boolean retryable;

  /** With all of it in the message. */
  public StorageException(String message) {
    super(message);
    retryable = false;
  }

  /** With the error that the disk gave. */
  public StorageException(String message, Throwable cause) {
    super(message, cause);
    retryable = cause instanceof IOException error && DiskError.waits(error);
  }

  /** In the words of whoever could not read what a file holds. */
  public StorageException(IllegalArgumentException cause) {
    this(String.valueOf(cause.getMessage()), cause);
  }

  private StorageException(String message, @Nullable Throwable cause, boolean retryable) {
    super(message, cause);
    this.retryable = retryable;
  }

  /** Of an error that no later call makes good, whatever it was. */
  static StorageException lasting(String message, Throwable cause) {
    return new StorageException(message, cause, false);
  }

  /** There is not the room that something would take. */
  public static StorageException full(String message) {
    return new StorageException(message, null, true);
  }

  /** The same, unless the error says it all already. */
  public static StorageException of(String what, IOException cause) {
    return cause instanceof StorageException said
        ? said
        : new StorageException(what + " (" + DiskError.told(cause) + ")", cause);
  }

  /** Whether that error goes away by itself or by an operator's hand: no room, no descriptors. */
  public static boolean isRetryable(IOException error) {
    return DiskError.waits(error);
  }

  /** Whether this process may not open a file: that says nothing of what the file holds. */
  public static boolean isForbidden(IOException error) {
    return DiskError.isForbidden(error);
  }

  /** The error, in words of ours where those of the system do not say what to do. */
  public static IOException inWords(String what, IOException error) {
    return DiskError.isNoDescriptors(error) ? of(what, error) : error;
  }

  /**
   * Whether the same call can succeed later: the disk lacked room or the process descriptors, and
   * what is on disk is not to blame.
   */
  public boolean retryable() {
    return retryable;
  }
}
