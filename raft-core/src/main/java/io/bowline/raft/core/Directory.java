package io.bowline.raft.core;

import io.bowline.raft.model.Incarnation;

/** What a node has said of its directory on the connection that is open to it now. */
public record Directory(Incarnation incarnation, int featureLevel, int applicationLevel) {}
