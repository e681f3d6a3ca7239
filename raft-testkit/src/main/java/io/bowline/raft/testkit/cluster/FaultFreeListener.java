package io.bowline.raft.testkit.cluster;

/** Is told of the phases of a run in which nothing is wrong. */
public interface FaultFreeListener {
  /** All nodes that can serve have settled, and nothing strikes until the phase ends. */
  void calmBegins(long now);

  /** Faults strike again, or the run is healed for good. */
  void calmEnds(long now);
}
