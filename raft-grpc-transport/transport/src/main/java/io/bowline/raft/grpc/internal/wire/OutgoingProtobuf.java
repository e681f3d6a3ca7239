package io.bowline.raft.grpc.internal.wire;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import java.io.IOException;

/// An outgoing message backed by a generated protobuf class.
public final class OutgoingProtobuf extends OutgoingMessage {
  private final MessageLite message;

  public OutgoingProtobuf(MessageLite message) {
    super(message.getSerializedSize());
    this.message = message;
  }

  @Override
  void encode(CodedOutputStream out) throws IOException {
    message.writeTo(out);
  }
}
