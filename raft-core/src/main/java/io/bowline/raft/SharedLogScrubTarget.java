package io.bowline.raft;

import io.bowline.raft.runtime.scrub.ReplicaRepairer;
import io.bowline.raft.runtime.scrub.ScrubTarget;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.shared.SharedLog;
import java.util.List;
import java.util.Objects;

/** Presents the shared log of a host directory to the scrubber. */
record SharedLogScrubTarget(SharedLog log, GroupRegistry nodes) implements ScrubTarget {
  @Override
  public List<StoredFile> files() {
    return log.storedFiles();
  }

  @Override
  public List<ReplicaRepairer> replicas() {
    return log.openGroups().stream()
        .map(nodes.open::get)
        .filter(Objects::nonNull)
        .map(node -> node.runtime().repairer())
        .filter(ReplicaRepairer::isOpen)
        .toList();
  }

  @Override
  public boolean isOpen() {
    return log.isWritable();
  }
}
