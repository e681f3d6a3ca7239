package io.bowline.raft.storage.common;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.NewerFormatException;
import java.io.IOException;
import java.nio.file.Path;

/// Tells the damage of stored data from the errors that an operator can cure.
public final class ReadErrors {
  /// The remedy for a disk that may hold the last copy of some writes.
  public static final String COPY_THE_DISK =
      "If the disk is failing or read-only, copy it with ddrescue, use the copy in its place, and"
          + " never report both: see docs/operations/damaged-log.md#a-failing-disk";

  private ReadErrors() {}

  /// Rethrows a shortage, a missing permission or a newer format, because the data may be intact.
  public static void requireDamage(IOException error) throws IOException {
    if (StorageException.isRetryable(error)
        || StorageException.isForbidden(error)
        || NewerFormatException.caused(error)) {
      throw error;
    }
  }

  /// Like [#requireDamage], and describes the damage.
  public static String describeDamage(Path path, IOException error) throws IOException {
    requireDamage(error);
    return path + " is damaged: " + error.getMessage();
  }
}
