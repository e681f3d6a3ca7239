package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Prng;

/** A permanent fault given to a node when the rest of the cluster is healed. */
enum LastingFault {
  GONE,
  HEARS_NOBODY,
  IS_HEARD_BY_NOBODY,
  CUT_OFF,
  /** The disk stays full, but the node can still communicate. */
  DISK_IS_FULL,
  DISK_STANDS;

  static LastingFault draw(Prng random) {
    return values()[random.nextInt(values().length)];
  }

  void strike(SimulatedNode node, SimulatedNetwork network, int machines) {
    switch (this) {
      case GONE -> node.retire();
      case DISK_IS_FULL, DISK_STANDS -> node.standstill().talksOn(this == DISK_IS_FULL);
      case HEARS_NOBODY, IS_HEARD_BY_NOBODY, CUT_OFF -> cut(node.slot(), network, machines);
    }
  }

  private void cut(int slot, SimulatedNetwork network, int machines) {
    for (int other = 0; other < machines; other++) {
      if (other != slot && this != HEARS_NOBODY) {
        network.cutForGood(slot, other);
      }
      if (other != slot && this != IS_HEARD_BY_NOBODY) {
        network.cutForGood(other, slot);
      }
    }
  }
}
