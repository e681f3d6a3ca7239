package io.bowline.raft.bootstrap;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.GroupLink;
import java.util.List;

/// An action that [BootstrapProtocol] requests from the runtime. The runtime starts the actions in
/// list order, before it passes the next input.
public sealed interface BootstrapEffect {
  /// Asks the runtime to write the next bootstrap state to the identity file and then call
  /// [BootstrapProtocol#onWriteDurable]. Until that call, the protocol requests no other write and
  /// keeps reporting the previous state to peers.
  record Write(Founding next) implements BootstrapEffect {}

  /// Asks the runtime to send a handshake request ("hello") on the given stream to a peer. The
  /// request carries this replica's [BootstrapProtocol#state], and a sequence number by which the
  /// reply is matched to it.
  record SendHello(GroupLink link, long number) implements BootstrapEffect {}

  /// Refuses to carry this group's messages on the stream to a peer. The reason names both nodes
  /// and the remedy.
  record Refuse(GroupLink link, String reason) implements BootstrapEffect {}

  /// Logs, once, that this replica is excluded because the group was bootstrapped without it
  /// (identity.md rule 7).
  record Excluded(String reason) implements BootstrapEffect {}

  /// Logs that two replicas with the same node ID are connected, with their addresses (identity.md
  /// rule 8).
  record DuplicateNodeId(NodeId id, List<String> addresses) implements BootstrapEffect {}

  /// Reports that the agreed first membership is durable, so the Raft core may start.
  record Completed(Membership record) implements BootstrapEffect {}
}
