package io.bowline.raft.bootstrap;

import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.ReplicaState;
import org.jspecify.annotations.Nullable;

/// The state that [BootstrapProtocol] keeps for one peer.
final class PeerBootstrapState {
  /// The latest stream that this node opened to send control messages to the peer, or null if it
  /// has closed.
  @Nullable GroupLink link;

  /// The sequence number of the latest handshake hello sent to the peer.
  long helloNumber;

  /// The state that the peer reported in reply to the latest handshake request. Bootstrap decisions
  /// use only this reply, because any other message from the peer may be out of date (identity.md
  /// rule 5).
  @Nullable ReplicaState reply;

  /// The state that the peer last reported in any handshake message. It may be out of date, so it
  /// is used only for status reports and to notice that the peer has changed.
  @Nullable ReplicaState lastReported;

  /// Whether the peer was rejected for having a different initial member list.
  boolean hasOtherList;
}
