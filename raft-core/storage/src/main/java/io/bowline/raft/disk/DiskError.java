package io.bowline.raft.disk;

import io.bowline.raft.logging.CauseChain;
import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.util.Locale;

/// Recognizes I/O errors that mean a lack of disk space or file descriptors, after which an
/// operation may be retried (durability.md rule D-e). [FileDisk] diagnoses them itself, and throws
/// a [ShortageException]. A custom [Disk] may instead use the English text of the error. The text
/// of a [StorageException] or [SyncFailedException] is ignored, because the operation that threw it
/// has already decided whether a retry is safe.
final class DiskError {
  private DiskError() {}

  /// Returns whether the error is a temporary shortage of disk space or file descriptors.
  static boolean isRetryable(IOException error) {
    for (Throwable at : CauseChain.of(error)) {
      if (at instanceof SyncFailedException) {
        return false;
      } else if (at instanceof StorageException classified) {
        return classified.retryable();
      }
    }
    return isNoSpace(error) || isNoDescriptors(error);
  }

  /// Returns whether the error means that the disk is full or a quota is used up (ENOSPC, EDQUOT).
  static boolean isNoSpace(IOException error) {
    ShortageException shortage = CauseChain.find(error, ShortageException.class);
    return shortage != null
        ? !shortage.lacksDescriptors()
        : messageContains(error, "no space left") || messageContains(error, "quota exceeded");
  }

  /// Returns whether the error means that too many files are open (EMFILE, ENFILE).
  static boolean isNoDescriptors(IOException error) {
    ShortageException shortage = CauseChain.find(error, ShortageException.class);
    return shortage != null
        ? shortage.lacksDescriptors()
        : messageContains(error, "too many open files")
            || messageContains(error, "no file descriptors");
  }

  /// Returns whether the error means denied access or a read-only file system (EACCES, EROFS).
  static boolean isForbidden(IOException error) {
    return CauseChain.contains(error, AccessDeniedException.class)
        || messageContains(error, "permission denied")
        || messageContains(error, "read-only file system");
  }

  private static boolean messageContains(Throwable error, String fragment) {
    for (Throwable at : CauseChain.of(error)) {
      String text = at instanceof FileSystemException named ? named.getReason() : at.getMessage();
      if (text != null && text.toLowerCase(Locale.ROOT).contains(fragment)) {
        return true;
      }
    }
    return false;
  }

  /// Describes the error, adding a remedy if the process lacks file descriptors or a permission.
  static String describe(IOException error) {
    // FileDisk also reports a read-only file system with this type, but then gives a reason.
    if (error instanceof AccessDeniedException denied && denied.getReason() == null) {
      return error + "; if root wrote these files, give them to the service's user with chown -R";
    }
    return isNoDescriptors(error)
        ? "out of file descriptors; raise the open file limit of this process: " + error
        : error.toString();
  }
}
