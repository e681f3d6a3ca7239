package io.bowline.raft.runtime;

import io.bowline.raft.runtime.log.CacheBudget;

/** The parts of a host that its groups share if they may rest. */
public record HostResources(QuiescentGroups resting, CacheBudget caches) {}
