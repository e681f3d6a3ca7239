package io.bowline.raft.testkit.network;

import io.bowline.raft.model.NodeId;

/** Lets a transport say that a peer is gone, whatever is true. */
public final class FalsePeerExitInjector {
  private FalsePeerExitInjector() {}

  /** The transport on that machine says so, if a process runs there and gets its turns. */
  public static void tell(SimulatedNetwork network, int slot, NodeId peer) {
    SimulatedTransport transport = network.endpoint(slot);
    if (transport != null
        && !transport.local().node().equals(peer)
        && transport.life().pausedUntil() <= network.simulation().now()) {
      transport.gone(peer, transport.nextDial());
    }
  }
}
