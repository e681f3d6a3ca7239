package io.bowline.raft.core;

import io.bowline.raft.model.NodeId;

/// A node that a membership change wants to add, with the address given in the request.
public record ProspectiveMember(NodeId id, String address) {}
