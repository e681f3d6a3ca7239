package io.bowline.raft.testkit.network;

import io.bowline.raft.model.NodeId;

/// Makes a transport report that a peer's process has exited, whether or not it has.
public final class FalsePeerExitInjector {
  private FalsePeerExitInjector() {}

  /// Tells the node on the given machine that the peer's process has exited. Does nothing if that
  /// node is down or paused.
  public static void inject(SimulatedNetwork network, int slot, NodeId peer) {
    SimulatedTransport transport = network.endpoint(slot);
    if (transport != null
        && !transport.local().node().equals(peer)
        && transport.life().pausedUntil() <= network.simulation().now()) {
      transport.reportPeerExit(peer, transport.nextDial());
    }
  }
}
