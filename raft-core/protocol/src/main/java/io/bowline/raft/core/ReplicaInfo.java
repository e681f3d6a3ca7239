package io.bowline.raft.core;

import io.bowline.raft.model.Incarnation;

/// The data directory ID and the highest supported feature and application versions that a replica
/// reported in its current connection's handshake.
public record ReplicaInfo(Incarnation incarnation, int featureLevel, int applicationLevel) {}
