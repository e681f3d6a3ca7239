package io.bowline.raft.examples.etcd;

import com.google.protobuf.Message;

/// Limits the messages that one request collects in memory, for its reply or its revision.
final class SizeLimit {
  /// Leaves a margin, because a Raft client accepts replies of 16 MiB.
  static final int MAX_BYTES = 12 << 20;

  /// The most that a field's tag and length take.
  private static final int FIELD_OVERHEAD_BYTES = 5;

  private long bytes;

  /// Returns the message, or fails the request if it exceeds the limit.
  <M extends Message> M charge(M message) {
    bytes += message.getSerializedSize() + FIELD_OVERHEAD_BYTES;
    EtcdError.unimplementedIf(bytes > MAX_BYTES, "over 12 MiB of keys in a request: use fewer");
    return message;
  }
}
