package io.bowline.raft.core;

import io.bowline.raft.model.NodeId;

/** A node that shall become a member, and where it is said to be. */
public record ProspectiveMember(NodeId id, String address) {}
