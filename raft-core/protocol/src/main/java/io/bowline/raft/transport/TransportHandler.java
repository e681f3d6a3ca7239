package io.bowline.raft.transport;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.Message;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Receives a transport's events on behalf of the host, which implements this interface.
///
/// A transport may call it on any thread, and calls for different links or clients may overlap. The
/// calls for one link must come one at a time and in order, with [#closed] last.
///
/// The methods do not block, but may call the [Transport], a [GroupLink] or a [ReplySink] before
/// they return. While calling them, hold no lock that those methods need.
public interface TransportHandler {
  /// Called when a stream that this host opened is ready for the group's handshake, which starts
  /// with [HandshakeMessage.Hello]. Called again to retry after the handshake was refused.
  void opened(GroupLink link);

  /// Receives a handshake message, in stream order.
  void handshakeReceived(GroupLink link, HandshakeMessage message);

  /// Called when the peer has refused the group on this stream.
  void refused(GroupLink link, String reason);

  /// Called when the stream closes or stops carrying the group. No further message arrives on the
  /// link.
  void closed(GroupLink link);

  /// Reports that a peer's process appears to have died: the peer reset or refused the outgoing
  /// connection for votes and heartbeats, and no stream from it remains. Deliver all its messages
  /// first. Do not call this for a local close, a refused handshake or a timeout.
  ///
  /// This is only a hint (protocol.md rule 30). Without it, failover takes an election timeout. A
  /// false report causes at worst a leader change.
  ///
  /// @param connection the number of the outgoing stream; the transport counts them from 1
  default void gone(GroupId group, NodeId peer, long connection) {}

  /// Receives a Raft message on a link that has completed its handshake. `from` is the replica that
  /// was passed to [GroupLink#admit]. Drop a message that arrives before that call. Close the
  /// stream instead of delivering a message that has a [problem][Message#problem].
  void received(GroupId group, Peer from, Message message);

  /// Receives a message sent with [Transport#sendHostMessage]. The host drops a message that it
  /// cannot decode.
  default void onHostMessage(NodeId from, Payload message) {}

  /// Called after each failed attempt to reload the transport's credentials, and with null once
  /// they have been loaded. The status of every replica of the host shows the error.
  default void onCredentialsReloaded(@Nullable String error) {}

  /// Returns `RaftHost.needsRestart()`. A transport with a health service should fail its liveness
  /// check while this is true.
  default boolean needsRestart() {
    return false;
  }

  /// Receives a batch of client requests. Each is answered once, in any order and on any thread.
  void requests(List<ClientRequest> batch, ReplySink replies);

  /// Sends replies on one client connection. Thread-safe and non-blocking.
  interface ReplySink {
    /// Sends replies and [unsolicited][ClientReply#isUnsolicited] messages. Discards them only if
    /// the connection is closed.
    void reply(List<ClientReply> replies);

    /// Returns this connection's handshake state, always the same instance. The transport calls
    /// [ClientHandshakes#end] when the connection closes.
    ClientHandshakes handshakes();

    /// Returns a refusal if the connection cannot buffer more replies, otherwise null. Checked
    /// before each query, because a small query can have a large reply.
    @Nullable Refusal checkCapacity();

    /// Checks the size of a query's reply before it is sent.
    ///
    /// @param bytes the size of the encoded reply
    /// @return the refusal to send instead if the client cannot receive the reply, otherwise null
    default @Nullable Refusal checkReplySize(int bytes) {
      return null;
    }
  }
}
