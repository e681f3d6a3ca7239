package io.bowline.raft.runtime;

import io.bowline.raft.runtime.log.CacheBudget;

/** The resources that the groups of a host share when quiescence is enabled. */
public record HostResources(QuiescentGroups quiescentGroups, CacheBudget caches) {}
