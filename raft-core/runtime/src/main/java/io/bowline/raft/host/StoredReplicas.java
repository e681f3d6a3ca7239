package io.bowline.raft.host;

import io.bowline.raft.host.autopilot.ReplicaStore;
import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.host.common.OpenGroups.Replica;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Finds, creates and destroys a host's replicas, for replacements and autopilot. Thread-safe.
public record StoredReplicas(
    OpenGroups open, List<ReplicaDirectory> directories, ReplicaRequestGuard guard)
    implements ReplicaStore {
  @Override
  public @Nullable Incarnation incarnation(GroupId group) {
    Replica node = open.replica(group);
    if (node != null) {
      return node.runtime().observer().incarnation();
    }
    return directories.stream()
        .min(ReplicaRequestHandler.holdersFirst(group))
        .map(directory -> directory.incarnation(group))
        .orElse(null);
  }

  private CompletableFuture<HostResult> join(GroupId group) {
    ReplicaDirectory directory = ReplicaRequestHandler.directoryFor(directories, group);
    if (directory == null) {
      return CompletableFuture.completedFuture(
          HostResult.failed(
              "the group is not open on this host: open it with join(), or open a host directory"));
    }
    return directory.describeOperation(group) != null
        ? CompletableFuture.completedFuture(
            HostResult.failed("another operation on the group is in progress"))
        : directory.createReplica(group, null);
  }

  @Override
  public CompletableFuture<HostResult> joinUnlessDestroyed(GroupId group, long sinceNanos) {
    synchronized (guard.startLock) {
      return guard.wasDestroyedSince(group, sinceNanos)
          ? CompletableFuture.completedFuture(HostResult.stale("the group has just been destroyed"))
          : join(group);
    }
  }

  @Override
  public boolean hasEverDestroyed() {
    return directories.stream().anyMatch(ReplicaDirectory::hasEverDestroyed);
  }

  @Override
  public boolean wasJustDestroyed(GroupId group) {
    return guard.wasJustDestroyed(group);
  }

  @Override
  public Set<GroupId> groups() {
    Set<GroupId> groups = new TreeSet<>();
    directories.forEach(directory -> groups.addAll(directory.groups()));
    return groups;
  }

  @Override
  public Set<GroupId> closedGroups() {
    Set<GroupId> closed = groups();
    closed.removeIf(group -> {
      Replica node = open.replica(group);
      return node != null && !node.runtime().isStopping();
    });
    return closed;
  }

  @Override
  public @Nullable String openError(GroupId group) {
    ReplicaDirectory directory = ReplicaRequestHandler.directoryFor(directories, group);
    return directory == null ? null : directory.openError(group);
  }

  @Override
  public boolean exists() {
    return !directories.isEmpty();
  }

  @Override
  public boolean isResumed() {
    return exists() && directories.stream().allMatch(ReplicaDirectory::isResumed);
  }

  @Override
  public boolean isOpening() {
    return directories.stream().anyMatch(ReplicaDirectory::isOpening);
  }

  @Override
  public void retryFailedOpens(Predicate<GroupId> selection) {
    directories.forEach(directory -> directory.retryFailedOpens(selection));
  }

  /// Returns the groups that more than one directory stores, sorted.
  public List<GroupId> duplicateGroups() {
    return groups().stream()
        .filter(group -> directories.stream().filter(one -> one.holds(group)).count() > 1)
        .toList();
  }

  @Override
  public void refuseEarlierRequests(GroupId group) {
    guard.recordChange(group);
  }

  @Override
  public CompletableFuture<HostResult> destroy(
      GroupId group, @Nullable FoundingId bootstrapId, Incarnation incarnation) {
    ReplicaDirectory directory = ReplicaRequestHandler.directoryFor(directories, group);
    return directory == null
            || directory.describeOperation(group) != null
            || !incarnation.equals(incarnation(group))
        ? CompletableFuture.completedFuture(
            HostResult.failed("another operation on the group has intervened"))
        : directory.destroy(group, bootstrapId, incarnation);
  }
}
