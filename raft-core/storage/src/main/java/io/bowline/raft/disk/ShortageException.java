package io.bowline.raft.disk;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// A local file operation failed for lack of disk space or file descriptors.
///
/// The JDK reports these errors only by the C library's text, which differs among libraries and
/// languages. They are therefore diagnosed by examining the file, with calls that need no
/// descriptor.
final class ShortageException extends FileSystemException {
  private static final long serialVersionUID = 1L;

  private final boolean lacksDescriptors;

  private ShortageException(Path path, IOException cause, boolean lacksDescriptors) {
    super(path.toString(), null, reason(cause));
    this.lacksDescriptors = lacksDescriptors;
    initCause(cause);
  }

  private static String reason(IOException error) {
    return String.valueOf(
        error instanceof FileSystemException named ? named.getReason() : error.getMessage());
  }

  /// Creates the exception for a file that cannot grow.
  static ShortageException ofSpace(Path file, IOException cause) {
    return new ShortageException(file, cause, false);
  }

  /// Returns whether descriptors are short, rather than blocks, inodes or a quota.
  boolean lacksDescriptors() {
    return lacksDescriptors;
  }

  /// Returns the exception to throw after the directory could not be opened.
  static IOException diagnoseOpenDirectory(Path directory, IOException error) {
    return isUnexplained(error) && Files.isDirectory(directory)
        ? new ShortageException(directory, error, true)
        : error;
  }

  /// Returns the exception to throw after the file could not be opened or created.
  ///
  /// @param forWriting whether write access was requested
  static IOException diagnoseOpen(Path file, boolean forWriting, IOException error) {
    if (!isUnexplained(error)) {
      return error;
    } else if (Files.isRegularFile(file)) {
      return forWriting && !Files.isWritable(file)
          ? readOnly(file, error)
          : new ShortageException(file, error, true);
    }
    Path directory = file.toAbsolutePath().getParent();
    if (directory == null
        || !Files.notExists(file, LinkOption.NOFOLLOW_LINKS)
        || !Files.isDirectory(directory)) {
      return error;
    }
    return forWriting && !Files.isWritable(directory)
        ? readOnly(file, error)
        : new ShortageException(file, error, !canOpen(directory));
  }

  /// The JDK uses a subclass for each error that it recognizes.
  private static boolean isUnexplained(IOException error) {
    return error.getClass() == FileSystemException.class;
  }

  private static IOException readOnly(Path file, IOException cause) {
    var denied = new AccessDeniedException(file.toString(), null, reason(cause));
    denied.initCause(cause);
    return denied;
  }

  private static boolean canOpen(Path directory) {
    try {
      FileChannel.open(directory, StandardOpenOption.READ).close();
      return true;
    } catch (IOException _) {
      return false;
    }
  }
}
