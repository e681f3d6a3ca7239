package io.bowline.raft.runtime;

/** The parts of a host that its groups share if they may rest. */
public record Sharing(RestingGroups resting, CacheBudget caches) {}
