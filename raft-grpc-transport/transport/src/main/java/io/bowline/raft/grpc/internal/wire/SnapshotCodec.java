package io.bowline.raft.grpc.internal.wire;

import static io.bowline.raft.grpc.internal.net.NetworkInputChecks.number;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.PeerPacket;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// A manual protobuf codec for snapshot chunks and their replies, which avoids copying the chunk
/// data.
final class SnapshotCodec {
  /// These constants are the protobuf field numbers of `SnapshotChunk`. `SnapshotReply` shares the
  /// first four, and adds the window. `StateLostReply` shares the first, and its `at_least` field
  /// has the same number as a chunk's offset.
  private static final int REPLICATION = 1;

  private static final int ID_HIGH = 2;
  private static final int ID_LOW = 3;
  private static final int OFFSET = 4;
  private static final int SIZE = 5;
  private static final int LAST_INDEX = 6;
  private static final int LAST_TERM = 7;
  private static final int BYTES = 8;
  private static final int WINDOW = 9;

  private SnapshotCodec() {}

  /// Encodes a snapshot chunk or reply. Returns null for any other message.
  static @Nullable PacketBody encode(Message message) {
    try {
      if (message instanceof Message.SnapshotChunk chunk) {
        return chunk(chunk);
      }
      if (message instanceof Message.SnapshotReply reply) {
        return reply(reply);
      }
      return message instanceof Message.StateLostReply lost ? stateLost(lost) : null;
    } catch (IOException e) {
      throw new AssertionError("writing to a byte array cannot fail", e);
    }
  }

  private static PacketBody chunk(Message.SnapshotChunk chunk) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(body);
    writeCommonFields(out, chunk.replication(), chunk.id(), chunk.offset());
    out.writeUInt64(SIZE, chunk.size());
    out.writeUInt64(LAST_INDEX, chunk.last().index());
    out.writeUInt64(LAST_TERM, chunk.last().term());
    out.writeTag(BYTES, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(chunk.bytes().length());
    out.flush();
    return new PacketBody.Encoded(
        PeerPacket.SNAPSHOT_CHUNK_FIELD_NUMBER, Payload.of(body.toByteArray()), chunk.bytes());
  }

  private static PacketBody reply(Message.SnapshotReply reply) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(body);
    writeCommonFields(out, reply.replication(), reply.id(), reply.offset());
    if (reply.window() > 0) {
      out.writeUInt64(WINDOW, reply.window());
    }
    out.flush();
    return new PacketBody.Encoded(
        PeerPacket.SNAPSHOT_REPLY_FIELD_NUMBER, Payload.of(body.toByteArray()), Payload.EMPTY);
  }

  private static PacketBody stateLost(Message.StateLostReply lost) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(body);
    out.writeUInt32(REPLICATION, lost.replication());
    out.writeUInt64(OFFSET, lost.atLeast());
    out.flush();
    return new PacketBody.Encoded(
        PeerPacket.STATE_LOST_REPLY_FIELD_NUMBER, Payload.of(body.toByteArray()), Payload.EMPTY);
  }

  private static void writeCommonFields(
      CodedOutputStream out, int replication, SnapshotId id, long offset) throws IOException {
    out.writeUInt32(REPLICATION, replication);
    out.writeFixed64(ID_HIGH, id.high());
    out.writeFixed64(ID_LOW, id.low());
    out.writeUInt64(OFFSET, offset);
  }

  /// Decodes a body. Chunk data refers to the received array without copying.
  static Message decode(PacketEnvelope packet, NodeId from) throws IOException {
    CodedInputStream in = packet.bodyReader();
    long term = packet.term;
    int replication = 0;
    long[] numbers = new long[WINDOW + 1];
    Payload part = Payload.EMPTY;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      int field = WireFormat.getTagFieldNumber(tag);
      switch (field) {
        case REPLICATION ->
            replication = NetworkInputChecks.nonNegativeInt("replication", in.readUInt32());
        case ID_HIGH, ID_LOW -> numbers[field] = in.readFixed64();
        case OFFSET, SIZE, LAST_INDEX, LAST_TERM, WINDOW ->
            numbers[field] =
                number("snapshot offset, size, index, term or window", in.readUInt64());
        case BYTES -> {
          int length = in.readRawVarint32();
          NetworkInputChecks.atMost("snapshot chunk bytes", length, Message.MAX_CHUNK_BYTES);
          int at = packet.bodyStart + in.getTotalBytesRead();
          in.skipRawBytes(length);
          part = Payload.of(packet.bytes, at, length);
        }
        default -> in.skipField(tag);
      }
    }
    if (packet.type == PeerPacket.BodyCase.STATE_LOST_REPLY) {
      return new Message.StateLostReply(from, term, replication, numbers[OFFSET]);
    }
    SnapshotId id = new SnapshotId(numbers[ID_HIGH], numbers[ID_LOW]);
    if (packet.type == PeerPacket.BodyCase.SNAPSHOT_REPLY) {
      return new Message.SnapshotReply(
          from, term, replication, id, numbers[OFFSET], numbers[WINDOW]);
    }
    EntryId last = new EntryId(numbers[LAST_INDEX], numbers[LAST_TERM]);
    return new Message.SnapshotChunk(
        from, term, replication, id, last, numbers[SIZE], numbers[OFFSET], part);
  }
}
