package io.bowline.raft.grpc.internal.wire;

import static io.bowline.raft.grpc.internal.net.NetworkInputChecks.nonNegativeInt;
import static io.bowline.raft.grpc.internal.wire.PeerBatchCodec.requireSender;

import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.NodeHello;
import io.bowline.raft.grpc.proto.PeerPacket;
import io.bowline.raft.grpc.proto.Refused;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Encodes and decodes the body of a [Packet], with the codec for its type.
final class PacketCodec {
  private PacketCodec() {}

  static PacketBody encode(Packet packet) {
    return switch (packet) {
      case Packet.Raft raft -> {
        if (raft.message() instanceof Message.AppendEntries append) {
          yield new AppendEntriesCodec(append);
        }
        PacketBody snapshot = SnapshotCodec.encode(raft.message());
        yield snapshot == null ? ControlMessageCodec.encode(raft.message()) : snapshot;
      }
      case Packet.NodeHello hello ->
          PacketBody.of(PeerPacket.NODE_HELLO_FIELD_NUMBER, nodeHello(hello));
      case Packet.HostMessage content ->
          new PacketBody.Encoded(
              PeerPacket.HOST_MESSAGE_FIELD_NUMBER, Payload.EMPTY, content.bytes());
      case Packet.Handshake handshake -> HandshakeCodec.encode(handshake.message());
      case Packet.Refused refused -> {
        GroupId group = refused.group();
        yield PacketBody.of(
            PeerPacket.REFUSED_FIELD_NUMBER,
            Refused.newBuilder()
                .setGroup(group == null ? "" : group.value())
                .setReason(refused.reason())
                .setNotServed(refused.notServed())
                .build());
      }
    };
  }

  private static NodeHello nodeHello(Packet.NodeHello hello) {
    LocalNode node = hello.node();
    return NodeHello.newBuilder()
        .setProtocol(hello.protocol())
        .setCluster(node.cluster().value())
        .setNode(node.node().value())
        .setFeatureLevel(node.featureLevel())
        .setMaxMessageBytes(node.maxMessageBytes())
        .setConnection(hello.connection())
        .setRelease(hello.release())
        .build();
  }

  /// Decodes a packet of `length` bytes. The size limit for its type is checked before parsing
  /// allocates memory.
  ///
  /// @return the packet, or null if its type is unknown to this version
  static @Nullable Packet decode(PacketEnvelope in, int length, @Nullable NodeId from)
      throws IOException {
    try {
      return switch (in.type) {
        case APPEND_ENTRIES ->
            new Packet.Raft(in.group, AppendEntriesCodec.decode(in, requireSender(from)));
        case SNAPSHOT_CHUNK, SNAPSHOT_REPLY, STATE_LOST_REPLY ->
            new Packet.Raft(in.group, SnapshotCodec.decode(in, requireSender(from)));
        case APPEND_REPLY,
            HEARTBEAT,
            HEARTBEAT_REPLY,
            READ_INDEX,
            READ_INDEX_REPLY,
            QUIESCE,
            QUIESCE_REPLY,
            PRE_VOTE,
            PRE_VOTE_REPLY,
            REQUEST_VOTE,
            VOTE_REPLY,
            TIMEOUT_NOW,
            RELEASE,
            RELEASE_REPLY -> {
          NetworkInputChecks.atMost(
              "packet bytes", length, NetworkInputChecks.MAX_CONTROL_MESSAGE_BYTES);
          yield new Packet.Raft(in.group, ControlMessageCodec.decode(in, requireSender(from)));
        }
        default -> {
          // This includes unknown types, because a later version may add handshake messages.
          NetworkInputChecks.atMost("packet bytes", length, NetworkInputChecks.MAX_HANDSHAKE_BYTES);
          yield decodeNonRaft(in);
        }
      };
    } catch (IllegalArgumentException e) {
      throw new IOException("malformed packet: " + NetworkInputChecks.sanitize(e), e);
    }
  }

  private static @Nullable Packet decodeNonRaft(PacketEnvelope in) throws IOException {
    return switch (in.type) {
      case NODE_HELLO -> nodeHello(in.parseBody(NodeHello.parser()));
      case REFUSED -> refused(in.parseBody(Refused.parser()));
      case HOST_MESSAGE ->
          new Packet.HostMessage(Payload.of(in.bodyReader().readRawBytes(in.bodyLength)));
      case BODY_NOT_SET -> null;
      default -> handshake(in, HandshakeCodec.decode(in));
    };
  }

  private static Packet nodeHello(NodeHello in) throws IOException {
    LocalNode node =
        new LocalNode(
            ClusterId.of(NetworkInputChecks.name("cluster", in.getCluster())),
            NodeId.of(NetworkInputChecks.name("node", in.getNode())),
            nonNegativeInt("feature_level", in.getFeatureLevel()),
            nonNegativeInt("max_message_bytes", in.getMaxMessageBytes()));
    return new Packet.NodeHello(in.getProtocol(), node, in.getConnection(), in.getRelease());
  }

  private static Packet handshake(PacketEnvelope in, HandshakeMessage content) throws IOException {
    if (in.group <= 0 || in.group > NetworkInputChecks.MAX_GROUPS) {
      throw new IOException(
          "a peer sent a group number out of range: " + Integer.toUnsignedString(in.group));
    }
    return new Packet.Handshake(in.group, content);
  }

  private static Packet refused(Refused in) throws IOException {
    GroupId group =
        in.getGroup().isEmpty()
            ? null
            : GroupId.of(NetworkInputChecks.name("group", in.getGroup()));
    return new Packet.Refused(
        group, NetworkInputChecks.sanitize(in.getReason()), in.getNotServed());
  }
}
