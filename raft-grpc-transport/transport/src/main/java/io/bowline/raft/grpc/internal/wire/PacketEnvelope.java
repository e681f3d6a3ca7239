package io.bowline.raft.grpc.internal.wire;

import static io.bowline.raft.grpc.internal.wire.PeerBatchCodec.tag;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.PeerPacket;
import java.io.IOException;

/// The outer fields of a received `PeerPacket`, and the position of its body.
///
/// The generated class is not used for packets, because it handles all body types in single
/// methods, which the JIT compiles again whenever another type arrives.
final class PacketEnvelope {
  private static final int GROUP_TAG =
      tag(PeerPacket.GROUP_FIELD_NUMBER, WireFormat.WIRETYPE_VARINT);
  private static final int TERM_TAG = tag(PeerPacket.TERM_FIELD_NUMBER, WireFormat.WIRETYPE_VARINT);

  /// The whole received message.
  final byte[] bytes;

  int group;
  long term;
  PeerPacket.BodyCase type = PeerPacket.BodyCase.BODY_NOT_SET;
  int bodyStart;
  int bodyLength;

  /// Reads up to the current limit of `in`, which is a reader of `bytes`.
  PacketEnvelope(CodedInputStream in, byte[] bytes) throws IOException {
    this.bytes = bytes;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      PeerPacket.BodyCase body = PeerPacket.BodyCase.forNumber(WireFormat.getTagFieldNumber(tag));
      if (tag == GROUP_TAG) {
        group = in.readUInt32();
      } else if (tag == TERM_TAG) {
        term = NetworkInputChecks.number("term", in.readUInt64());
      } else if (body != null
          && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        type = body;
        bodyLength = in.readRawVarint32();
        bodyStart = in.getTotalBytesRead();
        in.skipRawBytes(bodyLength);
      } else {
        in.skipField(tag);
      }
    }
  }

  CodedInputStream bodyReader() {
    return CodedInputStream.newInstance(bytes, bodyStart, bodyLength);
  }

  <T> T parseBody(Parser<T> parser) throws IOException {
    return parser.parseFrom(bytes, bodyStart, bodyLength);
  }

  /// Returns the size of a packet whose body has this field number and size.
  static int byteLength(int group, long term, int field, int bodyLength) {
    return (group == 0
            ? 0
            : CodedOutputStream.computeUInt32Size(PeerPacket.GROUP_FIELD_NUMBER, group))
        + (term == 0 ? 0 : CodedOutputStream.computeUInt64Size(PeerPacket.TERM_FIELD_NUMBER, term))
        + CodedOutputStream.computeTagSize(field)
        + CodedOutputStream.computeUInt32SizeNoTag(bodyLength)
        + bodyLength;
  }

  /// Writes everything before the body. The order of the fields is part of the wire format.
  static void write(CodedOutputStream out, int group, long term, int field, int bodyLength)
      throws IOException {
    if (group != 0) {
      out.writeUInt32(PeerPacket.GROUP_FIELD_NUMBER, group);
    }
    if (term != 0) {
      out.writeUInt64(PeerPacket.TERM_FIELD_NUMBER, term);
    }
    out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(bodyLength);
  }
}
