package io.bowline.raft.client;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Connects a client to nodes. Implementations must be thread-safe and must not block.
///
/// A connection passes its requests, in order, to the node's `TransportHandler.requests`, and
/// returns the replies in any order. A node also sends [unsolicited][ClientReply#isUnsolicited]
/// replies, so the connection must be a bidirectional stream. Nothing may be lost while it stays
/// open. After a failure, report [Listener#closed]; the client reconnects and retries. `WireCodec`
/// in `raft-grpc-transport` encodes the requests and replies.
public interface ClientTransport extends AutoCloseable {
  /// Starts connecting and returns immediately.
  ///
  /// @param address the node's `host:port`
  /// @param listener receives the connection's events on transport threads
  /// @return the connection, which is not yet open
  Connection connect(String address, Listener listener);

  /// Validates a configured address when a client is opened. The default accepts every address.
  ///
  /// @param address a non-blank address
  /// @return why the address is invalid and how to fix it, or null if it is valid
  default @Nullable String problem(String address) {
    return null;
  }

  /// Returns whether a client must name its cluster, because nothing else, such as a certificate,
  /// keeps it from writing to another cluster at an outdated address. The default is false.
  ///
  /// @return true to make [RaftClientBuilder#cluster] required
  default boolean requiresCluster() {
    return false;
  }

  /// Closes all connections.
  @Override
  void close();

  /// One connection to one node.
  interface Connection {
    /// Sends a batch. If this method throws, the client closes and reports the outcome of the
    /// commands in the batch as unknown.
    ///
    /// @param batch requests whose ids are new on this connection
    /// @return false if nothing was sent: not open, closed, or its queue is full
    boolean send(List<ClientRequest> batch);

    /// Makes later connections to this address use a new network connection, because a load
    /// balancer may pass that to another node. This connection stays open. The default does
    /// nothing, which is right for a transport that does not share network connections.
    default void retire() {}

    /// Closes the connection, and may discard queued requests. [Listener#closed] follows.
    void close();
  }

  /// Receives the events of one connection.
  interface Listener {
    /// Takes the connection's first requests, so that a transport can save a round trip by sending
    /// them with its own handshake. Calling this is optional, and allowed only before [#opened].
    /// The transport then delivers the requests like a batch that `send` accepted, and reports
    /// their replies after [#opened].
    ///
    /// @return a few small requests, or an empty list
    default List<ClientRequest> takeFirstRequests() {
      return List.of();
    }

    /// Names the cluster that the node must belong to. A transport that learns of another cluster
    /// calls [#credentialsRejected] and closes the connection instead of opening it.
    ///
    /// @return the cluster ID, or null to accept any
    default @Nullable ClusterId expectedCluster() {
      return null;
    }

    /// Called when the connection has opened.
    void opened();

    /// Called when replies arrive.
    ///
    /// @param replies the replies, in any order
    void replies(List<ClientReply> replies);

    /// Called a few times a second while a large request or reply is crossing a slow link, so that
    /// the client does not take the node for unresponsive. Calling this is optional.
    default void progressed() {}

    /// Called when the connection accepts requests again after `send` returned false.
    void writable();

    /// Called before [#closed] if the node rejected the client's certificate or token, or the
    /// client rejected the node's certificate or cluster.
    ///
    /// @param reason the cause and the remedy
    default void credentialsRejected(String reason) {}

    /// Called once when the connection closes. The outcome of unanswered requests is unknown.
    ///
    /// @param reason a human-readable explanation
    void closed(String reason);
  }
}
