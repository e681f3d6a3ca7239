package io.bowline.raft.grpc;

import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.wire.ClientReplyCodec;
import io.bowline.raft.grpc.internal.wire.ClientRequestCodec;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.grpc.internal.wire.PeerBatchCodec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.HandshakeMessage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Converts Bowline's messages to and from bytes, for a custom transport. This is the encoding of
/// the gRPC transport, so it carries the messages and fields that a later release adds.
///
/// ```java
/// byte[] bytes = WireCodec.encode(message);
/// // On the receiving host:
/// Message received = WireCodec.decodeMessage(link.peer(), bytes);
/// ```
///
/// The transport must carry the length of the bytes, and which of the four decoders they need. A
/// Raft message includes neither its group nor its sender.
///
/// A decoder throws [IOException] for malformed bytes, and the transport should then close the
/// stream. A length inside the bytes is checked before anything is allocated for it. Only log
/// entries have checksums, so the stream must not corrupt data. The result may refer to the given
/// array, which the caller must not change or reuse.
///
/// On the class path, this class needs only `protobuf-java` and `grpc-api`. On the module path, its
/// module still requires Netty and Guava. Thread-safe.
public final class WireCodec {
  /// The maximum size in bytes that a decoder accepts, 64 MiB + 64 KiB. Every Raft message,
  /// handshake message and single command fits. A transport must split a larger batch, and must not
  /// send a larger reply.
  public static final int MAX_BYTES = NetworkInputChecks.MAX_INBOUND_BYTES;

  /// The maximum number of requests or replies in one batch, 4,096.
  public static final int MAX_BATCH_ITEMS = NetworkInputChecks.MAX_ITEMS;

  /// A packet needs a group number, which has a meaning only on a gRPC stream.
  private static final int GROUP_NUMBER = 1;

  private WireCodec() {}

  /// Encodes a Raft message.
  public static byte[] encode(Message message) {
    return toBytes(PeerBatchCodec.encode(List.of(new Packet.Raft(GROUP_NUMBER, message))));
  }

  /// Encodes a handshake message.
  public static byte[] encode(HandshakeMessage message) {
    return toBytes(PeerBatchCodec.encode(List.of(new Packet.Handshake(GROUP_NUMBER, message))));
  }

  /// Encodes a batch of client requests.
  ///
  /// @throws IllegalArgumentException if there are more than [#MAX_BATCH_ITEMS]
  public static byte[] encodeRequests(List<ClientRequest> batch) {
    return toBytes(ClientRequestCodec.encode(checkCount(batch)));
  }

  /// Encodes a batch of replies to a client.
  ///
  /// @throws IllegalArgumentException if there are more than [#MAX_BATCH_ITEMS]
  public static byte[] encodeReplies(List<ClientReply> batch) {
    return toBytes(ClientReplyCodec.encode(checkCount(batch)));
  }

  /// Decodes a Raft message, and validates it with [Message#problem].
  ///
  /// @param from the node at the other end of the stream
  /// @return the message, or null if only a later release knows its kind; skip such a message
  /// @throws IOException if the bytes are not one valid Raft message
  public static @Nullable Message decodeMessage(NodeId from, byte[] bytes) throws IOException {
    Packet.Raft packet = decodePacket(bytes, from, Packet.Raft.class, "Raft message");
    if (packet == null) {
      return null;
    }
    Message message = packet.message();
    String problem = message.problem();
    if (problem != null) {
      throw new IOException(message.getClass().getSimpleName() + " is inconsistent: " + problem);
    }
    return message;
  }

  /// Decodes a handshake message.
  ///
  /// @return the message, or null if only a later release knows its kind; skip such a message
  /// @throws IOException if the bytes are not one valid handshake message
  public static @Nullable HandshakeMessage decodeHandshake(byte[] bytes) throws IOException {
    Packet.Handshake packet =
        decodePacket(bytes, null, Packet.Handshake.class, "handshake message");
    return packet == null ? null : packet.message();
  }

  /// Decodes a batch of client requests. Omits a request whose kind only a later release knows.
  ///
  /// @throws IOException if the bytes are malformed
  public static List<ClientRequest> decodeRequests(byte[] bytes) throws IOException {
    return ClientRequestCodec.decode(checkLength(bytes)).requests();
  }

  /// Decodes a batch of replies. A reply whose kind only a later release knows becomes
  /// [ClientReply.Unknown].
  ///
  /// @throws IOException if the bytes are malformed
  public static List<ClientReply> decodeReplies(byte[] bytes) throws IOException {
    return ClientReplyCodec.decode(checkLength(bytes)).replies();
  }

  private static <P extends Packet> @Nullable P decodePacket(
      byte[] bytes, @Nullable NodeId from, Class<P> type, String name) throws IOException {
    List<Packet> packets = PeerBatchCodec.decode(checkLength(bytes), from);
    if (packets.isEmpty() && bytes.length > 0) {
      return null;
    }
    if (packets.size() != 1 || !type.isInstance(packets.getFirst())) {
      throw new IOException(
          "the " + bytes.length + " bytes are not one " + name + ": check the transport's framing");
    }
    return type.cast(packets.getFirst());
  }

  private static byte[] checkLength(byte[] bytes) throws IOException {
    NetworkInputChecks.atMost("encoded bytes", bytes.length, MAX_BYTES);
    return bytes;
  }

  private static <T> List<T> checkCount(List<T> batch) {
    if (batch.size() > MAX_BATCH_ITEMS) {
      throw new IllegalArgumentException(
          "a batch of %d items is over the limit of %d: split it"
              .formatted(batch.size(), MAX_BATCH_ITEMS));
    }
    return batch;
  }

  private static byte[] toBytes(OutgoingMessage message) {
    try {
      return message.toByteArray();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
