package io.bowline.raft.grpc.internal.wire;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.LocalNode;
import org.jspecify.annotations.Nullable;

/// Validates the hello, the first message on a connection between nodes: its protocol version,
/// cluster and node ID (docs/design/wire-protocol.md). Each group then has its own handshake, which
/// checks membership, compares initial member lists and detects data directories restored from a
/// copy.
public final class HelloValidator {
  /// The wire protocol version. Increase it only for incompatible changes, because nodes with
  /// different versions refuse to connect.
  public static final int PROTOCOL = 2;

  private HelloValidator() {}

  /// Returns why the remote node's first message (its hello) must be rejected, or `null` if it is
  /// valid.
  ///
  /// @param expected the node that this side dialed; `null` for an inbound connection
  public static @Nullable String refusal(
      LocalNode own, ConnectionKind kind, @Nullable NodeId expected, Packet.NodeHello hello) {
    LocalNode node = hello.node();
    if (hello.protocol() != PROTOCOL) {
      return node.node()
          + " uses protocol "
          + hello.protocol()
          + ", but "
          + own.node()
          + " uses "
          + PROTOCOL
          + ": run compatible versions";
    }
    if (!node.cluster().equals(own.cluster())) {
      return node.node()
          + " belongs to cluster '"
          + node.cluster()
          + "', but "
          + own.node()
          + " belongs to cluster '"
          + own.cluster()
          + "': check the peer address";
    }
    if (node.node().equals(own.node())) {
      return "both sides have node ID "
          + own.node()
          + ": give each node a unique ID and address, and start it with the ID that the members list for that address";
    }
    if (expected != null && !expected.equals(node.node())) {
      return "expected " + expected + " but reached " + node.node() + ": check the address";
    }
    if (hello.connection() != kind.code()) {
      return "received a hello for connection kind "
          + hello.connection()
          + " on connection kind "
          + kind.code();
    }
    return null;
  }
}
