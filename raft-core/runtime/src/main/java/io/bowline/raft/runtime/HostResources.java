package io.bowline.raft.runtime;

import io.bowline.raft.runtime.log.CacheBudget;
import java.util.concurrent.atomic.AtomicInteger;

/// The liveness monitor for idle groups and the log cache budget, which all groups of a host share
/// when quiescence is enabled.
///
/// @param replicatingGroups the number of groups that this host leads and that have uncommitted
///   proposals
public record HostResources(
    QuiescentGroups quiescentGroups, CacheBudget caches, AtomicInteger replicatingGroups) {
  /// Creates the resources of a host that has no groups yet.
  public HostResources(QuiescentGroups quiescentGroups, CacheBudget caches) {
    this(quiescentGroups, caches, new AtomicInteger());
  }
}
