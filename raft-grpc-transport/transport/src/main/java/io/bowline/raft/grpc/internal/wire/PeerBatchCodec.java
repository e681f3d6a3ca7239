package io.bowline.raft.grpc.internal.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.PeerBatch;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.ReplicaState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Encodes and decodes `PeerBatch` messages. Log entries need no intermediate copy: they are
/// written straight into gRPC's buffer, and decoded as slices of the received array.
public final class PeerBatchCodec {
  /// Upper bound on the size of a packet, excluding its entries or payload.
  private static final int HEADER_BYTES = 128;

  private static final int HELLO_BYTES = 1024;
  private static final int RUN_BYTES = 33;
  private static final int MEMBER_BYTES = 34;
  private static final int REMOVAL_BYTES = 24;
  private static final int PACKET_TAG =
      tag(PeerBatch.PACKETS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);

  private PeerBatchCodec() {}

  static int tag(int field, int wireType) {
    return (field << 3) | wireType;
  }

  /// Returns the encoded size of a length-delimited field whose number is below 16.
  static int fieldLength(int bodyBytes) {
    return 1 + CodedOutputStream.computeUInt32SizeNoTag(bodyBytes) + bodyBytes;
  }

  /// Estimates the size of a packet for queue accounting. The result is at least the encoded size.
  public static long byteLength(Packet packet) {
    if (packet instanceof Packet.Raft raft) {
      if (raft.message() instanceof Message.AppendEntries append) {
        return HEADER_BYTES + append.entries().byteLength();
      }
      if (raft.message() instanceof Message.SnapshotChunk chunk) {
        return HEADER_BYTES + (long) chunk.bytes().length();
      }
      if (raft.message() instanceof Message.AppendReply reply) {
        return HEADER_BYTES + (long) RUN_BYTES * reply.runs().size();
      }
      return HEADER_BYTES;
    }
    if (packet instanceof Packet.HostMessage content) {
      return HEADER_BYTES + (long) content.bytes().length();
    }
    if (packet instanceof Packet.Handshake handshake) {
      return HELLO_BYTES + recordBytes(handshake.message());
    }
    return packet instanceof Packet.Refused refused
        ? HELLO_BYTES + 3L * refused.reason().length()
        : HELLO_BYTES;
  }

  private static long recordBytes(HandshakeMessage content) {
    ReplicaState self =
        content instanceof HandshakeMessage.Hello hello
            ? hello.self()
            : content instanceof HandshakeMessage.Answer answer ? answer.self() : null;
    if (self == null) {
      return 0;
    }
    Membership record = self.founding().record();
    return 3L * self.address().length() + (record == null ? 0 : maxEncodedBytes(record));
  }

  /// Bounds the variable part of a membership without encoding it. A char takes at most 3 bytes.
  private static long maxEncodedBytes(Membership membership) {
    long bytes = (long) REMOVAL_BYTES * membership.removed().size();
    for (Member member : membership.members()) {
      bytes += MEMBER_BYTES + member.id().value().length() + 3L * member.address().length();
      bytes += (1L + Member.MAX_ATTRIBUTE_BYTES) * member.attributes().size();
    }
    return bytes;
  }

  /// Wraps the packets in one message, which is encoded when gRPC writes it.
  public static OutgoingMessage encode(List<Packet> packets) {
    List<PacketWriter> writers = new ArrayList<>(packets.size());
    long total = 0;
    for (Packet packet : packets) {
      PacketWriter writer = new PacketWriter(packet);
      writers.add(writer);
      total +=
          CodedOutputStream.computeUInt32Size(PeerBatch.PACKETS_FIELD_NUMBER, writer.length)
              + writer.length;
    }
    return new Batch(Math.toIntExact(total), writers);
  }

  /// Decodes a batch. The packets take ownership of the array.
  ///
  /// @param from the remote node, or `null` if it has not identified itself yet
  /// @throws IOException if the batch is malformed, or has a Raft message before the sender has
  ///   identified itself
  public static List<Packet> decode(byte[] bytes, @Nullable NodeId from) throws IOException {
    List<Packet> packets = new ArrayList<>(1);
    int count = 0;
    CodedInputStream in = CodedInputStream.newInstance(bytes);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag != PACKET_TAG) {
        in.skipField(tag);
        continue;
      }
      NetworkInputChecks.atMost("packets per message", ++count, NetworkInputChecks.MAX_ITEMS);
      int length = in.readRawVarint32();
      int limit = in.pushLimit(length);
      Packet packet = PacketCodec.decode(new PacketEnvelope(in, bytes), length, from);
      in.popLimit(limit);
      if (packet != null) {
        packets.add(packet);
      }
    }
    return packets;
  }

  /// Returns the ID of the sending node, or throws if it is not known yet. Raft messages do not
  /// carry the ID; it comes from the first packet of the stream.
  static NodeId requireSender(@Nullable NodeId from) throws IOException {
    if (from == null) {
      throw new IOException("a Raft message came before the hello that identifies its sender");
    }
    return from;
  }

  /// Returns the encoded size of a bytes field.
  static int length(int field, Payload payload) {
    return CodedOutputStream.computeTagSize(field)
        + CodedOutputStream.computeUInt32SizeNoTag(payload.length())
        + payload.length();
  }

  static void write(CodedOutputStream out, int field, Payload payload) throws IOException {
    payload.writeTo((bytes, offset, length) -> out.writeByteArray(field, bytes, offset, length));
  }

  /// Reads a small embedded message for generated code to parse. The limit is needed because that
  /// code keeps unknown fields, which take about fifty times their encoded size.
  static byte[] embedded(CodedInputStream in, String name, int maxBytes) throws IOException {
    int length = in.readRawVarint32();
    NetworkInputChecks.atMost(name, length, maxBytes);
    return in.readRawBytes(length);
  }

  static byte[] embedded(CodedInputStream in, String name) throws IOException {
    return embedded(in, name, NetworkInputChecks.MAX_CONTROL_MESSAGE_BYTES);
  }

  /// Reads a bytes field as a slice of the input array, without copying.
  static Payload payload(CodedInputStream in, byte[] bytes) throws IOException {
    int length = in.readRawVarint32();
    int start = in.getTotalBytesRead();
    in.skipRawBytes(length);
    return Payload.of(bytes, start, length);
  }

  /// A packet that is ready to be written and knows its encoded length.
  private static final class PacketWriter {
    private final int group;
    private final long term;
    private final PacketBody body;
    private final int bodyLength;
    private final int length;

    PacketWriter(Packet packet) {
      if (packet instanceof Packet.Raft raft) {
        group = raft.group();
        term = raft.message().term();
      } else {
        group = packet instanceof Packet.Handshake handshake ? handshake.number() : 0;
        term = 0;
      }
      body = PacketCodec.encode(packet);
      bodyLength = body.byteLength();
      length = PacketEnvelope.byteLength(group, term, body.field(), bodyLength);
    }

    void writeTo(CodedOutputStream out) throws IOException {
      out.writeUInt32NoTag(PACKET_TAG);
      out.writeUInt32NoTag(length);
      PacketEnvelope.write(out, group, term, body.field(), bodyLength);
      body.writeTo(out);
    }
  }

  private static final class Batch extends OutgoingMessage {
    private final List<PacketWriter> writers;

    Batch(int byteLength, List<PacketWriter> writers) {
      super(byteLength);
      this.writers = writers;
    }

    @Override
    void encode(CodedOutputStream out) throws IOException {
      for (PacketWriter writer : writers) {
        writer.writeTo(out);
      }
    }
  }
}
