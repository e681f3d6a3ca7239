package io.bowline.raft.grpc.internal.wire;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import io.bowline.raft.model.Payload;
import java.io.IOException;

/// The body of an outgoing `PeerPacket`.
interface PacketBody {
  /// The body's field number in the packet, which identifies its type.
  int field();

  int byteLength();

  void writeTo(CodedOutputStream out) throws IOException;

  static PacketBody of(int field, MessageLite message) {
    return new Encoded(field, Payload.of(message.toByteArray()), Payload.EMPTY);
  }

  /// A body that is already encoded. It has two parts, so that bulk data need not be copied.
  record Encoded(int field, Payload head, Payload tail) implements PacketBody {
    @Override
    public int byteLength() {
      return head.length() + tail.length();
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      head.writeTo(out::write);
      tail.writeTo(out::write);
    }
  }
}
