package io.bowline.raft.grpc.internal.wire;

import io.bowline.raft.model.Message;

/** The two kinds of connections between two nodes: a heartbeat never waits behind data. */
public enum ConnectionKind {
  /** Votes, heartbeats, hand-overs and read indexes. */
  CONTROL(1, "Control"),
  /** AppendEntries and the answers to them. */
  ENTRIES(2, "Entries"),
  /** Parts of snapshots, and the answers to them; dialled when the first one is to be sent. */
  SNAPSHOTS(3, "Snapshots");

  private final int code;
  private final String rpc;

  ConnectionKind(int code, String rpc) {
    this.code = code;
    this.rpc = rpc;
  }

  /** Its number on the wire. */
  public int code() {
    return code;
  }

  /** Its method in {@code raft.proto}. */
  public String rpc() {
    return rpc;
  }

  /** The connection on which such a message travels. */
  public static ConnectionKind of(Message message) {
    if (message instanceof Message.AppendEntries || message instanceof Message.AppendReply) {
      return ENTRIES;
    }
    boolean isOfSnapshot =
        message instanceof Message.SnapshotChunk || message instanceof Message.SnapshotReply;
    return isOfSnapshot ? SNAPSHOTS : CONTROL;
  }

  /** Requests go out on the asker's own connection, answers come back on the same. */
  public static boolean isReply(Message message) {
    return message instanceof Message.AppendReply
        || message instanceof Message.SnapshotReply
        || message instanceof Message.StateLostReply
        || message instanceof Message.HeartbeatReply
        || message instanceof Message.ReadIndexReply
        || message instanceof Message.ReleaseReply
        || message instanceof Message.RestReply
        || message instanceof Message.VoteReply
        || message instanceof Message.PreVoteReply;
  }
}
