package io.bowline.raft.core;

import io.bowline.raft.model.Incarnation;

/** A node's directory, as it describes it on the connection that is open to it now. */
public record ReplicaInfo(Incarnation incarnation, int featureLevel, int applicationLevel) {}
