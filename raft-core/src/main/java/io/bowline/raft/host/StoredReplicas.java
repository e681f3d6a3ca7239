package io.bowline.raft.host;

import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.host.common.OpenGroups.Replica;
import io.bowline.raft.host.rebuild.ReplicaReplacer;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Finds and creates a host's replicas for a {@link ReplicaReplacer}. Thread-safe. */
public record StoredReplicas(OpenGroups open, List<ReplicaDirectory> directories)
    implements ReplicaReplacer.LocalReplicas {
  @Override
  public @Nullable Incarnation incarnation(GroupId group) {
    Replica node = open.replica(group);
    if (node != null) {
      return node.runtime().observer().incarnation();
    }
    return directories.stream()
        .map(directory -> directory.incarnation(group))
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  @Override
  public CompletableFuture<String> join(GroupId group) {
    ReplicaDirectory directory = ReplicaRequestHandler.directoryFor(directories, group);
    if (directory == null) {
      return CompletableFuture.completedFuture(
          "the group is not open on this host: open it with join(), or open a host directory");
    }
    return directory.describeOperation(group) != null
        ? CompletableFuture.completedFuture("another operation on the group is in progress")
        : directory.createReplica(group, null);
  }
}
