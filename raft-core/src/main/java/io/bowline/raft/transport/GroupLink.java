package io.bowline.raft.transport;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;

/**
 * One group's channel on a stream to a peer. The host runs the handshake over it and then admits or
 * refuses the peer. Thread-safe and non-blocking; calls have no effect after the stream closes.
 */
public interface GroupLink {
  /** Returns the group that this link carries. */
  GroupId group();

  /** Returns the node ID that the other end announced. */
  NodeId peer();

  /**
   * Returns whether this host opened the stream. If so, it sends requests and receives replies on
   * it.
   */
  boolean isDialled();

  /**
   * Returns true if the stream carries entries and snapshot chunks with their replies, and false if
   * it carries votes and heartbeats.
   */
  boolean isForEntries();

  /** Returns the remote address, for log messages. */
  String remote();

  /** Sends a handshake message, even if the send queue is full. */
  void say(GroupWord message);

  /**
   * Allows the group's Raft messages on this link and attributes incoming ones to {@code peer}.
   * Closes any older stream of the same kind admitted for that replica, so that its initiator
   * reconnects. Streams of other incarnations are unaffected (identity 15).
   */
  void admit(Peer peer);

  /**
   * Refuses the group on this stream and sends the reason to the peer. The initiator later gets
   * {@link TransportHandler#opened} again, to retry.
   */
  void refuse(String reason);
}
