package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Notifies the host when a peer's process appears to have exited, which speeds up failover. Two
 * conditions must hold: the outbound control stream was reset or refused, and no inbound stream
 * from the peer remains. The second ensures that the hint arrives after the peer's last message,
 * which would cancel it, and that a one-way network failure causes no hint.
 *
 * <p>Thread-safe. All work runs on the timer thread.
 */
final class PeerExitDetector {
  private record LostConnection(PeerDialer dialer, long connection) {}

  private final TransportContext context;

  /** Held while the handler is called. */
  final ReentrantLock handlerLock = new ReentrantLock();

  /**
   * Peers whose latest control stream was reset or refused, and that have not been reported yet.
   */
  private final Map<NodeId, LostConnection> lost = new HashMap<>();

  PeerExitDetector(TransportContext context) {
    this.context = context;
  }

  /** Records that the peer reset or refused a control connection. */
  void onControlLost(PeerDialer dialer, long connection) {
    context.after(
        0,
        () -> {
          lost.put(dialer.peer(), new LostConnection(dialer, connection));
          notifyIfExited(dialer.peer());
        });
  }

  /** Clears a recorded loss, because the control stream reconnected or ended inconclusively. */
  void forget(NodeId peer) {
    context.after(0, () -> lost.remove(peer));
  }

  /** Rechecks the peer after one of its inbound streams has closed. */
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
