package io.bowline.raft.disk;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.locks.LockSupport;

/// Retries opening a file or directory, for 75 ms in total. A failed open has written nothing, so a
/// retry is safe whatever the error was. The usual cause is a brief shortage of file descriptors.
final class OpenRetry {
  static final int MAX_ATTEMPTS = 5;
  private static final long FIRST_BACKOFF_NANOS = 5_000_000;

  /// One attempt to open a file.
  interface Opener<T> {
    T open() throws IOException;
  }

  private OpenRetry() {}

  static <T> T open(Opener<T> opener) throws IOException {
    for (int retry = 0; retry < MAX_ATTEMPTS - 1; retry++) {
      try {
        return opener.open();
      } catch (NoSuchFileException | FileAlreadyExistsException | AccessDeniedException definite) {
        throw definite;
      } catch (IOException _) {
        // The error may be transient.
        LockSupport.parkNanos(FIRST_BACKOFF_NANOS << retry);
      }
    }
    return opener.open();
  }
}
