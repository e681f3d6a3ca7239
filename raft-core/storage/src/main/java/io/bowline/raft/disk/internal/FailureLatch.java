package io.bowline.raft.disk.internal;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Records a storage's first fatal error and rejects all later writes. After a failed write or
/// fsync the page cache may differ from the disk, so only a restart with full recovery may use the
/// directory again (durability.md rule D-e). Thread-safe.
public final class FailureLatch {
  private volatile @Nullable IOException firstFailure;

  /// Creates an instance with no recorded failure.
  public FailureLatch() {}

  /// Records `failure` if it is the first one, and returns it.
  public IOException record(IOException failure) {
    if (firstFailure == null) {
      firstFailure = failure;
    }
    return failure;
  }

  public boolean isSet() {
    return firstFailure != null;
  }

  /// If a failure was recorded, completes `done` with an error and returns true.
  public boolean rejectIfSet(Completion done) {
    IOException cause = firstFailure;
    if (cause == null) {
      return false;
    }
    done.completed(
        StorageException.permanent(
            "an earlier write failed (" + cause.getMessage() + "): restart to recover", cause));
    return true;
  }
}
