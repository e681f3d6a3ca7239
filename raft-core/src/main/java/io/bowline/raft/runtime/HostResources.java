package io.bowline.raft.runtime;

import io.bowline.raft.runtime.log.CacheBudget;

/**
 * The liveness monitor for idle groups and the log cache budget, which all groups of a host share
 * when quiescence is enabled.
 */
public record HostResources(QuiescentGroups quiescentGroups, CacheBudget caches) {}
