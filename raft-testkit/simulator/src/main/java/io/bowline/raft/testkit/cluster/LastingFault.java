package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.network.SimulatedNetwork;

/// A fault that a node keeps until the end of a run, after all faults on the other nodes have been
/// repaired.
enum LastingFault {
  CRASHED,
  INBOUND_BLOCKED,
  OUTBOUND_BLOCKED,
  ISOLATED,
  /// The disk stays full, but the node can still communicate.
  DISK_IS_FULL,
  DISK_STALLED;

  static LastingFault draw(Prng random) {
    return values()[random.nextInt(values().length)];
  }

  void inject(SimulatedNode node, SimulatedNetwork network, int machines) {
    switch (this) {
      case CRASHED -> node.retire();
      case DISK_IS_FULL, DISK_STALLED -> node.pauses().breakDiskPermanently(this == DISK_IS_FULL);
      case INBOUND_BLOCKED, OUTBOUND_BLOCKED, ISOLATED -> cut(node.slot(), network, machines);
    }
  }

  private void cut(int slot, SimulatedNetwork network, int machines) {
    for (int other = 0; other < machines; other++) {
      if (other != slot && this != INBOUND_BLOCKED) {
        network.blockPermanently(slot, other);
      }
      if (other != slot && this != OUTBOUND_BLOCKED) {
        network.blockPermanently(other, slot);
      }
    }
  }
}
