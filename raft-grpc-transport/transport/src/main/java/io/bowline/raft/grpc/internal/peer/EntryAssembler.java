package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.model.Payload;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Joins the parts that the peer's [EntrySplitter] sends on one stream. Not thread-safe.
final class EntryAssembler {
  private final List<ByteBuffer> parts = new ArrayList<>();
  private int bytes;

  /// Adds a part. Returns the encoded message if that was its last part, and otherwise null.
  byte @Nullable [] add(Payload part) throws IOException {
    ByteBuffer in = part.view();
    boolean isLast = in.hasRemaining() && in.get() != 0;
    if (!isLast && in.remaining() < EntrySplitter.PART_BYTES) {
      throw new IOException("a part of an entry has only " + in.remaining() + " bytes");
    }
    NetworkInputChecks.atMost(
        "bytes sent in parts", (long) bytes + in.remaining(), NetworkInputChecks.MAX_INBOUND_BYTES);
    parts.add(in);
    bytes += in.remaining();
    if (!isLast) {
      return null;
    }
    ByteBuffer whole = ByteBuffer.allocate(bytes);
    parts.forEach(whole::put);
    parts.clear();
    bytes = 0;
    return whole.array();
  }

  /// Returns the size of the incomplete message.
  int heldBytes() {
    return bytes;
  }
}
