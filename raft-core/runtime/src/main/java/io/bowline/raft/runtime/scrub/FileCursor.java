package io.bowline.raft.runtime.scrub;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.storage.StoredFile;
import java.io.IOException;
import java.util.function.Consumer;

/// The next part of a file to verify.
record FileCursor(ScrubTarget target, StoredFile file, long offset) {
  /// Verifies the part. A failure counts only if a second read fails too.
  StoredFile.Verified verify() throws IOException {
    try {
      return file.verify(offset);
    } catch (IOException first) {
      try {
        return file.verify(offset);
      } catch (IOException second) {
        // Report corruption only if both reads saw it.
        throw CorruptFileException.caused(first) ? second : first;
      }
    }
  }

  /// Updates a counter of one replica, so that a sum over groups counts a shared file once.
  void count(Consumer<NodeMetrics> update) {
    target.replicas().stream().findFirst().ifPresent(replica -> replica.report(update));
  }
}
