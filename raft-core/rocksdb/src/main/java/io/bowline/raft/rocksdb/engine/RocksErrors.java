package io.bowline.raft.rocksdb.engine;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.CauseChain;
import java.io.File;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// Translates RocksDB's errors, so that the node can tell them from errors of the application.
///
/// RocksDB reports an I/O error only as the text "operation: path: reason" (env/io_posix.cc). The
/// operation is always English, but the C library translates the reason. The operation therefore
/// decides, unless the reason is an English one that rules its usual cause out.
public final class RocksErrors {
  private static final Pattern FAILED_READ = Pattern.compile("While (pread|reading file)");

  /// Reasons for a failed read that do not suggest a bad sector.
  private static final Pattern NOT_THE_DEVICE =
      Pattern.compile(
          ": (Cannot allocate|Out of memory|Invalid argument|Is a directory|Bad file|Stale file"
              + "|Permission denied|Operation not|Resource temporarily|Connection|Transport)");

  private static final Pattern FAILED_OPEN =
      Pattern.compile("[Ww]hile (?:re|f)?open([^:]*): (.+?): ");

  /// Reasons for a failed open that examining the file would not reveal.
  private static final Pattern NOT_DESCRIPTORS =
      Pattern.compile(
          ": (Input/output|I/O error|Invalid argument|Is a directory|Permission denied|Read-only"
              + "|Operation not|No such|Disk quota|Quota|Structure needs)");

  /// `EMFILE` and `ENFILE`, in glibc and musl.
  private static final Pattern NO_DESCRIPTORS =
      Pattern.compile(": (Too many open files|No file descriptors available)");

  private RocksErrors() {}

  /// Returns an exception that is corrupt or unreadable if stored bytes are, and retryable if disk
  /// space or file descriptors were short.
  static StorageException translate(String message, RocksDBException error) {
    String text = String.valueOf(error.getMessage());
    if (FAILED_READ.matcher(text).find() && !NOT_THE_DEVICE.matcher(text).find()) {
      return StorageException.unreadable(message, error);
    }
    // StorageException recognises a shortage by its English name.
    Status status = error.getStatus();
    IOException cause;
    if (lacksSpace(error)) {
      cause = new IOException("No space left on device");
    } else if (lacksDescriptors(error)) {
      cause = new IOException("Too many open files");
    } else if (status != null && status.getCode() == Status.Code.Corruption) {
      cause = new CorruptFileException(text);
    } else {
      cause = new IOException(text);
    }
    return new StorageException(message, cause.initCause(error));
  }

  /// Returns whether a write or a flush can succeed later, without reopening the database.
  static boolean isTemporary(RocksDBException error) {
    return isStall(error) || lacksSpace(error);
  }

  private static boolean lacksSpace(RocksDBException error) {
    Status status = error.getStatus();
    return status != null && status.getSubCode() == Status.SubCode.NoSpace;
  }

  /// Returns whether RocksDB has failed to open a file, because the process has too many open.
  public static boolean lacksDescriptors(Throwable error) {
    RocksDBException failure = CauseChain.find(error, RocksDBException.class);
    if (failure == null) {
      return false;
    }
    String text = String.valueOf(failure.getMessage());
    return NO_DESCRIPTORS.matcher(text).find() || (!lacksSpace(failure) && isUnexplainedOpen(text));
  }

  /// Examines the file with calls that need no descriptor, as the Raft log does.
  private static boolean isUnexplainedOpen(String text) {
    Matcher open = FAILED_OPEN.matcher(text);
    if (!open.find() || NOT_DESCRIPTORS.matcher(text).find()) {
      return false;
    }
    File file = new File(open.group(2));
    if (open.group(1).matches(".*(read|dir).*")) {
      return file.canRead();
    }
    File target = file.exists() ? file : file.getParentFile();
    return target != null && target.canWrite();
  }

  /// Returns whether a write was refused only because it would have had to wait.
  static boolean isStall(RocksDBException error) {
    Status status = error.getStatus();
    return status != null && status.getCode() == Status.Code.Incomplete;
  }

  /// Like [#translate], but never retryable, as for a write that exceeded a quota.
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
