package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Tells the host that a peer's process seems to be gone: its machine has reset or refused this
 * host's control stream, and no stream that the peer has dialled is left. The second half keeps the
 * hint behind the peer's last message, which would cancel it, and keeps a link that fails in one
 * direction from giving any. Called from any thread; the work is done on the timer's.
 */
final class PeerExitDetector {
  private record Lost(PeerDialer link, long connection) {}

  private final TransportContext context;

  /** Held while the handler is called. */
  final ReentrantLock telling = new ReentrantLock();

  /** The peers whose newest control stream was reset or refused, until that is told. */
  private final Map<NodeId, Lost> lost = new HashMap<>();

  PeerExitDetector(TransportContext context) {
    this.context = context;
  }

  /** The other side has reset or refused that connection of this control link. */
  void lost(PeerDialer link, long connection) {
    context.after(
        0,
        () -> {
          lost.put(link.peer(), new Lost(link, connection));
          tellIfGone(link.peer());
        });
  }

  /** The control link to that peer is open again, or has ended in a way that says nothing. */
  void forget(NodeId peer) {
    context.after(0, () -> lost.remove(peer));
  }

  /** A stream that this peer had dialled is over. */
  void hungUp(NodeId peer) {
    context.after(0, () -> tellIfGone(peer));
  }

  private void tellIfGone(NodeId peer) {
    Lost last = lost.get(peer);
    if (last == null || dialsUs(peer)) {
      return;
    }
    lost.remove(peer);
    telling.lock();
    try {
      for (GroupId group : last.link().groups()) {
        if (!context.isClosed() && context.groups.contains(group)) {
          context.handler.gone(group, peer, last.connection());
        }
      }
    } finally {
      telling.unlock();
    }
  }

  private boolean dialsUs(NodeId peer) {
    return context.streams.stream()
        .anyMatch(
            stream -> stream instanceof InboundPeerStream && stream.node().node().equals(peer));
  }
}
