package io.bowline.raft.runtime.scrub;

import io.bowline.raft.storage.StoredFile;
import java.util.List;

/// The files of one replica or one shared log. Implementations are thread-safe.
public interface ScrubTarget {
  /// Lists the current files, without disk I/O.
  List<StoredFile> files();

  /// Returns the running replicas that could not restart without these files.
  List<ReplicaRepairer> replicas();

  /// Returns false once the storage has been closed or has failed.
  boolean isOpen();

  /// Called after each [StoredFile#repair], to start the writes that it requested.
  default void startRepairWrites() {}
}
