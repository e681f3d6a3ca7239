package io.bowline.raft.grpc.internal.wire;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import org.jspecify.annotations.Nullable;

/// One item on a peer stream. A gRPC message carries a batch of packets.
public sealed interface Packet {
  /// The first packet in each direction. `connection` is a [ConnectionKind] code, and `release` is
  /// the number of the sender's preview.
  record NodeHello(int protocol, LocalNode node, int connection, int release) implements Packet {}

  /// A group handshake message. The sender's later packets identify the group by `number`.
  record Handshake(int number, HandshakeMessage message) implements Packet {}

  /// Rejects a group, or the whole connection if `group` is null. `notServed` means that the group
  /// is not open on the sender, so the receiver should retry later.
  record Refused(@Nullable GroupId group, String reason, boolean notServed) implements Packet {}

  /// A Raft message. `group` is a number that stands for the group ID; the sender announced it in
  /// the group's handshake.
  record Raft(int group, Message message) implements Packet {}

  /// A host message: a control message between hosts that belongs to no group.
  record HostMessage(Payload bytes) implements Packet {}
}
