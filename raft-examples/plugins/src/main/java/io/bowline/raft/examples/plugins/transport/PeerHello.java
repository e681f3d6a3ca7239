package io.bowline.raft.examples.plugins.transport;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.LocalNode;
import java.io.IOException;

/// The first frame on a connection between peers, which says what the connection is for.
///
/// @param from the node that opened the connection
/// @param to the node that it expects at the address
/// @param bulk whether the connection carries entries and snapshots, or votes and heartbeats
record PeerHello(ClusterId cluster, NodeId from, NodeId to, GroupId group, boolean bulk) {
  Frame encode() {
    // IDs contain no spaces.
    return new Frame(
        Frame.Type.PEER_HELLO, cluster + " " + from + " " + to + " " + group + " " + bulk);
  }

  /// Ignores further fields, so that a later version can add some.
  static PeerHello decode(Frame frame) throws IOException {
    String[] fields = frame.require(Frame.Type.PEER_HELLO).text().split(" ", -1);
    try {
      return new PeerHello(
          ClusterId.of(fields[0]),
          NodeId.of(fields[1]),
          NodeId.of(fields[2]),
          GroupId.of(fields[3]),
          Boolean.parseBoolean(fields[4]));
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      throw new IOException("malformed hello '" + frame.text() + "'", e);
    }
  }

  /// Throws unless the sender has reached the node that it expected.
  void checkReceiver(LocalNode local) throws IOException {
    if (!cluster.equals(local.cluster())) {
      throw new IOException(
          "%s belongs to cluster '%s', but %s belongs to cluster '%s': check the address"
              .formatted(from, cluster, local.node(), local.cluster()));
    }
    if (!to.equals(local.node())) {
      throw new IOException(
          "%s expected %s, but reached %s: check the address".formatted(from, to, local.node()));
    }
  }
}
