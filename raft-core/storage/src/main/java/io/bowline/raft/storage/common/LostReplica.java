package io.bowline.raft.storage.common;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;

/// A member on this host whose data is corrupt or gone, and which a new replica must replace.
public record LostReplica(GroupId group, Incarnation incarnation) {}
