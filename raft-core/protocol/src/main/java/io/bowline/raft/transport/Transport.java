package io.bowline.raft.transport;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/// Carries the messages of all groups between hosts.
///
/// A host opens at least two bidirectional streams to each peer: one for [bulk][Message#isBulk]
/// messages, and one for the rest, so that entries never delay a heartbeat. Groups may share a
/// stream. Each group runs a handshake on each stream, through a [GroupLink], before its Raft
/// messages may use it. An RPC layer that offers only single requests with one response each does
/// not fit.
///
/// - Each stream delivers its handshake messages in order and once, until it closes.
/// - Raft messages may be lost, delayed, reordered or duplicated, but never altered or attributed
///   to the wrong sender.
/// - Every kind of message and every field must arrive, unless the field's Javadoc allows its
///   omission. Safety depends on fields such as [HandshakeMessage.Answer#remembered].
/// - A stream is refused if its ends belong to different clusters, or if it reached another node
///   than the intended one.
/// - A stream that breaks is reopened by the host that opened it. Messages that were dropped with
///   it no longer count towards any limit.
/// - A dial must time out, also if the connection opens and the peer then never answers. The next
///   attempt uses the next of the addresses that were last passed to [#peers].
/// - Dialling never ends while the node is a peer, and its backoff stays within a few seconds. The
///   host does not ask for another attempt.
/// - The host keeps a received message after the handler returns. Never reuse a buffer that a
///   message refers to.
///
/// A later release may add messages and fields, and the host assumes that its transport carries
/// them. `WireCodec` in `raft-grpc-transport` encodes them all. With an encoding of your own, run
/// the testkit's `TransportConformance` at every upgrade.
///
/// All methods must be thread-safe, and only [#start] and [#close] may block. The host may call
/// them from inside a [TransportHandler] method.
public interface Transport extends AutoCloseable {
  /// Maximum size in bytes of a message passed to [#sendHostMessage].
  int MAX_HOST_MESSAGE_BYTES = 500 << 10;

  /// Starts listening and passing events to the handler. The host calls this once.
  void start(LocalNode local, TransportHandler handler) throws IOException;

  /// Starts serving a group, and triggers its handshake on every outgoing stream. A handshake that
  /// a peer started earlier must now proceed: either deliver the saved [HandshakeMessage.Hello], or
  /// refuse it on arrival so that the peer retries.
  void openGroup(GroupId group);

  /// Stops serving a group. Closes its links and refuses later handshakes for it. The transport may
  /// forget the group's peers, because a host that reopens the group calls [#peers] again.
  void closeGroup(GroupId group);

  /// Replaces the group's set of peers, to which this host opens streams. Other groups keep their
  /// peers. May be called before [#openGroup]. Accept streams from other nodes too, because a
  /// joining replica knows no peers.
  ///
  /// @param addresses for each peer, its stored address followed by fallback addresses to try while
  ///   that one is unreachable
  void peers(GroupId group, Map<NodeId, List<String>> addresses);

  /// Sends a Raft message, without a delivery guarantee.
  ///
  /// A request uses a stream that this host opened, and a [reply][Message#isReply] uses one that
  /// the peer opened. [Message#isBulk] selects the kind of stream. The stream must have been
  /// admitted for exactly this replica (identity.md rule 15).
  ///
  /// The queue must be bounded. An empty queue must accept a message of any size, because a single
  /// entry can have 64 MiB. One peer's full queue must not keep messages from another peer, because
  /// a single stalled follower would then stop its groups.
  ///
  /// @return false if the message was dropped because there is no such stream or its queue is full
  boolean send(GroupId group, Peer to, Message message);

  /// Closes every stream that completed a handshake with the peer, because the peer sent an invalid
  /// message or stopped responding. The side that opened each stream reconnects after a backoff,
  /// and both ends log the reason.
  ///
  /// A stream must close even if it is stalled and its queue is full. Its queued messages then no
  /// longer count towards any limit.
  void reset(GroupId group, Peer peer, String reason);

  /// Reports each change in whether the group is serving here, meaning that it knows a leader and
  /// applies entries. A transport with a health service should publish this.
  default void health(GroupId group, boolean serving) {}

  /// Called when the host starts to shut down, before any group closes. A transport with a health
  /// service should publish this.
  default void leaving() {}

  /// Returns whether the peer has recently replied, for any group, on this host's outgoing
  /// connection for votes and heartbeats. If so, the host treats the peer as alive: it does not
  /// [#reset] the shared connection just because one group gets no replies, and while starting many
  /// groups it waits longer for their elections.
  ///
  /// This must return false within 60 seconds of the peer's last reply. An open connection is no
  /// evidence, because it can vanish silently, and the host would then never reset it. It is always
  /// safe to return false.
  default boolean isAnsweredBy(NodeId peer) {
    return false;
  }

  /// Returns whether this transport implements [#sendHostMessage]. Quiescence, leader balancing and
  /// remote group creation need host messages. Defaults to false.
  default boolean supportsHostMessages() {
    return false;
  }

  /// Sends a control message to a host that shares any group with this one. The message uses this
  /// host's outgoing connection for votes and heartbeats, and needs no group handshake. The default
  /// drops it.
  ///
  /// @param message at most [#MAX_HOST_MESSAGE_BYTES] bytes
  /// @return false if the message was dropped; true does not guarantee delivery
  default boolean sendHostMessage(NodeId to, Payload message) {
    return false;
  }

  /// Returns the `host:port` at which other hosts reach this one. Valid after [#start].
  String address();

  /// Stops listening and closes all streams. The handler is not called after this returns.
  @Override
  void close();
}
