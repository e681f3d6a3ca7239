package io.bowline.raft.host;

import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.runtime.scrub.ReplicaRepairer;
import io.bowline.raft.runtime.scrub.ScrubTarget;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.shared.SharedLog;
import java.util.List;
import java.util.Objects;

/// Presents the shared log of a host directory to the scrubber.
record SharedLogScrubTarget(SharedLog log, OpenGroups nodes) implements ScrubTarget {
  @Override
  public List<StoredFile> files() {
    return log.storedFiles();
  }

  @Override
  public List<ReplicaRepairer> replicas() {
    return log.openGroups().stream()
        .map(nodes::replica)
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
