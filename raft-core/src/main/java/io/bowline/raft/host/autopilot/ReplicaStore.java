package io.bowline.raft.host.autopilot;

import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.host.rebuild.ReplicaReplacer;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The host directories in which autopilot creates and destroys replicas. Thread-safe. */
public interface ReplicaStore extends ReplicaReplacer.LocalReplicas {
  /** Whether the host has a host directory. */
  boolean exists();

  /** Whether it has one, and each has finished opening its stored groups. */
  boolean isResumed();

  /** Makes the host refuse requests to create the group that have already started. */
  void refuseEarlierRequests(GroupId group);

  /**
   * Erases the replica with this incarnation, unless it has joined a group with another bootstrap
   * ID.
   *
   * @param bootstrapId null to erase the replica only if it has joined no group
   */
  CompletableFuture<HostResult> destroy(
      GroupId group, @Nullable FoundingId bootstrapId, Incarnation incarnation);
}
