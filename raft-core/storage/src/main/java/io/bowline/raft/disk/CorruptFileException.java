package io.bowline.raft.disk;

import io.bowline.raft.logging.CauseChain;
import java.io.IOException;
import java.nio.file.NoSuchFileException;

/// Reports that a read succeeded, but returned bytes that fail their checksum or are incomplete.
/// Any other [IOException] from a read may be temporary, and says nothing about the stored bytes.
public final class CorruptFileException extends IOException {
  private static final long serialVersionUID = 1L;

  /// Creates an exception whose message says which bytes are corrupt.
  public CorruptFileException(String message) {
    super(message);
  }

  /// Returns whether the error, or one of its causes, reports a corrupt or missing file.
  public static boolean caused(Throwable error) {
    return CauseChain.contains(error, CorruptFileException.class)
        || CauseChain.contains(error, NoSuchFileException.class);
  }
}
