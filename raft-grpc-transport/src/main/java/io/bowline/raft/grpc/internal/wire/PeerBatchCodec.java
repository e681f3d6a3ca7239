package io.bowline.raft.grpc.internal.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import io.bowline.raft.grpc.internal.net.InputBounds;
import io.bowline.raft.grpc.proto.PeerBatch;
import io.bowline.raft.grpc.proto.PeerPacket;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.transport.DirectoryState;
import io.bowline.raft.transport.GroupWord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Packets to one gRPC message and back, in the form of {@code PeerBatch}. Entries pass uncopied: on
 * the way out each array goes straight into gRPC's buffer, on the way in the batch is a slice of
 * the array that came.
 */
public final class PeerBatchCodec {
  /** What a packet may take beside the frames in it. */
  private static final int HEADER_BYTES = 128;

  private static final int HELLO_BYTES = 1024;
  private static final int RUN_BYTES = 33;
  private static final int PACKET_TAG =
      tag(PeerBatch.PACKETS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);

  private PeerBatchCodec() {}

  static int tag(int field, int wireType) {
    return (field << 3) | wireType;
  }

  /** About what a packet takes on the wire and in memory, and never less than on the wire. */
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
    if (packet instanceof Packet.Word word) {
      return HEADER_BYTES + (long) word.bytes().length();
    }
    if (packet instanceof Packet.Said said) {
      return HELLO_BYTES + recordBytes(said.word());
    }
    return packet instanceof Packet.Refused refused
        ? HELLO_BYTES + 3L * refused.reason().length()
        : HELLO_BYTES;
  }

  private static long recordBytes(GroupWord word) {
    DirectoryState self =
        word instanceof GroupWord.Hello hello
            ? hello.self()
            : word instanceof GroupWord.Answer answer ? answer.self() : null;
    if (self == null) {
      return 0;
    }
    Membership record = self.founding().record();
    return 3L * self.address().length() + (record == null ? 0 : record.encode().length);
  }

  /** The packets as one message; encoded when gRPC takes it. */
  public static OutgoingMessage encode(List<Packet> packets) {
    List<Part> parts = new ArrayList<>(packets.size());
    long total = 0;
    for (Packet packet : packets) {
      Part part = part(packet);
      parts.add(part);
      total +=
          CodedOutputStream.computeTagSize(PeerBatch.PACKETS_FIELD_NUMBER)
              + CodedOutputStream.computeUInt32SizeNoTag(part.byteLength())
              + part.byteLength();
    }
    return new Batch(Math.toIntExact(total), parts);
  }

  private static Part part(Packet packet) {
    if (packet instanceof Packet.Raft raft) {
      if (raft.message() instanceof Message.AppendEntries append) {
        return new AppendEntriesCodec(raft.group(), append);
      }
      SnapshotCodec snapshot = SnapshotCodec.of(raft.group(), raft.message());
      if (snapshot != null) {
        return snapshot;
      }
    }
    return new ProtoPart(PacketCodec.encode(packet));
  }

  /**
   * Reads what {@link #encode} wrote; the array belongs to the packets afterwards.
   *
   * @param from the node at the other end, as its hello said; {@code null} before it
   * @throws IOException if it is no such message, or a Raft message comes before the hello
   */
  public static List<Packet> decode(byte[] bytes, @Nullable NodeId from) throws IOException {
    List<Packet> packets = new ArrayList<>(1);
    int count = 0;
    CodedInputStream in = CodedInputStream.newInstance(bytes);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag != PACKET_TAG) {
        in.skipField(tag);
        continue;
      }
      InputBounds.atMost("packets of one message", ++count, InputBounds.ITEMS);
      int length = in.readRawVarint32();
      int start = in.getTotalBytesRead();
      in.skipRawBytes(length);
      Packet packet = packet(bytes, start, length, from);
      if (packet != null) {
        packets.add(packet);
      }
    }
    return packets;
  }

  /** By the tag of its body it is known before anything is made of it how much it may take. */
  private static @Nullable Packet packet(byte[] bytes, int start, int length, @Nullable NodeId from)
      throws IOException {
    int body = body(bytes, start, length);
    if (body == PeerPacket.APPEND_ENTRIES_FIELD_NUMBER) {
      sender(from);
      return AppendEntriesCodec.decode(bytes, start, length, from);
    }
    if (body >= SnapshotCodec.CHUNK && body <= SnapshotCodec.STATE_LOST) {
      return SnapshotCodec.decode(bytes, start, length, from);
    }
    InputBounds.atMost("bytes of a packet", length, mostBytes(body));
    return PacketCodec.decode(PeerPacket.parser().parseFrom(bytes, start, length), from);
  }

  /** A body that this version does not know may be a word of a later handshake. */
  private static int mostBytes(int body) {
    return switch (body) {
      case 0,
          PeerPacket.PRE_VOTE_FIELD_NUMBER,
          PeerPacket.PRE_VOTE_REPLY_FIELD_NUMBER,
          PeerPacket.REQUEST_VOTE_FIELD_NUMBER,
          PeerPacket.VOTE_REPLY_FIELD_NUMBER,
          PeerPacket.APPEND_REPLY_FIELD_NUMBER,
          PeerPacket.HEARTBEAT_FIELD_NUMBER,
          PeerPacket.HEARTBEAT_REPLY_FIELD_NUMBER,
          PeerPacket.TIMEOUT_NOW_FIELD_NUMBER,
          PeerPacket.RELEASE_FIELD_NUMBER,
          PeerPacket.RELEASE_REPLY_FIELD_NUMBER,
          PeerPacket.REST_FIELD_NUMBER,
          PeerPacket.REST_REPLY_FIELD_NUMBER,
          PeerPacket.READ_INDEX_FIELD_NUMBER,
          PeerPacket.READ_INDEX_REPLY_FIELD_NUMBER ->
          InputBounds.MESSAGE_BYTES;
      default -> InputBounds.WORD_BYTES;
    };
  }

  /** The number of the packet's body; 0 if it has none. */
  private static int body(byte[] bytes, int start, int length) throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(bytes, start, length);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      int field = WireFormat.getTagFieldNumber(tag);
      if (field != PeerPacket.GROUP_FIELD_NUMBER && field != PeerPacket.TERM_FIELD_NUMBER) {
        return field;
      }
      in.skipField(tag);
    }
    return 0;
  }

  /** The sender's name, which no message carries: it was said in the hello. */
  static NodeId sender(@Nullable NodeId from) throws IOException {
    if (from == null) {
      throw new IOException("a Raft message came before the hello");
    }
    return from;
  }

  /** What a field of bytes takes. */
  static int length(int field, Payload payload) {
    return CodedOutputStream.computeTagSize(field)
        + CodedOutputStream.computeUInt32SizeNoTag(payload.length())
        + payload.length();
  }

  static void write(CodedOutputStream out, int field, Payload payload) throws IOException {
    payload.writeTo((bytes, offset, length) -> out.writeByteArray(field, bytes, offset, length));
  }

  /** A field of bytes in the array that is being read: it stays where it is. */
  static Payload payload(CodedInputStream in, byte[] bytes) throws IOException {
    int length = in.readRawVarint32();
    int start = in.getTotalBytesRead();
    in.skipRawBytes(length);
    return Payload.of(bytes, start, length);
  }

  /** One packet, its length known. */
  interface Part {
    int byteLength();

    void writeTo(CodedOutputStream out) throws IOException;
  }

  private record ProtoPart(MessageLite message) implements Part {
    @Override
    public int byteLength() {
      return message.getSerializedSize();
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      message.writeTo(out);
    }
  }

  private static final class Batch extends OutgoingMessage {
    private final List<Part> parts;

    Batch(int byteLength, List<Part> parts) {
      super(byteLength);
      this.parts = parts;
    }

    @Override
    void encode(CodedOutputStream out) throws IOException {
      for (Part part : parts) {
        out.writeTag(PeerBatch.PACKETS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt32NoTag(part.byteLength());
        part.writeTo(out);
      }
    }
  }
}
