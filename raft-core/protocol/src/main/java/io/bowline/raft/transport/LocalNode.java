package io.bowline.raft.transport;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.NodeId;

/// The identity and limits that a host announces on each new connection
/// (docs/design/wire-protocol.md).
///
/// @param maxMessageBytes the maximum bytes of entries batched into one AppendEntries. A single
///   larger entry is still accepted
public record LocalNode(ClusterId cluster, NodeId node, int featureLevel, int maxMessageBytes) {}
