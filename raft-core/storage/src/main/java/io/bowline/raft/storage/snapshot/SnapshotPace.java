package io.bowline.raft.storage.snapshot;

import java.io.IOException;

/// A progress callback for snapshot I/O. It can throttle the I/O by blocking, or abort it by
/// throwing.
public interface SnapshotPace {
  /// A callback that never throttles.
  SnapshotPace FREE = _ -> {};

  /// Reports that `bytes` more were written or read. Called on the thread that does the I/O.
  ///
  /// @throws IOException to abort the operation
  void moved(int bytes) throws IOException;
}
