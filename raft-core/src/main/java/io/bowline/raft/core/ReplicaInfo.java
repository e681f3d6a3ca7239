package io.bowline.raft.core;

import io.bowline.raft.model.Incarnation;

/**
 * The incarnation and supported levels that a replica reported in its current connection's
 * handshake.
 */
public record ReplicaInfo(Incarnation incarnation, int featureLevel, int applicationLevel) {}
