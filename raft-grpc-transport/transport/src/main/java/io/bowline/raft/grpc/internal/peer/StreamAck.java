package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.model.Payload;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// The acceptor's report of how much it has read from a peer stream, whatever its groups reply. It
/// travels as a host message. Both counts start when the stream opens.
///
/// @param messages the gRPC messages read
/// @param parts the parts of large entries read; see [EntrySplitter]
record StreamAck(long messages, long parts) {
  private static final int BYTES = 2 * Long.BYTES;

  /// Returns null if the host message is not an acknowledgement.
  static @Nullable StreamAck decode(Payload message) {
    ByteBuffer in = message.view();
    return in.remaining() < BYTES ? null : new StreamAck(in.getLong(), in.getLong());
  }

  Packet encode() {
    return new Packet.HostMessage(
        Payload.of(ByteBuffer.allocate(BYTES).putLong(messages).putLong(parts).array()));
  }
}
