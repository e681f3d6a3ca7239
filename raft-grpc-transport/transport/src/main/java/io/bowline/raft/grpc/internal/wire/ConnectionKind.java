package io.bowline.raft.grpc.internal.wire;

import io.bowline.raft.protocol.Message;

/// The kinds of connection between two nodes. They are separate so that bulk data never delays a
/// heartbeat.
public enum ConnectionKind {
  /// Carries votes, heartbeats, leadership transfers and ReadIndex requests.
  CONTROL(1, "Control"),
  /// Carries AppendEntries requests and replies.
  ENTRIES(2, "Entries"),
  /// Carries snapshot chunks and replies. Opened when first needed.
  SNAPSHOTS(3, "Snapshots");

  private final int code;
  private final String rpc;

  ConnectionKind(int code, String rpc) {
    this.code = code;
    this.rpc = rpc;
  }

  /// Returns the number that identifies this kind of connection in the handshake between two nodes.
  public int code() {
    return code;
  }

  /// Returns the RPC method name in `raft.proto`.
  public String rpc() {
    return rpc;
  }

  /// Returns the kind of connection that carries the message.
  public static ConnectionKind of(Message message) {
    if (message instanceof Message.AppendEntries || message instanceof Message.AppendReply) {
      return ENTRIES;
    }
    boolean isOfSnapshot =
        message instanceof Message.SnapshotChunk || message instanceof Message.SnapshotReply;
    return isOfSnapshot ? SNAPSHOTS : CONTROL;
  }
}
