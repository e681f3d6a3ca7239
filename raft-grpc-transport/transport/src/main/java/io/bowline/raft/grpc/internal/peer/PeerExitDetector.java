package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/// Notifies the host when a peer's process appears to have exited, which speeds up failover. Two
/// conditions must hold: the peer reset or refused this host's control connection (for votes and
/// heartbeats), and no stream opened by the peer remains.
///
/// The second condition prevents a false report when the network fails in only one direction. It
/// also ensures that the report follows the peer's last message. A message that arrived later would
/// make the host consider the peer alive again.
///
/// Thread-safe. All work runs on the timer thread.
final class PeerExitDetector {
  private record LostConnection(PeerDialer dialer, long connection) {}

  private final TransportContext context;

  /// Held while the host's `TransportHandler` is notified that a peer has exited.
  final ReentrantLock handlerLock = new ReentrantLock();

  /// Peers that may have exited, because they reset or refused the latest control connection, and
  /// that have not been reported to the host yet.
  private final Map<NodeId, LostConnection> lost = new HashMap<>();

  PeerExitDetector(TransportContext context) {
    this.context = context;
  }

  /// Records that the peer reset or refused a control connection.
  void onControlLost(PeerDialer dialer, long connection) {
    context.after(
        0,
        () -> {
          lost.put(dialer.peer(), new LostConnection(dialer, connection));
          notifyIfExited(dialer.peer());
        });
  }

  /// Stops suspecting that the peer has exited. Called when the control stream has reconnected, or
  /// has ended in a way that does not indicate an exit, such as a timeout.
  void forget(NodeId peer) {
    context.after(0, () -> lost.remove(peer));
  }

  /// Checks again whether to report the peer as exited, now that one of the streams that it opened
  /// has closed.
  void onInboundClosed(NodeId peer) {
    context.after(0, () -> notifyIfExited(peer));
  }

  private void notifyIfExited(NodeId peer) {
    LostConnection last = lost.get(peer);
    if (last == null || hasInboundStream(peer)) {
      return;
    }
    lost.remove(peer);
    handlerLock.lock();
    try {
      for (GroupId group : last.dialer().groups()) {
        if (!context.isClosed() && context.groups.contains(group)) {
          context.handler.gone(group, peer, last.connection());
        }
      }
    } finally {
      handlerLock.unlock();
    }
  }

  private boolean hasInboundStream(NodeId peer) {
    return context.streams.stream()
        .anyMatch(
            stream -> stream instanceof InboundPeerStream && stream.node().node().equals(peer));
  }
}
