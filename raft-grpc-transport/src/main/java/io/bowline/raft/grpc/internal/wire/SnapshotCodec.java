package io.bowline.raft.grpc.internal.wire;

import static io.bowline.raft.grpc.internal.net.NetworkInputChecks.number;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.PeerPacket;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.SnapshotId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A manual protobuf codec for snapshot chunks and their replies, which avoids copying the chunk
 * data.
 */
final class SnapshotCodec implements PeerBatchCodec.PacketWriter {
  static final int CHUNK = 18;
  static final int REPLY = 19;
  static final int STATE_LOST = 20;

  /**
   * The constants from here on are the protobuf field numbers of {@code SnapshotChunk}. {@code
   * SnapshotReply} shares the first four. {@code StateLostReply} shares the first, and its {@code
   * at_least} field has the same number as a chunk's offset.
   */
  private static final int REPLICATION = 1;

  private static final int ID_HIGH = 2;
  private static final int ID_LOW = 3;
  private static final int OFFSET = 4;
  private static final int SIZE = 5;
  private static final int LAST_INDEX = 6;
  private static final int LAST_TERM = 7;
  private static final int BYTES = 8;

  private final byte[] head;
  private final Payload bytes;

  private SnapshotCodec(byte[] head, Payload bytes) {
    this.head = head;
    this.bytes = bytes;
  }

  /** Returns an encoder for a snapshot chunk or reply, or null for any other message. */
  static @Nullable SnapshotCodec of(int group, Message message) {
    try {
      if (message instanceof Message.SnapshotChunk chunk) {
        return chunk(group, chunk);
      }
      if (message instanceof Message.SnapshotReply reply) {
        return reply(group, reply);
      }
      return message instanceof Message.StateLostReply lost ? stateLost(group, lost) : null;
    } catch (IOException e) {
      throw new AssertionError("writing to a byte array cannot fail", e);
    }
  }

  private static SnapshotCodec chunk(int group, Message.SnapshotChunk chunk) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(body);
    writeCommonFields(out, chunk.replication(), chunk.id(), chunk.offset());
    out.writeUInt64(SIZE, chunk.size());
    out.writeUInt64(LAST_INDEX, chunk.last().index());
    out.writeUInt64(LAST_TERM, chunk.last().term());
    out.writeTag(BYTES, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(chunk.bytes().length());
    out.flush();
    return packet(group, chunk.term(), CHUNK, body.toByteArray(), chunk.bytes());
  }

  private static SnapshotCodec reply(int group, Message.SnapshotReply reply) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(body);
    writeCommonFields(out, reply.replication(), reply.id(), reply.offset());
    out.flush();
    return packet(group, reply.term(), REPLY, body.toByteArray(), Payload.EMPTY);
  }

  private static SnapshotCodec stateLost(int group, Message.StateLostReply lost)
      throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(body);
    out.writeUInt32(REPLICATION, lost.replication());
    out.writeUInt64(OFFSET, lost.atLeast());
    out.flush();
    return packet(group, lost.term(), STATE_LOST, body.toByteArray(), Payload.EMPTY);
  }

  private static void writeCommonFields(
      CodedOutputStream out, int replication, SnapshotId id, long offset) throws IOException {
    out.writeUInt32(REPLICATION, replication);
    out.writeFixed64(ID_HIGH, id.high());
    out.writeFixed64(ID_LOW, id.low());
    out.writeUInt64(OFFSET, offset);
  }

  private static SnapshotCodec packet(int group, long term, int field, byte[] body, Payload bytes)
      throws IOException {
    ByteArrayOutputStream packet = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(packet);
    out.writeUInt32(PeerPacket.GROUP_FIELD_NUMBER, group);
    out.writeUInt64(PeerPacket.TERM_FIELD_NUMBER, term);
    out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(body.length + bytes.length());
    out.writeRawBytes(body);
    out.flush();
    return new SnapshotCodec(packet.toByteArray(), bytes);
  }

  @Override
  public int byteLength() {
    return head.length + bytes.length();
  }

  @Override
  public void writeTo(CodedOutputStream out) throws IOException {
    out.writeRawBytes(head);
    bytes.writeTo((array, offset, length) -> out.write(array, offset, length));
  }

  /** Decodes a snapshot packet. Chunk data refers to {@code bytes} without copying. */
  static Packet decode(byte[] bytes, int start, int length, @Nullable NodeId from)
      throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(bytes, start, length);
    int group = 0;
    long term = 0;
    int tag = in.readTag();
    while (WireFormat.getTagFieldNumber(tag) < CHUNK) {
      if (WireFormat.getTagFieldNumber(tag) == PeerPacket.GROUP_FIELD_NUMBER) {
        group = in.readUInt32();
      } else {
        term = number("term", in.readUInt64());
      }
      tag = in.readTag();
    }
    int kind = WireFormat.getTagFieldNumber(tag);
    int limit = in.pushLimit(in.readRawVarint32());
    Message message = body(in, bytes, start, kind, PeerBatchCodec.requireSender(from), term);
    in.popLimit(limit);
    return new Packet.Raft(group, message);
  }

  private static Message body(
      CodedInputStream in, byte[] bytes, int start, int kind, NodeId from, long term)
      throws IOException {
    int replication = 0;
    long[] numbers = new long[BYTES];
    Payload part = Payload.EMPTY;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      int field = WireFormat.getTagFieldNumber(tag);
      switch (field) {
        case REPLICATION ->
            replication = NetworkInputChecks.nonNegativeInt("replication", in.readUInt32());
        case ID_HIGH, ID_LOW -> numbers[field] = in.readFixed64();
        case OFFSET, SIZE, LAST_INDEX, LAST_TERM ->
            numbers[field] = number("snapshot offset, size, index or term", in.readUInt64());
        case BYTES -> {
          int length = in.readRawVarint32();
          NetworkInputChecks.atMost("snapshot chunk bytes", length, Message.MAX_CHUNK_BYTES);
          int at = start + in.getTotalBytesRead();
          in.skipRawBytes(length);
          part = Payload.of(bytes, at, length);
        }
        default -> in.skipField(tag);
      }
    }
    if (kind == STATE_LOST) {
      return new Message.StateLostReply(from, term, replication, numbers[OFFSET]);
    }
    SnapshotId id = new SnapshotId(numbers[ID_HIGH], numbers[ID_LOW]);
    if (kind == REPLY) {
      return new Message.SnapshotReply(from, term, replication, id, numbers[OFFSET]);
    }
    EntryId last = new EntryId(numbers[LAST_INDEX], numbers[LAST_TERM]);
    return new Message.SnapshotChunk(
        from, term, replication, id, last, numbers[SIZE], numbers[OFFSET], part);
  }
}
