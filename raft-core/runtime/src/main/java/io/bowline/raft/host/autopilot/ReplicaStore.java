package io.bowline.raft.host.autopilot;

import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.host.rebuild.ReplicaReplacer;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The host directories in which autopilot creates and destroys replicas. Thread-safe.
public interface ReplicaStore extends ReplicaReplacer.LocalReplicas {
  /// How long a destroy silences its group: longer than its leader and that leader's reports last.
  long DESTROY_SILENCE_NANOS = 30_000_000_000L;

  /// Whether the host has a host directory.
  boolean exists();

  /// Whether it has one, and each has opened its stored groups, apart from failed or slow opens.
  boolean isResumed();

  /// Whether a host directory has yet to finish opening its stored groups, however slowly.
  boolean isOpening();

  /// Opens the selected replicas again if their latest open failed, and its backoff has ended.
  void retryFailedOpens(Predicate<GroupId> selection);

  /// Returns the groups that the host directories store.
  Set<GroupId> groups();

  /// Returns the stored groups whose replicas are not open, or have halted.
  Set<GroupId> closedGroups();

  /// Describes a closed replica's failed or slow open, or returns null if there is neither.
  @Nullable String openError(GroupId group);

  /// Whether this or an earlier process has destroyed any replica in an open host directory.
  boolean hasEverDestroyed();

  /// Whether the host has lately accepted a request to destroy the group, even if it had none.
  boolean wasJustDestroyed(GroupId group);

  /// Makes the host refuse requests to create the group that have already started.
  void refuseEarlierRequests(GroupId group);

  /// Erases the replica with this incarnation, unless it has joined a group with another bootstrap
  /// ID.
  ///
  /// @param bootstrapId null to erase the replica only if it has joined no group
  CompletableFuture<HostResult> destroy(
      GroupId group, @Nullable FoundingId bootstrapId, Incarnation incarnation);
}
