package io.bowline.raft.disk;

import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes disk errors that report a shortage (durability D-e). A {@link StorageException} or
 * {@link SyncFailedException} has already been classified by the operation that failed, and its
 * text is never consulted. For other errors the JDK provides only the C library's message; an
 * unrecognized one counts as a failure.
 */
final class DiskError {
  private DiskError() {}

  /** Returns whether the error is a temporary shortage of disk space or file descriptors. */
  static boolean isRetryable(IOException error) {
    for (Throwable at = error; at != null; at = at.getCause()) {
      if (at instanceof SyncFailedException) {
        return false;
      } else if (at instanceof StorageException classified) {
        return classified.retryable();
      }
    }
    return isNoSpace(error) || isNoDescriptors(error);
  }

  /** Matches ENOSPC and EDQUOT. */
  static boolean isNoSpace(IOException error) {
    return messageContains(error, "no space left") || messageContains(error, "quota exceeded");
  }

  /** Matches EMFILE and ENFILE. */
  static boolean isNoDescriptors(IOException error) {
    return messageContains(error, "too many open files");
  }

  /** Matches EACCES and EROFS. */
  static boolean isForbidden(IOException error) {
    for (Throwable at = error; at != null; at = at.getCause()) {
      if (at instanceof AccessDeniedException) {
        return true;
      }
    }
    return messageContains(error, "permission denied")
        || messageContains(error, "read-only file system");
  }

  private static boolean messageContains(@Nullable Throwable error, String fragment) {
    for (Throwable at = error; at != null; at = at.getCause()) {
      String text = at instanceof FileSystemException named ? named.getReason() : at.getMessage();
      if (text != null && text.toLowerCase(Locale.ROOT).contains(fragment)) {
        return true;
      }
    }
    return false;
  }

  /** Describes the error, adding a remedy if the process is out of file descriptors. */
  static String describe(IOException error) {
    return isNoDescriptors(error)
        ? "out of file descriptors; raise the open file limit of this process: " + error
        : error.toString();
  }
}
